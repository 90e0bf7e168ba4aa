//! Finds the tables in a block of text: those of Markdown, HTML inside Markdown, and those that are
//! drawn with rules, as in reStructuredText.

use std::ops::Range;

/// A table with a header.
pub struct Table {
    /// The header without padding.
    pub header: String,
    /// The bytes of the block that are below the column names.
    pub body: Range<usize>,
    /// Where the rows start, below the rule that `header` ends with.
    pub first_row: usize,
}

/// Returns the tables of a block, in order.
pub fn find(block: &str) -> Vec<Table> {
    let tables = with_rules(block);
    if tables.is_empty() {
        in_html(block)
    } else {
        tables
    }
}

fn with_rules(block: &str) -> Vec<Table> {
    let mut tables = Vec::new();
    let mut lines = block.split_inclusive('\n').peekable();
    // The column names are the line above a rule, or all lines between a top border and a rule.
    let (mut names, mut has_border, mut at) = (Vec::new(), false, 0);
    while let Some(line) = lines.next() {
        let start = at;
        at += line.len();
        if !is_rule(line) {
            if !has_border {
                names.clear();
            }
            names.push(line);
            continue;
        }
        let names = std::mem::take(&mut names);
        let has_bars = line.contains(['|', '+']);
        has_border = names.last().is_none_or(|it| has_bars && !it.contains('|'));
        if has_border {
            continue;
        }
        let is_row = |it: &&str| match has_bars {
            true => it.contains('|') || is_rule(it),
            false => !is_rule(it) && !it.trim().is_empty(),
        };
        while let Some(row) = lines.next_if(is_row) {
            at += row.len();
        }
        let header = names.into_iter().chain([line]).map(|it| match has_bars {
            true => without_padding(it),
            false => it.trim().to_owned(),
        });
        tables.push(Table {
            header: header.collect::<Vec<_>>().join("\n"),
            body: start..at,
            first_row: start + line.len(),
        });
    }
    tables
}

/// Whether a line is like `|---|:-:|`, `+===+===+` or `=== ===`.
fn is_rule(line: &str) -> bool {
    let line = line.trim_start_matches(['>', ' ']).trim();
    let has_columns = line.contains(['|', '+']) || line.contains("-- ") || line.contains("== ");
    has_columns
        && line.chars().all(|it| "|+-=: \t".contains(it))
        && line.matches(['-', '=']).count() > 1
}

fn in_html(block: &str) -> Vec<Table> {
    let mut end = 0;
    let tables = block.split_inclusive("</table>").filter_map(|part| {
        end += part.len();
        let (first_row, body) = part.split_once("<table")?.1.split_once("</tr>")?;
        let names = &first_row[first_row.find("<tr")?..];
        names.contains("<th").then(|| Table {
            header: without_padding(names) + "</tr>",
            body: end - body.len()..end,
            first_row: end - body.len(),
        })
    });
    tables.collect()
}

fn without_padding(line: &str) -> String {
    let mut short = String::new();
    for it in line.trim().chars() {
        let is_padding = match it {
            ' ' => short.ends_with(' '),
            '-' => short.ends_with("---"),
            '=' => short.ends_with("==="),
            _ => false,
        };
        if !is_padding {
            short.push(it);
        }
    }
    short
}
