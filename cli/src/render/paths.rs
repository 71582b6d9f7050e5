//! Paths in messages, relative to the working directory where they lie inside it. Those in cargo's cache begin with their crate.

use driver::wording::from_crate;

/// The text without the working directory at the start of any path.
pub(crate) fn relative(text: &str) -> String {
    let text = std::env::current_dir().map_or_else(|_| text.to_owned(), |here| below(text, &format!("{}/", here.display())));
    text.split_inclusive([' ', '\n', '(']).map(from_crate).collect()
}

fn below(text: &str, folder: &str) -> String {
    let text = text.strip_prefix(folder).unwrap_or(text).to_owned();
    [" ", "\n", "(", "'", "`"].iter().fold(text, |text, before| text.replace(&format!("{before}{folder}"), before))
}

#[cfg(test)]
mod tests;
