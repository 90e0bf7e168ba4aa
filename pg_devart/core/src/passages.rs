//! Splits documents into passages. Each passage covers one topic, is small enough to embed whole,
//! and carries the headings above it.

mod tables;

use crate::data_urls;

/// The maximum size of a passage without its headings, as measured by [`size`]. Any two tokens
/// measure at least three, so a passage has at most 800 tokens.
const MOST_BYTES: usize = 1200;

/// An ASCII word this long is probably a key or hash, with nearly one token per byte.
const LONG_WORD: usize = 40;

/// The maximum length of a passage's headings, in bytes.
const MOST_BYTES_OF_HEADINGS: usize = 300;

/// The maximum size of a table's header where a passage repeats it.
const MOST_BYTES_OF_HEADER: usize = 700;

/// A passage at least this long ends at the next heading. A shorter one continues past it.
const ENOUGH_BYTES: usize = 400;

/// A part of a document.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Passage {
    /// The headings above the start of the passage, outermost first, as in `Money > Rules`.
    pub headings: String,
    pub content: String,
}

/// Splits plain text or Markdown at headings and paragraphs. A paragraph that is too long is also
/// split at lines, sentences or words. Embedded files are left out.
pub fn split(text: &str) -> Vec<Passage> {
    let mut cutter = Cutter::default();
    for block in blocks(&data_urls::remove(text)) {
        match heading(&block) {
            Some((level, title)) => cutter.heading(level, title, &block),
            None => cutter.text(&block),
        }
    }
    cutter.finish()
}

/// Splits a text into paragraphs, headings and fenced code blocks.
fn blocks(text: &str) -> Vec<String> {
    let mut blocks = vec![String::new()];
    let mut fence: Option<&str> = None;
    for line in text.lines() {
        let mark = ["```", "~~~"]
            .into_iter()
            .find(|mark| line.trim_start().starts_with(mark));
        let is_title = fence.is_none() && heading(line).is_some();
        if fence.is_none() && (line.trim().is_empty() || is_title) {
            blocks.push(String::new());
        }
        let block = blocks.last_mut().expect("there is one from the beginning");
        if !block.is_empty() {
            block.push('\n');
        }
        block.push_str(line.trim_end());
        if is_title {
            blocks.push(String::new());
        }
        fence = match (fence, mark) {
            (None, mark) => mark,
            (open, mark) if open == mark => None,
            (open, _) => open,
        };
    }
    blocks.retain(|block| !block.trim().is_empty());
    blocks
}

/// Returns the level and text of a heading, which must be a single line.
fn heading(block: &str) -> Option<(usize, &str)> {
    let title = block.trim_start_matches('#');
    let level = block.len() - title.len();
    let is_one = (1..=6).contains(&level) && title.starts_with(' ') && !block.contains('\n');
    let title = title.trim().trim_end_matches('#').trim_end();
    (is_one && !title.is_empty()).then_some((level, title))
}

#[derive(Default)]
struct Cutter {
    /// The enclosing headings, with their levels.
    path: Vec<(usize, String)>,
    /// The source lines of headings that have no text under them yet.
    waiting: Vec<String>,
    open: Passage,
    /// The size of the content of `open`.
    open_size: usize,
    done: Vec<Passage>,
}

impl Cutter {
    fn heading(&mut self, level: usize, title: &str, line: &str) {
        if self.path.last().is_some_and(|(above, _)| *above >= level) {
            // A heading without text becomes content, so that a search can still find it.
            self.write_waiting();
        }
        if self.open.content.len() >= ENOUGH_BYTES {
            self.close();
        }
        self.path.retain(|(above, _)| *above < level);
        // Every passage below copies the title, so truncate it. Keep enough that it still exceeds
        // the limit.
        let title = &title[..title.floor_char_boundary(MOST_BYTES_OF_HEADINGS + 4)];
        self.path.push((level, title.to_owned()));
        self.waiting.push(line.to_owned());
    }

    fn text(&mut self, block: &str) {
        let titles: usize = self.waiting.iter().map(|line| size(line) + 2).sum();
        if self.open_size + titles + size(block) + 2 > MOST_BYTES {
            self.close();
        }
        if self.open.content.is_empty() && self.titles().len() <= MOST_BYTES_OF_HEADINGS {
            // The passage's headings already contain these.
            self.waiting.clear();
        }
        self.write_waiting();
        for piece in pieces(block) {
            self.add(&piece);
        }
    }

    fn write_waiting(&mut self) {
        for line in std::mem::take(&mut self.waiting) {
            for piece in pieces(&line) {
                self.add(&piece);
            }
        }
    }

    fn add(&mut self, text: &str) {
        let added = size(text);
        if self.open_size + added + 2 > MOST_BYTES {
            self.close();
        }
        if self.open.content.is_empty() {
            self.open.headings = self.headings();
        } else {
            self.open.content.push_str("\n\n");
            self.open_size += 2;
        }
        self.open.content.push_str(text);
        self.open_size += added;
    }

    fn titles(&self) -> String {
        let titles: Vec<&str> = self.path.iter().map(|(_, title)| title.as_str()).collect();
        titles.join(" > ")
    }

    fn headings(&self) -> String {
        let mut headings = self.titles();
        headings.truncate(headings.floor_char_boundary(MOST_BYTES_OF_HEADINGS));
        headings
    }

    fn close(&mut self) {
        self.open_size = 0;
        let passage = std::mem::take(&mut self.open);
        if !passage.content.is_empty() {
            self.done.push(passage);
        }
    }

    fn finish(mut self) -> Vec<Passage> {
        self.write_waiting();
        self.close();
        self.done
    }
}

/// Returns the size of a text in bytes. Bytes that may each be a token count twice.
fn size(text: &str) -> usize {
    let words = text.split_whitespace();
    let heavy = words.map(|word| match word.is_ascii() {
        true if word.len() >= LONG_WORD => word.len(),
        true => 0,
        false => {
            let rare = word.chars().filter(|letter| !is_common(*letter));
            rare.map(char::len_utf8).sum()
        }
    });
    text.len() + heavy.sum::<usize>()
}

/// Whether the letter belongs to a script for which tokenizers have syllable or word tokens: Latin,
/// Greek, Cyrillic, Hebrew, Arabic, most Indian scripts, Thai, Chinese, Japanese and Korean.
fn is_common(letter: char) -> bool {
    matches!(
        letter,
        '\0'..='\u{52f}'
            | '\u{590}'..='\u{6ff}'
            | '\u{900}'..='\u{aff}'
            | '\u{b80}'..='\u{d7f}'
            | '\u{e00}'..='\u{e7f}'
            | '\u{1e00}'..='\u{9fff}'
            | '\u{ac00}'..='\u{d7ff}'
            | '\u{f900}'..='\u{ffff}'
    )
}

/// Returns a prefix of the text that has at most this size.
fn fitting(text: &str, room: usize) -> &str {
    let most = &text[..text.floor_char_boundary(room)];
    match size(most) <= room {
        true => most,
        false => &text[..text.floor_char_boundary(room / 2)],
    }
}

/// Splits a block into pieces that each fit in a passage. A piece that starts inside a table
/// repeats its header.
fn pieces(block: &str) -> Vec<String> {
    let tables = tables::find(block);
    let table_at = |at: usize| {
        let next = tables.get(tables.partition_point(|it| it.body.end <= at));
        next.filter(|it| it.body.contains(&at))
    };
    let mut pieces = Vec::new();
    let mut rest = block;
    while !rest.is_empty() {
        let mut at = block.len() - rest.len();
        let mut header = String::new();
        if let Some(table) = table_at(at) {
            header = format!("{}\n", fitting(&table.header, MOST_BYTES_OF_HEADER));
            at = at.max(table.first_row);
            rest = &block[at..];
        }
        let most = fitting(rest, MOST_BYTES - size(&header));
        let end = match most.len() < rest.len() {
            true => best_end(most, table_at(at + most.len()).is_some()),
            false => most.len(),
        };
        let (piece, after) = rest.split_at(end);
        pieces.push(header + piece.trim_end());
        rest = after.trim_start();
    }
    pieces.retain(|piece| !piece.is_empty());
    pieces
}

/// Returns the end of the last row, or of a line, sentence or word in the second half of the text.
fn best_end(text: &str, is_table: bool) -> usize {
    let is_late = |at: &usize| *at >= text.len() / 2;
    let html_row = text.rfind("</tr>").map(|at| at + "</tr>".len());
    html_row
        .filter(|_| is_table)
        .or_else(|| text.rfind('\n').filter(|at| is_table || is_late(at)))
        .or_else(|| text.rfind(". ").map(|at| at + 1).filter(is_late))
        .or_else(|| text.rfind(char::is_whitespace).filter(is_late))
        .unwrap_or(text.len())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn passage(headings: &str, content: &str) -> Passage {
        Passage {
            headings: headings.to_owned(),
            content: content.to_owned(),
        }
    }

    #[test]
    fn a_short_document_is_one_passage() {
        assert_eq!(split("One.\n\nTwo."), [passage("", "One.\n\nTwo.")]);
        assert_eq!(
            split("# A\n\nOne.\n\n## B\nTwo."),
            [passage("A", "One.\n\n## B\n\nTwo.")]
        );
        assert_eq!(split(" \n"), []);
    }

    #[test]
    fn long_document_is_split_at_headings_and_repeats_them() {
        let long = "word ".repeat(100);
        let long = long.trim();
        let text = format!("# A\n\n## B\n\n{long}\n\n## C\n{long}\n### D\n\n{long}\n# E\nend");
        assert_eq!(
            split(&text),
            [
                passage("A > B", long),
                passage("A > C", long),
                passage("A > C > D", long),
                passage("E", "end"),
            ]
        );
    }

    #[test]
    fn a_title_without_text_is_kept() {
        assert_eq!(split("# A\n# B\n# C"), [passage("A", "# A\n\n# B\n\n# C")]);
    }

    #[test]
    fn overlong_heading_is_truncated_above_its_text() {
        let passages = split(&format!("# {}\n\ntext", "é".repeat(1000)));
        let letters = |text: &str| text.matches('é').count();
        assert_eq!(
            passages
                .iter()
                .map(|it| letters(&it.content))
                .sum::<usize>(),
            1000
        );
        assert!(passages.iter().all(|it| letters(&it.headings) == 150));
    }

    #[test]
    fn code_block_is_not_split_or_read_as_a_heading() {
        let text = "```sh\n# not a title\n\nmake up\n```";
        assert_eq!(split(text), [passage("", text)]);
    }

    #[test]
    fn an_endless_paragraph_is_cut_between_sentences() {
        let text = "This is a sentence. ".repeat(200);
        let passages = split(&text);
        assert!(passages.len() > 3);
        assert!(passages.iter().all(|it| it.content.ends_with("sentence.")));
    }

    /// As cl100k_base has it, the tokens of text-embedding-ada-002: 0.91 for a byte of the first, 1
    /// of the second, 0.72 of the last.
    #[test]
    fn token_dense_text_gets_shorter_passages() {
        for text in [
            "የሰው ልጅ ሁሉ ሲወለድ ነጻና በክብርና በመብትም እኩልነት ያለው ነው። ",
            "Բոլոր մարդիկ ծնվում են ազատ ու հավասար։ ",
            "OSHki4RVOvHpI+zDkOVUkq7idyFlNv+dQCV2mgJDQswDNqFjegBcck/mws3fJ/eZ",
        ] {
            for text in [text.repeat(60), format!("{text}\n\n").repeat(60)] {
                let passages = split(&text);
                let longest = passages.iter().map(|it| it.content.len()).max();
                assert!(
                    (300..=800).contains(&longest.unwrap_or(0)),
                    "{longest:?}: {text}"
                );
            }
        }
    }

    #[test]
    fn an_embedded_image_is_in_no_passage() {
        let url = format!("data:image/png;base64,{}", "AAAA".repeat(15_000));
        assert_eq!(split(&format!("![Sales]({url})")), [passage("", "Sales")]);
        assert_eq!(
            split(&format!("![]({url})")),
            [passage("", "(embedded file)")]
        );
    }

    #[test]
    fn each_passage_of_a_table_has_its_header_and_whole_rows() {
        for (above, header, row) in [
            (
                "Prices:\n",
                "| Item | Net |\n| --- | --: |",
                "| item N | 5 |",
            ),
            ("", "Item | Net\n-|-", "item N | 5"),
            (
                "+---+---+\n",
                "| Item | Net |\n| | price |\n+===+===+",
                "| item N | 5 |\n+---+---+",
            ),
            ("======== ===\n", "Item     Net\n======== ===", "item N 5"),
            (
                "<table>\n",
                "<tr><th>Item</th></tr>",
                "<tr><td>item N</td></tr>",
            ),
        ] {
            let rows: Vec<_> = (100..400)
                .map(|it| row.replace('N', &it.to_string()))
                .collect();
            let passages = split(&format!("{above}{header}\n{}", rows.join("\n")));
            assert!(passages.len() > 2);
            for it in &passages {
                assert_eq!(it.content.matches(header).count(), 1, "{}", it.content);
            }
            for row in rows.iter().filter_map(|it| it.lines().next()) {
                assert_eq!(
                    passages
                        .iter()
                        .filter(|it| it.content.contains(row))
                        .count(),
                    1
                );
            }
        }
    }

    #[test]
    fn a_header_is_repeated_without_padding_and_only_inside_its_table() {
        let header = format!("| a{} | b |\n|{}|---|\n", " ".repeat(400), "-".repeat(400));
        let passages = split(&(header + &"| 1 | 2 |\n".repeat(100) + &"Text.\n".repeat(300)));
        assert!(passages[1].content.starts_with("| a | b |\n|---|---|\n| 1"));
        assert!(passages[2].content.starts_with("Text."));
    }

    proptest! {
        #[test]
        fn no_table_loses_a_cell_or_makes_a_passage_too_long(
            header in "[aሰ |]{0,1500}",
            rows in "(\\|[xሰ |]{0,1500}\n){0,4}",
        ) {
            let passages = split(&format!("|{header}\n|-|-|\n{rows}"));
            prop_assert!(passages.iter().all(|it| size(&it.content) <= MOST_BYTES));
            let cells: usize = passages.iter().map(|it| it.content.matches('x').count()).sum();
            prop_assert_eq!(cells, rows.matches('x').count());
        }

        #[test]
        fn no_word_is_lost_and_no_passage_is_too_long(text in "([a-zé#`~.]{0,12}[ \n]{1,3}){0,400}") {
            let words = |text: &str| -> String {
                text.chars().filter(|it| it.is_alphanumeric()).collect()
            };
            let passages = split(&text);
            for passage in &passages {
                prop_assert!(passage.content.len() <= MOST_BYTES);
                prop_assert!(!passage.content.trim().is_empty());
            }
            let all: String = passages.iter().map(|it| it.headings.clone() + &it.content).collect();
            for word in text.split_whitespace().filter(|it| it.len() < 100) {
                prop_assert!(words(&all).contains(&words(word)), "{word} in {passages:?}");
            }
        }
    }
}
