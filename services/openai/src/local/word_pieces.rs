//! BERT's WordPiece tokenizer. It lowercases words, strips accents, and splits each word into the
//! longest pieces in the vocabulary.

use std::collections::HashMap;

use anyhow::{Context, Result};
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

/// Longer words become the unknown token.
const LONGEST_WORD: usize = 100;

/// A vocabulary.
pub struct WordPieces {
    pieces: HashMap<String, u32>,
    unknown: u32,
    /// The tokens that start and end each text.
    pub first: u32,
    pub last: u32,
}

impl WordPieces {
    /// Parses a vocabulary with one piece per line.
    ///
    /// # Errors
    /// When one of BERT's special tokens is missing.
    pub fn parse(vocabulary: &str) -> Result<Self> {
        let numbered = vocabulary.lines().zip(0..);
        let pieces: HashMap<String, u32> = numbered
            .map(|(piece, number)| (piece.to_owned(), number))
            .collect();
        let special = |name: &str| {
            let found = pieces.get(name).copied();
            found.with_context(|| format!("the vocabulary has no {name}"))
        };
        Ok(Self {
            unknown: special("[UNK]")?,
            first: special("[CLS]")?,
            last: special("[SEP]")?,
            pieces,
        })
    }

    /// Tokenizes a text into piece IDs.
    pub fn split(&self, text: &str) -> Vec<u32> {
        let mut numbers = Vec::new();
        for word in words(text) {
            self.split_word(&word, &mut numbers);
        }
        numbers
    }

    fn split_word(&self, word: &str, numbers: &mut Vec<u32>) {
        let before = numbers.len();
        let mut rest = word;
        while !rest.is_empty() {
            let start = if rest.len() == word.len() { "" } else { "##" };
            let known = ends(rest).find_map(|end| {
                let number = self.pieces.get(&format!("{start}{}", &rest[..end]))?;
                Some((end, *number))
            });
            let is_too_long = word.chars().count() > LONGEST_WORD;
            let Some((end, number)) = known.filter(|_| !is_too_long) else {
                numbers.truncate(before);
                numbers.push(self.unknown);
                return;
            };
            numbers.push(number);
            rest = &rest[end..];
        }
    }
}

/// The end offsets of a text's prefixes, longest first.
fn ends(text: &str) -> impl Iterator<Item = usize> {
    let starts = text.char_indices().rev();
    starts.map(|(at, letter)| at + letter.len_utf8())
}

/// Splits a normalized text into words. Each punctuation mark is a separate word.
fn words(text: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let plain = text.to_lowercase();
    for letter in plain.nfd().filter(|it| !is_combining_mark(*it)) {
        if letter.is_whitespace() {
            words.push(String::new());
        } else if is_alone(letter) {
            words.push(letter.to_string());
            words.push(String::new());
        } else if !letter.is_control() && letter != '\u{FFFD}' {
            words.last_mut().expect("there is one").push(letter);
        }
    }
    words.retain(|word| !word.is_empty());
    words
}

/// Whether a character is a word by itself: punctuation or a Chinese character.
fn is_alone(letter: char) -> bool {
    letter.is_ascii_punctuation()
        || matches!(
            u32::from(letter),
            0xA1 | 0xA7 | 0xAB | 0xB6 | 0xB7 | 0xBB | 0xBF
                | 0x2010..=0x2027
                | 0x2030..=0x205E
                | 0x3001..=0x3003
                | 0x3008..=0x3011
                | 0x3014..=0x301F
                | 0xFF01..=0xFF0F
                | 0x3400..=0x4DBF
                | 0x4E00..=0x9FFF
                | 0xF900..=0xFAFF
                | 0x20000..=0x2FA1F
        )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn vocabulary() -> WordPieces {
        let pieces = "[UNK]\n[CLS]\n[SEP]\nun\n##aff\n##able\ncafe\n!\n中";
        WordPieces::parse(pieces).expect("a vocabulary")
    }

    #[test]
    fn the_longest_known_pieces_are_taken() {
        assert_eq!(vocabulary().split("Unaffable  café!"), [3, 4, 5, 6, 7]);
        assert_eq!(vocabulary().split("中中"), [8, 8]);
    }

    #[test]
    fn unsplittable_word_is_one_unknown_token() {
        assert_eq!(vocabulary().split("unaffected un"), [0, 3]);
        assert_eq!(vocabulary().split(&"un".repeat(60)), [0]);
        assert_eq!(vocabulary().split(" \n\u{0}"), [0; 0]);
    }
}
