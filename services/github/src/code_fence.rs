//! Finds fenced code blocks by CommonMark's rules, including those in lists and block quotes.

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};

/// The position of a fenced code block in a text.
#[derive(Debug)]
pub struct Fence {
    /// From the opening fence through the closing fence. Extends past the text if the block is
    /// unclosed.
    pub bytes: Range<usize>,
    /// The line that would close the block.
    pub closing: String,
}

/// Returns the fenced code blocks of a text, in order.
pub fn fences(text: &str) -> Vec<Fence> {
    // An unclosed block absorbs this suffix, so its range extends past the text.
    let text = format!("{text}\n\nmore");
    let blocks = Parser::new(&text).into_offset_iter();
    let fenced = blocks.filter_map(|(event, bytes)| match event {
        Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(_))) => Some(bytes),
        _ => None,
    });
    let fence = |bytes: Range<usize>| Fence {
        closing: closing(&text, bytes.start),
        bytes,
    };
    fenced.map(fence).collect()
}

/// Returns a closing fence for the block at `begin`, with the same list and quote nesting.
fn closing(text: &str, begin: usize) -> String {
    let (before, block) = text.split_at(begin);
    let line = before.rsplit(['\n', '\r']).next().unwrap_or_default();
    let within = line.chars().map(|it| match it {
        '>' | '\t' => it,
        _ => ' ',
    });
    let mark = block.chars().next();
    let marks = block.chars().take_while(|it| Some(*it) == mark);
    within.chain(marks).collect()
}
