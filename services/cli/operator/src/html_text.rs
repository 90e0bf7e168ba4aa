//! The text of an HTML page, with its titles and lists as Markdown has them.

use html_escape::decode_html_entities;

/// What is in these is no text of the page.
const SILENT: [&str; 6] = ["head", "script", "style", "template", "nav", "svg"];

/// These begin a line of their own.
const BLOCKS: [&str; 24] = [
    "p",
    "div",
    "section",
    "article",
    "table",
    "tr",
    "ul",
    "ol",
    "dl",
    "dt",
    "pre",
    "blockquote",
    "br",
    "main",
    "dd",
    "header",
    "footer",
    "aside",
    "figure",
    "figcaption",
    "caption",
    "summary",
    "address",
    "hr",
];

/// The title of a page, if it has one.
pub fn title(html: &str) -> Option<String> {
    let lower = html.to_ascii_lowercase();
    let from = lower.find("<title")?;
    let from = from + lower[from..].find('>')? + 1;
    let to = from + lower[from..].find("</title")?;
    let title = decode_html_entities(&html[from..to]);
    let title = title.split_whitespace().collect::<Vec<_>>().join(" ");
    (!title.is_empty()).then_some(title)
}

/// What people read of a page.
pub fn text(html: &str) -> String {
    let mut text = String::new();
    let mut rest = html;
    while let Some(at) = rest.find('<') {
        push_words(&mut text, &rest[..at]);
        rest = &rest[at..];
        let Some(tag) = Tag::of(rest) else {
            push_words(&mut text, "<");
            rest = &rest[1..];
            continue;
        };
        rest = &rest[tag.length..];
        if SILENT.contains(&tag.name.as_str()) && !tag.is_end {
            rest = behind(rest, &tag.name);
        }
        text.push_str(&tag.written());
    }
    push_words(&mut text, rest);
    let lines: Vec<&str> = text.lines().map(str::trim).collect();
    let mut text = lines.join("\n");
    while text.contains("\n\n\n") {
        text = text.replace("\n\n\n", "\n\n");
    }
    text.trim().to_owned()
}

struct Tag {
    name: String,
    is_end: bool,
    length: usize,
}

impl Tag {
    /// The tag or comment that the text begins with.
    fn of(text: &str) -> Option<Self> {
        if text.starts_with("<!--") {
            let length = text.find("-->").map_or(text.len(), |at| at + 3);
            return Some(Self {
                name: String::new(),
                is_end: false,
                length,
            });
        }
        let is_end = text.starts_with("</");
        let inner = &text[1 + usize::from(is_end)..];
        if !inner.starts_with(|it: char| it.is_ascii_alphabetic() || it == '!') {
            return None;
        }
        let name = inner.split(|it: char| !it.is_ascii_alphanumeric()).next()?;
        Some(Self {
            name: name.to_ascii_lowercase(),
            is_end,
            length: text.find('>')? + 1,
        })
    }

    fn written(&self) -> String {
        let level = self.name.strip_prefix('h').and_then(|it| it.parse().ok());
        match level {
            Some(1..=6) if self.is_end => "\n\n".to_owned(),
            Some(level @ 1..=6) => format!("\n\n{} ", "#".repeat(level)),
            _ if self.name == "li" && !self.is_end => "\n- ".to_owned(),
            _ if matches!(self.name.as_str(), "td" | "th") && !self.is_end => " ".to_owned(),
            _ if self.name == "br" => "\n".to_owned(),
            _ if BLOCKS.contains(&self.name.as_str()) => "\n\n".to_owned(),
            _ => String::new(),
        }
    }
}

/// What comes after the end of this element. Looks no further than that: a page may have a hundred
/// thousand of them.
fn behind<'a>(text: &'a str, name: &str) -> &'a str {
    let is_end = |at: usize| {
        let found = text.as_bytes().get(at + 2..at + 2 + name.len());
        found.is_some_and(|it| it.eq_ignore_ascii_case(name.as_bytes()))
    };
    let mut ends = text.match_indices("</").map(|(at, _)| at);
    ends.find(|at| is_end(*at)).map_or("", |at| &text[at..])
}

/// Blanks count as one, as on the page.
fn push_words(text: &mut String, html: &str) {
    for letter in decode_html_entities(html).chars() {
        let is_blank = letter.is_whitespace();
        if !is_blank {
            text.push(letter);
        } else if !text.ends_with([' ', '\n']) {
            text.push(' ');
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_becomes_markdown() {
        let html = "<!doctype html><html><head><title> A &amp; B </title><style>p{}</style></head>
            <body><h1>Money</h1><p>First   <b>bold</b><br>line.</p><!-- <p>no</p> -->
            <ul><li>one</li><li>two &#60; 3</li></ul><script>if (a < b) {}</script>end</body>";
        assert_eq!(title(html).as_deref(), Some("A & B"));
        let expected = "# Money\n\nFirst bold\nline.\n\n- one\n- two < 3\n\nend";
        assert_eq!(text(html), expected);
    }

    #[test]
    fn cells_stay_apart_and_letters_are_read_by_their_names() {
        let html = "<table><tr><th>Owner<th>Pays<tr><td>M&uuml;ller</td><td>5 &euro;</td></table>";
        assert_eq!(text(html), "Owner Pays\n\nMüller 5 €");
        assert!(!text("a&#0;b").contains('\0'));
    }

    #[test]
    fn what_is_no_html_stays() {
        assert_eq!(text("1 < 2 & 3 &nonsense; <"), "1 < 2 & 3 &nonsense; <");
        assert_eq!(text("<script>for ever"), "");
        assert_eq!(text("a<Script></b></SCRIPT >b"), "ab");
        assert_eq!(title("<p>none</p>"), None);
    }
}
