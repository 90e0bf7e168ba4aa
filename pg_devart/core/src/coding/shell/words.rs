//! The words, quotes, comments and here-documents of a bash script.

use super::{End, Reader, Unreadable};

/// The bytes that end a word.
const BREAKS: &[u8] = b" \t\n;&|()<>";

pub(super) fn is_assignment(word: &str) -> bool {
    let rest = word.trim_start_matches(|it: char| it.is_ascii_alphanumeric() || it == '_');
    let is_element = rest.starts_with('[') && rest.contains("]=");
    rest.len() < word.len() && (rest.starts_with('=') || rest.starts_with("+=") || is_element)
}

impl<'a> Reader<'a> {
    pub(super) fn rest(&self) -> &'a [u8] {
        self.text.as_bytes().get(self.at..).unwrap_or_default()
    }

    /// Also skips a comment, but not the end of its line.
    pub(super) fn skip_blanks(&mut self) {
        loop {
            self.at += match self.rest() {
                [b' ' | b'\t', ..] => 1,
                [b'\\', b'\n', ..] => 2,
                comment @ [b'#', ..] => comment.iter().take_while(|it| **it != b'\n').count(),
                _ => return,
            };
        }
    }

    pub(super) fn skip_lines(&mut self) {
        while self.take("\n") {
            for delimiter in std::mem::take(&mut self.documents) {
                for line in self.rest().split_inclusive(|it| *it == b'\n') {
                    self.at += line.len();
                    if line.trim_ascii() == delimiter.as_bytes() {
                        break;
                    }
                }
            }
        }
    }

    pub(super) fn is_at(&mut self, operator: &str) -> bool {
        self.skip_blanks();
        self.rest().starts_with(operator.as_bytes())
    }

    pub(super) fn take(&mut self, operator: &str) -> bool {
        let is_next = self.is_at(operator);
        self.at += if is_next { operator.len() } else { 0 };
        is_next
    }

    pub(super) fn is_at_keyword(&mut self, keyword: &str) -> bool {
        self.skip_blanks();
        let after = self.rest().strip_prefix(keyword.as_bytes());
        after.is_some_and(|it| {
            it.first()
                .is_none_or(|it| BREAKS.contains(it) || *it == b'`')
        })
    }

    pub(super) fn take_keyword(&mut self, keyword: &str) -> bool {
        self.is_at_keyword(keyword) && self.take(keyword)
    }

    /// Returns an empty word at an operator, and at the end.
    pub(super) fn word(&mut self) -> Result<&'a str, Unreadable> {
        self.skip_blanks();
        let start = self.at;
        loop {
            match self.rest() {
                // An array, or a pattern such as `@(a|b)`.
                [b'=' | b'?' | b'*' | b'+' | b'@' | b'!', b'(', ..] => {
                    self.at += 2;
                    self.until(b')', false)?;
                }
                [b'<' | b'>', b'(', ..] => self.substitution(2, ")")?,
                [b'`', ..] if self.is_in_backticks => break,
                [byte, ..] if !BREAKS.contains(byte) => self.piece(false)?,
                _ => break,
            }
        }
        self.text.get(start..self.at).ok_or(Unreadable(start))
    }

    /// Reads through the byte that closes a quote, an expansion or a parenthesis.
    pub(super) fn until(&mut self, closer: u8, is_quoted: bool) -> Result<(), Unreadable> {
        self.nested(|reader| {
            loop {
                match reader.rest() {
                    [] => return Err(Unreadable(reader.at)),
                    [byte, ..] if *byte == closer => break,
                    [b'(', ..] if closer == b')' => {
                        reader.at += 1;
                        reader.until(b')', false)?;
                    }
                    _ => reader.piece(is_quoted)?,
                }
            }
            reader.at += 1;
            Ok(())
        })
    }

    /// Reads one byte, or the whole of an escape, a quote or an expansion.
    fn piece(&mut self, is_quoted: bool) -> Result<(), Unreadable> {
        let (opener, closer) = match self.rest() {
            [b'$', b'(', b'(', ..] => (2, b')'),
            [b'$', b'{', ..] => (2, b'}'),
            [b'"', ..] => (1, b'"'),
            [b'$', b'(', ..] => return self.substitution(2, ")"),
            [b'`', ..] => return self.substitution(1, "`"),
            [b'$', b'\'', ..] if !is_quoted => return self.single_quotes(true),
            [b'\'', ..] if !is_quoted => return self.single_quotes(false),
            rest => {
                self.at += if matches!(rest, [b'\\', _, ..]) { 2 } else { 1 };
                return Ok(());
            }
        };
        self.at += opener;
        self.until(closer, closer == b'"')
    }

    fn single_quotes(&mut self, has_escapes: bool) -> Result<(), Unreadable> {
        self.at += 1 + usize::from(has_escapes);
        loop {
            self.at += match self.rest() {
                [] => return Err(Unreadable(self.at)),
                [b'\'', ..] => break,
                [b'\\', _, ..] if has_escapes => 2,
                _ => 1,
            };
        }
        self.at += 1;
        Ok(())
    }

    fn substitution(&mut self, opener: usize, closer: &'static str) -> Result<(), Unreadable> {
        self.at += opener;
        self.substitutions += 1;
        let outer = std::mem::replace(&mut self.is_in_backticks, closer == "`");
        self.substituted = self.nested(|it| it.list(End::Operator(closer)))?;
        self.is_in_backticks = outer;
        self.substitutions -= 1;
        Ok(())
    }
}
