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
mod tests {
    use super::*;

    #[test]
    fn a_position_in_a_dependency_begins_with_its_crate() {
        let text = "at /h/.cargo/registry/src/index-1f/mio-1.0.0/src/poll.rs:7:1, not /h/.cargo/registry/src/index-1f/mio-1.0.0/a.schedule";
        assert_eq!(relative(text), text.replacen("/h/.cargo/registry/src/index-1f/", "", 1));
    }

    #[test]
    fn only_the_start_of_a_path_is_dropped() {
        assert_eq!(
            below("/src/app: at /src/a.c:1 ('/src/b c'), /usr/src/d, /src2/e", "/src/"),
            "app: at a.c:1 ('b c'), /usr/src/d, /src2/e"
        );
    }
}
