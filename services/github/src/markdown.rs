//! Truncates Markdown to GitHub's length limits without breaking its structure.

use crate::code_fence::{Fence, fences};

/// GitHub's length limit: in characters for a comment or review, and in bytes for a check's
/// summary.
pub const LONGEST: usize = 65_535;

const NOTE: &str = "*(Truncated: the text exceeds the GitHub length limit.)*";

/// A word, link or code span with more bytes than this may be split.
const LONGEST_WORD: usize = 2000;

/// The maximum nesting depth searched for a matching start tag.
const DEEPEST: usize = 200;

/// HTML elements that absorb the following text until they are closed.
const ELEMENTS: &str = "a b blockquote cite code del details div dl em figure h1 h2 h3 h4 h5 h6 i \
    ins kbd mark ol picture pre q ruby s samp script small span strike strong style sub summary sup \
    table textarea tt u ul var";

/// Elements whose content is not parsed as Markdown when they start a line.
const LITERAL: &[&str] = &["pre", "script", "style", "textarea"];

/// Truncates a text to `most` characters, at a line break unless the line is very long. Closes open
/// blocks and elements so that the appended note renders correctly.
pub fn cut(text: &str, most: usize) -> String {
    if characters(text) <= most {
        return text.to_owned();
    }
    let room = most.saturating_sub(characters(NOTE) + 2);
    let fences = fences(text);
    let mut kept = whole_lines(text, &fences, room);
    let length = characters(kept);
    if length < room / 2 {
        let next = text[kept.len()..].split_inclusive('\n').next();
        let open = Open::after(kept, &fences);
        let part = beginning(next.unwrap_or_default(), &open, room - length);
        kept = &text[..kept.len() + part.len()];
    }
    let end = Open::after(kept, &fences).closing();
    let cut = format!("{}{end}\n\n{NOTE}", kept.trim_end_matches('\n'));
    cut.chars().take(most).collect()
}

/// Like [`cut`], for a limit in bytes.
pub fn cut_to_bytes(text: &str, most: usize) -> String {
    // `cut` replaces the last of these characters with ASCII, which takes no more bytes.
    cut(text, characters(&text[..text.floor_char_boundary(most)]))
}

/// Closes the blocks and elements that a text leaves open, which would hide any text after it.
pub fn closed(text: &str) -> String {
    format!("{text}{}", Open::after(text, &fences(text)).closing())
}

/// Truncates a line to `most` characters, with an ellipsis.
pub fn short(text: &str, most: usize) -> String {
    let mut short: String = text.chars().take(most).collect();
    if short.len() < text.len() {
        short.pop();
        short.push('…');
    }
    short
}

fn characters(text: &str) -> usize {
    text.chars().count()
}

/// Returns the leading lines that fit in `room`, including the markup needed to close them.
fn whole_lines<'a>(text: &'a str, fences: &[Fence], room: usize) -> &'a str {
    let (mut open, mut length, mut end) = (Open::after("", fences), 0, 0);
    for line in text.split_inclusive('\n') {
        open.read(line);
        length += characters(line);
        if length + open.closing_length() > room {
            break;
        }
        end += line.len();
    }
    &text[..end]
}

/// Returns a prefix of a line that fits in `room`, including the markup needed to close it.
fn beginning<'a>(line: &'a str, open: &Open, room: usize) -> &'a str {
    let mut most = room;
    for _ in 0..10 {
        let end = line.char_indices().nth(most).map_or(line.len(), |it| it.0);
        let part = match open.is_literal() {
            true => &line[..end],
            false => &line[..place_to_cut(line, end)],
        };
        let mut open = open.clone();
        open.read(part);
        let length = characters(part) + open.closing_length();
        if length <= room {
            return part;
        }
        most = most.saturating_sub(length - room);
    }
    ""
}

/// Returns the last position up to `end` that is between words and outside links, tags and code.
fn place_to_cut(line: &str, end: usize) -> usize {
    let (mut space, mut at) = (0, 0);
    while at < end {
        let rest = &line[at..];
        if rest.starts_with(char::is_whitespace) {
            space = at;
        }
        let next = at + whole(rest);
        if next > end {
            return at;
        }
        at = next;
    }
    let is_between = line[end..].chars().next().is_none_or(char::is_whitespace);
    let word = &line[space..end];
    let is_word = space > 0 && word.len() <= LONGEST_WORD || word.contains("://");
    if is_word && !is_between { space } else { end }
}

/// The length of the text's first indivisible unit: a code span, link, tag or character.
fn whole(text: &str) -> usize {
    let of = |count| -> usize { text.chars().take(count).map(char::len_utf8).sum() };
    let length = match text.as_bytes() {
        [b'\\', ..] => Some(of(2)),
        // Bounds the search, which is repeated for each run of backticks.
        [b'`', ..] => Some(code(&text[..text.floor_char_boundary(LONGEST_WORD)])),
        [b'!', b'[', ..] => link(&text[1..]).map(|it| it + 1),
        [b'[', ..] => link(text),
        [b'<', ..] => in_brackets(text, b'<', b'>'),
        _ => None,
    };
    let length = length.filter(|it| *it <= LONGEST_WORD);
    length.unwrap_or_else(|| of(1))
}

/// The length of a code span, or of its opening backticks if it is unclosed.
fn code(text: &str) -> usize {
    let marks = |text: &str| text.len() - text.trim_start_matches('`').len();
    let begin = marks(text);
    let mut end = begin;
    while let Some(next) = text[end..].find('`') {
        end += next;
        let found = marks(&text[end..]);
        end += found;
        if found == begin {
            return end;
        }
    }
    begin
}

/// The length of `[words](address)` or `[words][name]`.
fn link(text: &str) -> Option<usize> {
    let words = in_brackets(text, b'[', b']')?;
    let address = &text[words..];
    let length = match address.as_bytes().first()? {
        b'(' => in_brackets(address, b'(', b')')?,
        b'[' => in_brackets(address, b'[', b']')?,
        _ => return None,
    };
    Some(words + length)
}

/// The length from the opening bracket through the matching closing bracket.
fn in_brackets(text: &str, open: u8, close: u8) -> Option<usize> {
    let mut depth = 0;
    let is_last = |byte: u8| {
        depth += i32::from(byte == open) - i32::from(byte == close);
        depth == 0
    };
    let last = text.bytes().take(LONGEST_WORD).position(is_last);
    last.map(|it| it + 1)
}

/// The code block, comment and HTML elements that are open at a position in a text.
#[derive(Debug, Clone, Default)]
struct Open<'f> {
    /// The number of bytes read.
    at: usize,
    /// The code blocks that end after `at`.
    fences: &'f [Fence],
    comment: bool,
    /// Whether the last line ended inside one of the `LITERAL` elements.
    in_html: bool,
    elements: Vec<&'static str>,
    /// The total length of the end tags of `elements`.
    length_of_ends: usize,
}

impl<'f> Open<'f> {
    /// Returns the state after a prefix of a text. `fences` are those of the whole text.
    fn after(text: &str, fences: &'f [Fence]) -> Self {
        let mut open = Self {
            fences,
            ..Self::default()
        };
        text.split_inclusive('\n').for_each(|line| open.read(line));
        open
    }

    /// The closing fence of the open code block, if any.
    fn fence(&self) -> Option<&'f str> {
        let open = self.fences.first().filter(|it| it.bytes.start < self.at)?;
        Some(&open.closing)
    }

    fn is_literal(&self) -> bool {
        self.fence().is_some() || self.comment || self.in_html
    }

    fn read(&mut self, line: &str) {
        self.at += line.len();
        let is_code = self.fence().is_some();
        let ended = self.fences.iter().take_while(|it| it.bytes.end <= self.at);
        self.fences = &self.fences[ended.count()..];
        if !is_code {
            let line = line.to_ascii_lowercase();
            let begins = tag(line.trim_start()).is_some_and(|it| LITERAL.contains(&it));
            let is_ended = |it: &&str| line.contains(&format!("</{it}>"));
            self.in_html = (self.in_html || begins) && !LITERAL.iter().any(is_ended);
            self.read_html(&line);
        }
    }

    fn read_html(&mut self, mut line: &str) {
        while !line.is_empty() {
            if self.comment {
                let Some((_, rest)) = line.split_once("-->") else {
                    return;
                };
                (self.comment, line) = (false, rest);
            }
            let Some(at) = line.find(['<', '`']) else {
                return;
            };
            line = &line[at..];
            if line.starts_with('`') {
                line = &line[code(line)..];
                continue;
            }
            if line.starts_with("<!--") {
                self.comment = true;
            } else if let Some(element) = tag(line) {
                self.elements.push(element);
                self.length_of_ends += end_of(element).len();
            } else if let Some(element) = line.strip_prefix("</").and_then(element) {
                self.end(element);
            }
            line = &line[1..];
        }
    }

    /// Closes an element and the elements nested in it.
    fn end(&mut self, element: &str) {
        let mut innermost = self.elements.iter().rev().take(DEEPEST);
        let Some(within) = innermost.position(|it| *it == element) else {
            return;
        };
        for ended in self.elements.split_off(self.elements.len() - within - 1) {
            self.length_of_ends -= end_of(ended).len();
        }
    }

    fn closing(&self) -> String {
        let fence = self.fence().into_iter().map(|it| format!("\n{it}"));
        let comment = self.comment.then(|| "\n-->".to_owned());
        let elements = self.elements.iter().rev().map(|it| end_of(it));
        fence.chain(comment).chain(elements).collect()
    }

    /// The length of `closing()`, without allocating: this runs for each line of a long text.
    fn closing_length(&self) -> usize {
        let fence = self.fence().map_or(0, |it| it.len() + 1);
        fence + usize::from(self.comment) * "\n-->".len() + self.length_of_ends
    }
}

fn end_of(element: &str) -> String {
    format!("\n</{element}>")
}

/// The element whose start tag begins the text.
fn tag(text: &str) -> Option<&'static str> {
    text.strip_prefix('<').and_then(element)
}

/// The element whose name a text begins with.
fn element(text: &str) -> Option<&'static str> {
    let is_name = |it: char| it.is_ascii_alphanumeric() || it == '-';
    let name = text.split(|it| !is_name(it)).next()?;
    ELEMENTS.split(' ').find(|it| *it == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// So much text fits before the note.
    fn cut_to(text: &str, room: usize) -> String {
        let most = room + NOTE.chars().count() + 2;
        let cut = cut(text, most);
        assert!(cut.chars().count() <= most, "{cut}");
        let kept = cut.strip_suffix(NOTE).expect("the note");
        kept.trim_end().to_owned()
    }

    #[test]
    fn text_within_the_limit_is_unchanged() {
        for text in ["", "ü\n", "```\nopen"] {
            assert_eq!(cut(text, text.chars().count()), text);
        }
    }

    #[test]
    fn truncation_is_marked() {
        assert_eq!(short("üüü", 2), "ü…");
        assert_eq!(short("üü", 2), "üü");
    }

    #[test]
    fn whole_lines_are_kept() {
        let rest = "x".repeat(200);
        assert_eq!(cut_to(&format!("one\ntwo\n{rest}"), 12), "one\ntwo");
        // Unless one line has nearly everything.
        assert_eq!(cut_to(&"ü".repeat(300), 20), "ü".repeat(20));
        let json = format!("```\n{rest}\n```");
        assert_eq!(cut_to(&json, 20), format!("```\n{}\n```", "x".repeat(12)));
    }

    #[test]
    fn links_code_and_words_of_a_long_line_are_kept_whole_or_left_out() {
        let parts = [
            "[a (long) name](https://a.example/b_(c))",
            "![ü](https://a.example/d.png)",
            "`a <b> c`",
            "<https://a.example/e>",
            "https://a.example/f?g=h",
            "word",
        ];
        let line = parts.map(|part| format!("{part} ")).concat().repeat(5);
        for room in 0..300 {
            let cut = cut_to(&line, room);
            let mut rest = cut.as_str();
            while let Some(part) = parts.iter().find(|part| rest.starts_with(**part)) {
                rest = rest[part.len()..].trim_start();
            }
            assert_eq!(rest, "", "{room}: {cut}");
        }
        let address = format!("https://a.example/{}", "b".repeat(300));
        assert_eq!(cut_to(&address, 100), "", "it would lead elsewhere");
        // What is longer than any word has to be cut.
        let long = format!("a {}", "b".repeat(5000));
        assert_eq!(cut_to(&long, 4000).len(), 4000);
    }

    #[test]
    fn open_markup_is_closed() {
        let rest = "x\n".repeat(200);
        for (text, closing) in [
            ("```rust\nlet a;\n", "```"),
            ("~~~~\n```\n~~~\n", "~~~~"),
            ("<!-- hidden\n", "-->"),
            ("<details><summary>s</summary>\n", "</details>"),
            ("<details>\n\n```\ncode\n", "```\n</details>"),
            ("<pre>\n```\n", "</pre>"),
            ("`<pre>` is code\n```\n", "```"),
            ("<TABLE border=1><tr><td><b>\n", "</b>\n</table>"),
        ] {
            let cut = cut_to(&format!("{text}{rest}"), 80);
            assert!(cut.starts_with(text), "{cut}");
            assert!(cut.ends_with(&format!("x\n{closing}")), "{cut}");
        }
    }

    #[test]
    fn open_markup_does_not_hide_following_text() {
        for (text, closing) in [
            ("whole", ""),
            ("```\nwhole\n```", ""),
            ("a quote:\n```\nx = 1", "\n```"),
            ("<!-- look", "\n-->"),
            ("<details>", "\n</details>"),
            ("<pre>x = 1", "\n</pre>"),
            ("`<details>` and <details><b></details>", ""),
        ] {
            assert_eq!(closed(text), format!("{text}{closing}"));
        }
    }

    #[test]
    fn code_in_lists_and_quotes_is_closed_where_it_is() {
        for (begin, within) in [("1. Fix:\n   ```rust\n", "   "), ("> - ~~~\n", ">   ")] {
            let text = begin.to_owned() + &format!("{within}x\n").repeat(100);
            let marks = &begin[begin.find(['`', '~']).expect("marks")..][..3];
            let cut = cut_to(&text, 80);
            assert!(cut.ends_with(&format!("x\n{within}{marks}")), "{cut}");
        }
        for whole in [
            "- ```py\n  x = 1\n  ```\n",
            "- a\n  ```\n  x\nends the list",
        ] {
            assert_eq!(closed(whole), whole);
        }
    }

    #[test]
    fn closed_or_literal_markup_is_unchanged() {
        let rest = "x".repeat(200);
        for text in [
            "```\na\n```\nb",
            "    ```\nindented code",
            "``` a `b` ```\nc",
            "<!-- a --> <details></details>\nb",
            "```\n<details>\n```\nb",
        ] {
            let room = characters(text) + 5;
            assert_eq!(cut_to(&format!("{text}\n{rest}"), room), text);
        }
    }

    #[test]
    fn closing_fence_counts_toward_the_limit() {
        let text = "````\n".to_owned() + &"line\n".repeat(100);
        for room in 0..120 {
            cut_to(&text, room);
        }
    }

    #[test]
    fn a_limit_in_bytes_holds_for_any_script() {
        for line in ["plain\n", "Gebühr\n", "退款", "```\n🎉 ok\n"] {
            let text = line.repeat(100);
            assert_eq!(cut_to_bytes(&text, text.len()), text);
            for most in 300..text.len() {
                let cut = cut_to_bytes(&text, most);
                assert!(cut.len() <= most && cut.ends_with(NOTE), "{most}: {cut}");
            }
        }
    }
}
