//! Text with basic formatting, rendered as Telegram's MarkdownV2 or as plain text.

use std::fmt;

use devart_kit::invisible::{is_invisible, is_joiner};

/// The characters that MarkdownV2 requires to be escaped. The Bot API lists them under "MarkdownV2
/// style". The backslash is included, because it would escape the next character.
const RESERVED: &str = r"_*[]()~`>#+-=|{}.!\";

/// The characters to escape within code.
const RESERVED_IN_CODE: &str = r"`\";

/// Names are cut to this many characters, so that a text is never too long for a message.
const LONGEST_PIECE: usize = 200;

/// A sequence of formatted pieces.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Text(pub(crate) Vec<Piece>);

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Piece {
    Plain(String),
    Bold(String),
    Code(String),
    Quote(String),
}

impl Text {
    /// Appends text unchanged, including line breaks.
    pub fn plain(mut self, words: impl Into<String>) -> Self {
        self.0.push(Piece::Plain(words.into()));
        self
    }

    /// Appends user-supplied text with its line breaks, truncated to `most` characters.
    pub fn excerpt(mut self, words: &str, most: usize) -> Self {
        self.0.push(Piece::Plain(lines(words, most)));
        self
    }

    /// Adds an excerpt that an approver must see exactly. Slack shows it in a block of its own.
    pub fn quote(mut self, words: &str, most: usize) -> Self {
        self.0.push(Piece::Quote(lines(words, most)));
        self
    }

    /// Appends a name in bold, on one line and truncated.
    pub fn bold(mut self, name: &str) -> Self {
        self.0.push(Piece::Bold(tame(name)));
        self
    }

    /// Appends a number or an ID as code, on one line and truncated.
    pub fn code(mut self, figure: &str) -> Self {
        self.0.push(Piece::Code(tame(figure)));
        self
    }

    /// Renders the text for `parse_mode` MarkdownV2.
    pub fn markdown(&self) -> String {
        self.0.iter().map(Piece::markdown).collect()
    }
}

impl Piece {
    fn markdown(&self) -> String {
        match self {
            Self::Plain(words) | Self::Quote(words) => escape(words, RESERVED),
            // An empty pair of delimiters would be parsed as different markup.
            Self::Bold(words) | Self::Code(words) if words.is_empty() => String::new(),
            Self::Bold(words) => format!("*{}*", escape(words, RESERVED)),
            Self::Code(words) => format!("`{}`", escape(words, RESERVED_IN_CODE)),
        }
    }
}

/// The plain text, for logs.
impl fmt::Display for Text {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for piece in &self.0 {
            let (Piece::Plain(words)
            | Piece::Bold(words)
            | Piece::Code(words)
            | Piece::Quote(words)) = piece;
            formatter.write_str(words)?;
        }
        Ok(())
    }
}

/// Puts a backslash before each of the reserved characters.
fn escape(words: &str, reserved: &str) -> String {
    let mut escaped = String::with_capacity(words.len() + 8);
    for character in words.chars() {
        if reserved.contains(character) {
            escaped.push('\\');
        }
        escaped.push(character);
    }
    escaped
}

fn lines(words: &str, most: usize) -> String {
    let characters = words.chars().map(|it| match it {
        '\n' => it,
        _ => visible(it),
    });
    cut(characters, most)
}

fn tame(words: &str) -> String {
    one_line(words, LONGEST_PIECE)
}

/// Replaces line breaks and invisible characters with spaces, and truncates to `most` characters.
pub fn one_line(words: &str, most: usize) -> String {
    cut(words.chars().map(visible), most)
}

/// Replaces an invisible or bidirectional control character, which could disguise a text, with a
/// space. Joiners are kept, because some scripts and emoji need them.
fn visible(character: char) -> char {
    match is_invisible(character) && !is_joiner(character) {
        true => ' ',
        false => character,
    }
}

fn cut(characters: impl Iterator<Item = char> + Clone, most: usize) -> String {
    let mut text: String = characters.clone().take(most).collect();
    if characters.count() > most {
        text.pop();
        text.push('…');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_reserved_character_is_escaped_in_words_and_in_bold() {
        let all = r"_*[]()~`>#+-=|{}.!\";
        let escaped = r"\_\*\[\]\(\)\~\`\>\#\+\-\=\|\{\}\.\!\\";
        assert_eq!(Text::default().plain(all).markdown(), escaped);
        assert_eq!(Text::default().bold(all).markdown(), format!("*{escaped}*"));
    }

    #[test]
    fn in_code_only_its_mark_and_the_backslash_are_escaped() {
        let text = Text::default().code(r"a_b*`c\d.");
        assert_eq!(text.markdown(), r"`a_b*\`c\\d.`");
    }

    #[test]
    fn other_characters_stay() {
        let text = Text::default().plain("50 % of ü, 🙂\n\"&<,:;/?@'^$");
        assert_eq!(text.markdown(), text.to_string());
    }

    #[test]
    fn names_stay_on_one_line_and_are_cut_where_they_are_too_long() {
        let text = Text::default().bold("a\nb\u{7}c");
        assert_eq!(text.to_string(), "a b c");
        let long = Text::default().bold(&"ü".repeat(201)).to_string();
        assert_eq!(long.chars().count(), LONGEST_PIECE);
        assert!(long.ends_with("ü…"));
        let just = "ü".repeat(200);
        assert_eq!(Text::default().bold(&just).to_string(), just);
    }

    #[test]
    fn excerpt_keeps_lines_and_drops_bidi_controls() {
        let text = Text::default().excerpt("a.\n\tb\u{202E}c", 100);
        assert_eq!(text.to_string(), "a.\n b c");
        assert_eq!(text.markdown(), "a\\.\n b c");
        let cut = Text::default().excerpt("a\nb\nc", 4);
        assert_eq!(cut.to_string(), "a\nb…");
    }

    #[test]
    fn empty_text_gets_no_markup() {
        assert_eq!(Text::default().bold("").code("").markdown(), "");
    }
}
