//! Words in the shell commands that devart prints or generates.

/// Quotes a word if a shell would not take it literally.
pub fn quote(word: &str) -> String {
    let quoted = shlex::Quoter::new().allow_nul(true).quote(word);
    quoted.expect("only NUL can be refused").into_owned()
}
