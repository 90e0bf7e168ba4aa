//! Blocks of code between marks, as CommonMark finds them: also in lists and quotes.

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};

/// Where one is in its text.
#[derive(Debug)]
pub struct Fence {
    /// From its first mark to behind its last one; beyond the text, if nothing ends it.
    pub bytes: Range<usize>,
    /// The line that would end it.
    pub closing: String,
}

/// All of a text, in order.
pub fn fences(text: &str) -> Vec<Fence> {
    // What is not ended takes this in.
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

/// The marks that begin there, as far into lists and quotes as they are.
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
