//! Removes the text that GitHub does not display, so that an agent reads only what a maintainer saw.

use std::ops::Range;

use devart_kit::invisible::{is_invisible, is_joiner};
use pulldown_cmark::{CodeBlockKind, Event, LinkType, Options, Parser, Tag, TagEnd};

/// A removal can uncover more hidden text, such as a second definition of a link.
const MOST_PASSES: usize = 20;

/// A part of a text and its replacement.
pub type Edit = (Range<usize>, String);

/// Removes HTML comments and attributes, alt texts, link titles and definitions, unused footnotes,
/// surplus table cells and invisible characters. Code loses only its invisible characters.
pub fn visible(markdown: &str) -> String {
    let mut text = markdown.replace("\r\n", "\n").replace('\r', "\n");
    for _ in 0..MOST_PASSES {
        let cleaned = printable(&apply(&text, edits(&text)));
        if cleaned == text {
            return text.trim_start_matches('\n').trim_end().to_owned();
        }
        text = cleaned;
    }
    "(This text was left out because its hidden parts could not be removed.)".to_owned()
}

/// Removes invisible characters, except the joiners that emoji and some scripts need.
pub fn printable(text: &str) -> String {
    let mut previous = ' ';
    let is_kept = |it: &char| {
        let follows_glyph = !previous.is_ascii() && !is_invisible(previous);
        previous = *it;
        matches!(it, '\n' | '\t') || !is_invisible(*it) || is_joiner(*it) && follows_glyph
    };
    text.chars().filter(is_kept).collect()
}

fn edits(text: &str) -> Vec<Edit> {
    let parser = Parser::new_ext(text, Options::ENABLE_FOOTNOTES | Options::ENABLE_TABLES);
    let definitions = parser.reference_definitions().iter();
    let mut edits: Vec<Edit> = definitions
        .map(|(_, it)| (it.span.clone(), String::new()))
        .collect();
    let events: Vec<_> = parser.into_offset_iter().collect();
    let mut footnotes = Vec::new();
    for (index, (event, range)) in events.iter().enumerate() {
        let range = range.clone();
        match event {
            Event::Start(Tag::HtmlBlock) | Event::InlineHtml(_) => html(text, range, &mut edits),
            Event::Start(Tag::Image { dest_url, .. }) => {
                edits.push((range, format!("![]({})", url(dest_url))))
            }
            Event::Start(Tag::Link {
                link_type: LinkType::Autolink | LinkType::Email,
                ..
            }) => {}
            Event::Start(Tag::Link { dest_url, .. }) => {
                let label = events[index + 1..]
                    .iter()
                    .take_while(|it| it.0 != Event::End(TagEnd::Link));
                edits.push(match label.last() {
                    Some((_, last)) => (last.end..range.end, format!("]({})", url(dest_url))),
                    None => (range, String::new()),
                });
            }
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(_))) => {
                let line = text[range.clone()].lines().next().unwrap_or_default();
                let info = line.trim_start_matches(['`', '~']).trim_start();
                let rest = info
                    .trim_start_matches(|it: char| it.is_ascii_alphanumeric() || "+#".contains(it));
                let end = range.start + line.len();
                edits.push((end - rest.len()..end, String::new()));
            }
            Event::FootnoteReference(name) => footnotes.push(name),
            Event::Start(Tag::FootnoteDefinition(name)) => match footnotes.contains(&name) {
                true => footnotes.retain(|it| *it != name),
                false => edits.push((range, String::new())),
            },
            Event::End(TagEnd::TableRow) => {
                let start = events[index - 1].1.end;
                let rest = text.get(start..range.end).unwrap_or_default().trim_end();
                if rest.len() > 1 {
                    edits.push((start..start + rest.len(), "|".to_owned()));
                }
            }
            _ => {}
        }
    }
    edits
}

/// Removes the comments in a piece of HTML, and all attributes except a URL.
fn html(text: &str, range: Range<usize>, edits: &mut Vec<Edit>) {
    let mut position = range.start;
    while let Some(offset) = text[position..range.end].find('<') {
        let start = position + offset;
        let rest = &text[start..range.end];
        let (length, replacement) = match rest.as_bytes().get(1) {
            _ if rest.starts_with("<!--") => (rest.find("-->").map(|it| it + 3), String::new()),
            Some(b'!' | b'?') => (rest.find('>').map(|it| it + 1), String::new()),
            Some(it) if it.is_ascii_alphabetic() || *it == b'/' => {
                let length = tag_length(rest);
                (length, bare_tag(&rest[..length.unwrap_or(rest.len())]))
            }
            _ => (Some(1), "<".to_owned()),
        };
        let Some(length) = length else {
            // An unclosed comment or tag hides all that follows.
            edits.push((start..text.len(), String::new()));
            return;
        };
        position = start + length;
        edits.push((start..position, replacement));
    }
}

fn tag_length(html: &str) -> Option<usize> {
    let (mut quote, mut previous) = (None, '<');
    for (index, character) in html.char_indices() {
        match (quote, character) {
            (None, '>') => return Some(index + 1),
            (None, '"' | '\'') if previous == '=' => quote = Some(character),
            _ if quote == Some(character) => quote = None,
            _ => {}
        }
        if !character.is_ascii_whitespace() {
            previous = character;
        }
    }
    None
}

fn bare_tag(tag: &str) -> String {
    let end = tag[2..].find(|it: char| !it.is_ascii_alphanumeric());
    let name = &tag[..end.map_or(tag.len(), |it| it + 2)];
    let attribute = match name {
        "<img" => " src=\"",
        "<a" => " href=\"",
        _ => return format!("{name}>"),
    };
    match tag.split_once(attribute) {
        Some((_, value)) => format!("{name}{attribute}{}\">", url(value)),
        None => format!("{name}>"),
    }
}

/// A destination up to the first character that no URL has.
fn url(destination: &str) -> &str {
    let mut parts = destination.split(|it: char| it.is_whitespace() || "\"<>".contains(it));
    parts.next().unwrap_or_default()
}

pub fn apply(text: &str, mut edits: Vec<Edit>) -> String {
    edits.sort_by_key(|(range, _)| range.start);
    let (mut result, mut position) = (String::new(), 0);
    for (range, replacement) in edits {
        if range.start >= position {
            result += &text[position..range.start];
            result += &replacement;
        }
        position = position.max(range.end);
    }
    result + &text[position..]
}
