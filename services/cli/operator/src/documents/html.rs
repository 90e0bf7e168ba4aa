//! The text of an HTML page, with its headings, lists, tables and code as Markdown.
//!
//! The `htmd` crate gives wrong text: it moves cells into other columns after a `rowspan` or
//! `colspan`, loses the rows of a table without a header, and renumbers lists that have a `type`, a
//! `value` or `reversed`.

use std::str::FromStr;

use encoding_rs::Encoding;
use html5ever::tendril::TendrilSink;
use html5ever::{ParseOpts, TokenizerResult, parse_document};
use markup5ever_rcdom::{Handle, NodeData, RcDom};

use super::{numerals, table};

/// These elements contain no text of the page.
const SILENT: &[&str] = &[
    "head", "title", "script", "style", "template", "noscript", "nav", "svg", "iframe",
];

/// These elements are paragraphs of their own.
const BLOCKS: &[&str] = &[
    "p",
    "div",
    "section",
    "article",
    "ul",
    "dl",
    "dt",
    "dd",
    "blockquote",
    "main",
    "header",
    "footer",
    "aside",
    "figure",
    "figcaption",
    "caption",
    "details",
    "summary",
    "address",
    "hr",
    "form",
    "fieldset",
    "center",
    "tr",
    "td",
    "th",
    "option",
];

/// Below this depth only the text is kept, so that no page exhausts the stack.
const MAX_DEPTH: usize = 200;
const MAX_COLUMNS: usize = 100;
/// A page declares its encoding within this many bytes.
const DECLARATION_BYTES: usize = 16 * 1024;

/// The encoding that a page names in its XML declaration or in a `meta` element.
pub fn declared_encoding(bytes: &[u8]) -> Option<&'static Encoding> {
    let start = String::from_utf8_lossy(&bytes[..bytes.len().min(DECLARATION_BYTES)]);
    let label = xml_encoding(&start).or_else(|| meta_encoding(&start))?;
    // A declaration that can be read as ASCII is not in UTF-16, so browsers take that for UTF-8.
    Encoding::for_label(label.as_bytes()).map(Encoding::output_encoding)
}

fn xml_encoding(page: &str) -> Option<String> {
    let (declaration, _) = page.strip_prefix("<?xml")?.split_once("?>")?;
    let (_, value) = declaration.split_once("encoding")?;
    value.split(['"', '\'']).nth(1).map(str::to_owned)
}

fn meta_encoding(page: &str) -> Option<String> {
    let parser = parse_document(RcDom::default(), ParseOpts::default());
    parser.input_buffer.push_back(page.into());
    loop {
        match parser.tokenizer.feed(&parser.input_buffer) {
            TokenizerResult::EncodingIndicator(label) => return Some(label.to_string()),
            TokenizerResult::Script(_) => (),
            TokenizerResult::Done => return None,
        }
    }
}

/// The title and the text of a page.
pub fn read(html: &str) -> (Option<String>, String) {
    let dom = parse_document(RcDom::default(), ParseOpts::default()).one(html);
    let heads = descendants(&dom.document).filter(|it| name(it) == "head");
    let title = heads
        .flat_map(|it| children(&it))
        .find(|it| name(it) == "title");
    let text = content(&dom.document, 0);
    (title.map(|it| raw_text(&it)), text.trim().to_owned())
}

fn content(node: &Handle, depth: usize) -> String {
    let mut text = String::new();
    write_children(node, depth, &mut text);
    text
}

fn write_children(node: &Handle, depth: usize, text: &mut String) {
    for child in node.children.borrow().iter() {
        write(child, depth + 1, text);
    }
}

fn write(node: &Handle, depth: usize, text: &mut String) {
    if let NodeData::Text { contents } = &node.data {
        return write_words(&contents.borrow(), text);
    }
    match name(node) {
        name if SILENT.contains(&name) => (),
        _ if depth > MAX_DEPTH => write_words(&raw_text(node), text),
        "br" => {
            text.truncate(text.trim_end_matches(' ').len());
            text.push('\n');
        }
        name @ ("h1" | "h2" | "h3" | "h4" | "h5" | "h6") => {
            let marks = "#".repeat(name[1..].parse().unwrap_or(1));
            let heading = super::one_line(&content(node, depth));
            if !heading.is_empty() {
                write_block(&format!("{marks} {heading}"), text);
            }
        }
        "pre" => write_block(&format!("```\n{}\n```", raw_text(node).trim_end()), text),
        "ol" => write_numbered_list(node, depth, text),
        "li" => write_item(node, "-", depth, text),
        "table" if !is_layout(node) => write_table(node, depth, text),
        name if BLOCKS.contains(&name) => {
            end_lines(2, text);
            write_children(node, depth, text);
            end_lines(2, text);
        }
        _ => write_children(node, depth, text),
    }
}

fn write_numbered_list(list: &Handle, depth: usize, text: &mut String) {
    let children = children(list);
    let (first, step) = match attribute::<String>(list, "reversed") {
        Some(_) => (
            children.iter().filter(|it| name(it) == "li").count() as i64,
            -1,
        ),
        None => (1, 1),
    };
    let mut number = attribute(list, "start").unwrap_or(first);
    end_lines(2, text);
    for child in &children {
        if name(child) != "li" {
            write(child, depth + 1, text);
            continue;
        }
        number = attribute(child, "value").unwrap_or(number);
        let numeral = match attribute(list, "type") {
            Some('a') => numerals::letters(number),
            Some('A') => numerals::letters(number).to_uppercase(),
            Some('i') => numerals::roman(number),
            Some('I') => numerals::roman(number).to_uppercase(),
            _ => number.to_string(),
        };
        write_item(child, &format!("{numeral}."), depth + 1, text);
        number = number.saturating_add(step);
    }
    end_lines(2, text);
}

fn write_item(node: &Handle, marker: &str, depth: usize, text: &mut String) {
    let item = content(node, depth).trim().replace("\n\n", "\n");
    let new_line = format!("\n {}", " ".repeat(marker.len()));
    end_lines(1, text);
    *text += &format!("{marker} {}\n", item.replace('\n', &new_line));
}

/// Whether a table is used for layout rather than data: it contains headings or other tables.
fn is_layout(table: &Handle) -> bool {
    descendants(table)
        .skip(1)
        .any(|it| matches!(name(&it), "table" | "h1" | "h2"))
}

fn write_table(node: &Handle, depth: usize, text: &mut String) {
    let mut rows = Vec::new();
    // For each column: the text of a cell with `rowspan`, and how many more rows it spans.
    let mut spans: Vec<(String, usize)> = Vec::new();
    for part in descendants(node) {
        match name(&part) {
            "caption" => write(&part, depth + 1, text),
            "tr" => rows.push(row(&part, depth, &mut spans)),
            _ => (),
        }
    }
    write_block(table::markdown(&rows).trim_end(), text);
}

fn row(node: &Handle, depth: usize, spans: &mut Vec<(String, usize)>) -> Vec<String> {
    let mut cells = children(node)
        .into_iter()
        .filter(|it| matches!(name(it), "td" | "th"));
    let mut row = Vec::new();
    loop {
        if let Some((text, rows_left @ 1..)) = spans.get_mut(row.len()) {
            *rows_left -= 1;
            row.push(text.clone());
            continue;
        }
        let Some(cell) = cells.next() else { return row };
        let mut text = content(&cell, depth);
        for _ in 0..span(&cell, "colspan").min(MAX_COLUMNS) {
            spans.resize(spans.len().max(row.len() + 1), Default::default());
            spans[row.len()] = (text.clone(), span(&cell, "rowspan") - 1);
            row.push(std::mem::take(&mut text));
        }
    }
}

fn span(cell: &Handle, name: &str) -> usize {
    attribute(cell, name).unwrap_or(1).max(1)
}

fn attribute<T: FromStr>(node: &Handle, name: &str) -> Option<T> {
    let NodeData::Element { attrs, .. } = &node.data else {
        return None;
    };
    let attributes = attrs.borrow();
    let found = attributes.iter().find(|it| &*it.name.local == name)?;
    found.value.trim().parse().ok()
}

fn write_block(block: &str, text: &mut String) {
    end_lines(2, text);
    text.push_str(block);
    end_lines(2, text);
}

/// Makes the text end with this many line breaks.
fn end_lines(count: usize, text: &mut String) {
    let end = text.trim_end().len();
    let count = count.max(text[end..].matches('\n').count()).min(2);
    text.truncate(end);
    text.push_str(&"\n".repeat(count));
}

/// Appends text, collapsing white space as a browser does.
fn write_words(words: &str, text: &mut String) {
    for character in words.chars() {
        if !character.is_whitespace() {
            text.push(character);
        } else if !text.ends_with([' ', '\n']) {
            text.push(' ');
        }
    }
}

fn name(node: &Handle) -> &str {
    match &node.data {
        NodeData::Element { name, .. } => &name.local,
        _ => "",
    }
}

fn children(node: &Handle) -> Vec<Handle> {
    node.children.borrow().clone()
}

/// The node and everything in it, in document order.
fn descendants(node: &Handle) -> impl Iterator<Item = Handle> + use<> {
    let mut open = vec![node.clone()];
    std::iter::from_fn(move || {
        let node = open.pop()?;
        open.extend(children(&node).into_iter().rev());
        Some(node)
    })
}

fn raw_text(node: &Handle) -> String {
    let texts = descendants(node).map(|node| match &node.data {
        NodeData::Text { contents } => contents.borrow().to_string(),
        _ if name(&node) == "br" => "\n".to_owned(),
        _ => String::new(),
    });
    texts.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(html: &str) -> String {
        read(html).1
    }

    #[test]
    fn a_page_becomes_markdown() {
        let html = "<!doctype html><html><head><title>A &amp; B</title><style>p{}</style></head>
            <body><h1>Money</h1><p>First   <b>bold</b><br>line.</p><!-- <p>no</p> -->
            <ul><li>one<ul><li>a</ul><li>two &#60; 3</ul><script>if (a < b) {}</script>
            <pre>if a:\n    b</pre>end</body>";
        let expected = "# Money\n\nFirst bold\nline.\n\n- one\n  - a\n- two < 3\n\n\
                        ```\nif a:\n    b\n```\n\nend";
        assert_eq!(read(html), (Some("A & B".to_owned()), expected.to_owned()));
    }

    #[test]
    fn a_numbered_list_keeps_its_numbers() {
        let html = "<ol start=2><li>x<ol type=a><li>x<li value=28>x</ol><li>x</ol>\
                    <ol reversed type=I><li>x<li>x</ol>";
        assert_eq!(text(html), "2. x\n   a. x\n   ab. x\n3. x\n\nII. x\nI. x");
    }

    #[test]
    fn a_table_keeps_its_columns() {
        let html = "<table><tr><th>Owner<th>Plan<th>Pays\
                    <tr><td rowspan=2><p>M&uuml;ller</p><td><td>5 &euro;<tr><td>a|b<td>6\
                    <tr><td colspan=2>Total<td>11</table>";
        let expected = "| Owner | Plan | Pays |\n| --- | --- | --- |\n| Müller |  | 5 € |\n\
                        | Müller | a\\|b | 6 |\n| Total |  | 11 |";
        assert_eq!(text(html), expected);
    }

    #[test]
    fn optional_tags_may_be_left_out() {
        assert_eq!(text("<html><head><title>T</title><body><p>text"), "text");
        assert_eq!(text("<head><title>T</title><p a='>'>text"), "text");
        assert_eq!(text("1 < 2 & 3 &nonsense; <"), "1 < 2 & 3 &nonsense; <");
        assert_eq!(text(&("<span>".repeat(5_000) + "deep")), "deep");
        assert_eq!(read("<svg><title>icon</title></svg>text").0, None);
    }
}
