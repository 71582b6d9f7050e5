//! Paths in messages, relative to the working directory where they lie inside it.

/// The text without the working directory at the start of any path.
pub(crate) fn relative(text: &str) -> String {
    std::env::current_dir().map_or_else(|_| text.to_owned(), |here| below(text, &format!("{}/", here.display())))
}

fn below(text: &str, folder: &str) -> String {
    let text = text.strip_prefix(folder).unwrap_or(text).to_owned();
    [" ", "\n", "(", "'", "`"].iter().fold(text, |text, before| text.replace(&format!("{before}{folder}"), before))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_start_of_a_path_is_dropped() {
        assert_eq!(
            below("/src/app: at /src/a.c:1 ('/src/b c'), /usr/src/d, /src2/e", "/src/"),
            "app: at a.c:1 ('b c'), /usr/src/d, /src2/e"
        );
    }
}
