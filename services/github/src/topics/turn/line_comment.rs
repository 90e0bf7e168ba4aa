//! A comment on lines of a pull request: its place, its code, and whom it addresses.

use serde::Deserialize;

use super::comments::Comment;
use crate::hidden_text::printable;
use crate::markdown;

/// The code comes before the comment, and must not displace it.
const MOST_LINES: usize = 60;

#[derive(Deserialize)]
pub struct LineComment {
    #[serde(flatten)]
    pub comment: Comment,
    pub pull_request_review_id: Option<u64>,
    in_reply_to_id: Option<u64>,
    path: String,
    subject_type: Option<String>,
    /// The lines in the current diff. They are null once the code has changed.
    start_line: Option<usize>,
    line: Option<usize>,
    /// The lines in `diff_hunk`, which ends with the last of them.
    original_start_line: Option<usize>,
    original_line: Option<usize>,
    start_side: Option<String>,
    side: Option<String>,
    diff_hunk: String,
}

impl LineComment {
    /// The id of its thread's first comment.
    pub fn thread(&self) -> u64 {
        self.in_reply_to_id.unwrap_or(self.comment.id)
    }

    /// Whether it is a reply that begins with a mention, and does not also address devart.
    pub fn is_for_another_user(&self, own_login: &str) -> bool {
        let text = self.comment.text().to_lowercase();
        let own = format!("@{}", own_login.trim_end_matches("[bot]").to_lowercase());
        let mut words = text
            .lines()
            .filter(|it| !it.trim_start().starts_with('>'))
            .flat_map(str::split_whitespace)
            .map(|it| {
                it.trim_end_matches([',', ':', '.', '!', '?'])
                    .trim_end_matches("[bot]")
            })
            .peekable();
        let is_login = |name: &str| {
            !name.is_empty()
                && name
                    .chars()
                    .all(|it| it.is_ascii_alphanumeric() || "-_/".contains(it))
        };
        self.in_reply_to_id.is_some()
            && words
                .peek()
                .and_then(|it| it.strip_prefix('@'))
                .is_some_and(is_login)
            && !words.any(|it| ["/devart", "@devart", own.as_str()].contains(&it))
    }

    /// The file and the lines, with their code.
    pub fn place(&self) -> String {
        if self.subject_type.as_deref() == Some("file") {
            return printable(&format!("On {}:", self.path));
        }
        let (start, end, note) = match (self.line, self.side.as_deref()) {
            (None, _) => (
                self.original_start_line,
                self.original_line,
                " of an earlier commit",
            ),
            (_, Some("LEFT")) => (self.start_line, self.line, " of the base branch"),
            _ => (self.start_line, self.line, ""),
        };
        let lines = match (start, end) {
            (Some(start), Some(end)) if start < end => format!(":{start}-{end}{note}"),
            (_, Some(end)) => format!(":{end}{note}"),
            _ => String::new(),
        };
        printable(format!("On {}{lines}:\n\n{}", self.path, self.code()).trim_end())
    }

    fn code(&self) -> String {
        let mut lines: Vec<&str> = self.diff_hunk.lines().collect();
        lines.retain(|it| !it.starts_with(['@', '\\']));
        // The numbers of a range from a deleted line to an added one do not give its length.
        if self.start_side.is_none() || self.start_side == self.side {
            let other_side = if self.side.as_deref() == Some("LEFT") {
                '+'
            } else {
                '-'
            };
            lines.retain(|it| !it.starts_with(other_side));
            let range = self.original_start_line.zip(self.original_line);
            let count = range.map_or(1, |(start, end)| end.saturating_sub(start) + 1);
            lines.drain(..lines.len().saturating_sub(count));
        }
        if lines.len() > MOST_LINES {
            lines.drain(MOST_LINES / 2..lines.len() - MOST_LINES / 2);
            lines.insert(MOST_LINES / 2, "(Lines are left out.)");
        }
        let indented = lines
            .iter()
            .map(|it| format!("    {}", markdown::short(it, 200)));
        indented.collect::<Vec<_>>().join("\n")
    }
}
