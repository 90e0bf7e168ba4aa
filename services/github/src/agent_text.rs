//! Adapts an agent's text to GitHub: it mentions no team, closes no other issue, and links to the
//! files of its commit.

use std::ops::Range;
use std::sync::LazyLock;

use pulldown_cmark::{Event, LinkType, Options, Parser, Tag, TagEnd};
use regex::Regex;

use crate::hidden_text::{Edit, apply};

const ZERO_WIDTH_SPACE: &str = "\u{200b}";

/// A team, or an entity that could spell a part of a mention or a reference in raw HTML.
static MENTION: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"@(?<owner>[A-Za-z0-9_\x00-]*)/|&(#|commat;|sol;|num;)").expect("a valid pattern")
});

static CLOSING: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"(?ix)
        (?-u:\b) (?<keyword> (close[sd]? | fix(e[sd])? | resolve[sd]?) ([\s\x00]*:)? ) (?<gap>[\s\x00]*)
        (?<issue> (\# | gh- | [a-z0-9_.-]+/[a-z0-9_.-]+\# | https?://\S+?/(issues|pull)/) [0-9]+ )";
    Regex::new(pattern).expect("a valid pattern")
});

/// The repository and the issue for which a text is written.
pub struct Destination {
    /// The repository's web page.
    pub url: String,
    /// `None` for an assignment, whose text may close no issue.
    pub issue_number: Option<i32>,
}

impl Destination {
    /// For a title or a commit message. Other owners' names stay, since they are usually packages.
    pub fn plain(&self, text: &str) -> String {
        let own = self.url.rsplit('/').nth(1).unwrap_or_default();
        let owners = MENTION
            .captures_iter(text)
            .filter_map(|it| it.name("owner"));
        let teams = owners.filter(|it| it.is_empty() || it.as_str().eq_ignore_ascii_case(own));
        let edits = teams.map(|it| break_mention(text, it.start())).collect();
        self.closing_no_other(&apply(text, edits))
    }

    /// For a pull request's text or a comment. Code stays as it is.
    pub fn markdown(&self, text: &str, commit: &str) -> String {
        let (prose, ends) = prose(text);
        let mut edits = self.links(text, commit);
        edits.extend(
            MENTION
                .find_iter(&prose)
                .map(|it| break_mention(text, ends[it.start()])),
        );
        edits.extend(self.closings(&prose, |at| ends[at - 1]));
        apply(text, edits)
    }

    /// Turns "Fixes #12" into "Fixes issue #12", which only refers to that issue.
    pub fn closing_no_other(&self, text: &str) -> String {
        apply(text, self.closings(text, |at| at))
    }

    fn closings(&self, text: &str, position: impl Fn(usize) -> usize) -> Vec<Edit> {
        let own = self.issue_number.map(|it| format!("#{it}"));
        let others = CLOSING
            .captures_iter(text)
            .filter(|it| own.as_deref() != Some(&it["issue"]));
        let edits = others.filter_map(|it| {
            let (keyword, gap) = (it.name("keyword")?, &it["gap"]);
            // In "fixtures/a#1", the keyword is only the start of a word.
            let is_word =
                !gap.is_empty() || keyword.as_str().ends_with(':') || it["issue"].starts_with('#');
            let words = if gap.is_empty() { " issue " } else { " issue" };
            is_word.then(|| insert(position(keyword.end()), words))
        });
        edits.collect()
    }

    fn links(&self, text: &str, commit: &str) -> Vec<Edit> {
        let edit = |range: Range<usize>, opening: &str, target: &str, view: &str| {
            let first = target.split(['/', '#', '?']).next()?;
            if matches!(first, "" | "..") || first.contains(':') {
                return None;
            }
            let (_, rest) = text[range.clone()].rsplit_once(opening)?;
            let at = range.end - rest.trim_start().trim_start_matches('<').len();
            Some(insert(at, &format!("{}/{view}/{commit}/", self.url)))
        };
        let parser = parse(text);
        let definitions = parser.reference_definitions().iter();
        let mut edits: Vec<Edit> = definitions
            .filter_map(|(_, it)| edit(it.span.clone(), "]:", &it.dest, "blob"))
            .collect();
        for (event, range) in parser.into_offset_iter() {
            edits.extend(match event {
                Event::Start(Tag::Link {
                    link_type: LinkType::Inline,
                    dest_url,
                    ..
                }) => edit(range, "](", &dest_url, "blob"),
                Event::Start(Tag::Image {
                    link_type: LinkType::Inline,
                    dest_url,
                    ..
                }) => edit(range, "](", &dest_url, "raw"),
                _ => None,
            });
        }
        edits
    }
}

fn parse(text: &str) -> Parser<'_> {
    let options =
        Options::ENABLE_TABLES | Options::ENABLE_FOOTNOTES | Options::ENABLE_STRIKETHROUGH;
    Parser::new_ext(text, options)
}

/// The text outside code as GitHub reads it, and where each of its bytes ends in the source. NUL
/// stands for an HTML tag, which GitHub may keep or remove.
fn prose(text: &str) -> (String, Vec<usize>) {
    let (mut prose, mut ends, mut is_code) = (String::new(), Vec::new(), false);
    for (event, range) in parse(text).into_offset_iter() {
        let part = match &event {
            Event::Start(Tag::CodeBlock(_)) | Event::End(TagEnd::CodeBlock) => {
                is_code = !is_code;
                "`"
            }
            Event::Text(it) | Event::Html(it) if !is_code => it,
            Event::Start(Tag::Link { dest_url, .. }) if !dest_url.contains('@') => {
                &format!(" {dest_url} ")
            }
            Event::Code(_) | Event::Start(Tag::Paragraph | Tag::Item | Tag::TableCell) => "`",
            Event::InlineHtml(_) => "\0",
            _ => " ",
        };
        prose += part;
        match *part == text[range.clone()] {
            true => ends.extend(range.start + 1..=range.end),
            false => ends.resize(prose.len(), range.end),
        }
    }
    (prose, ends)
}

/// `at` follows the first character of the mention. A URL keeps working.
fn break_mention(text: &str, at: usize) -> Edit {
    let word = text[..at]
        .rsplit(char::is_whitespace)
        .next()
        .unwrap_or_default();
    match word.contains("://") && word.ends_with('@') {
        true => (at - 1..at, "%40".to_owned()),
        false => insert(at, ZERO_WIDTH_SPACE),
    }
}

fn insert(at: usize, text: &str) -> Edit {
    (at..at, text.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn app() -> Destination {
        Destination {
            url: "https://g.example/acme/app".to_owned(),
            issue_number: Some(1),
        }
    }

    /// Each case has the expected insertions in braces, with `_` for a zero-width space and `…` for
    /// the repository.
    fn check(adapt: impl Fn(&str) -> String, cases: &[&str]) {
        for case in cases {
            let input: String = case.split(['{', '}']).step_by(2).collect();
            let expected = case
                .replace("{_}", ZERO_WIDTH_SPACE)
                .replace('…', &app().url);
            assert_eq!(adapt(&input), expected.replace(['{', '}'], ""));
        }
    }

    #[test]
    fn markdown_mentions_no_team_and_closes_no_other_issue() {
        check(
            |it| app().markdown(it, "c"),
            &[
                "ü @{_}acme/all, @ada, `@acme/all` and git@g.example:a/b",
                r"\@{_}acme\/all &#64;{_}acme/all @{_}<!-- -->acme/all @{_}/ent:all",
                "<p>@{_}acme/all &{_}#64;acme/all</p>",
                "```\n@acme/all fixes #2\n```\n**@{_}acme/all**",
                "Fixes #1, fixes{ issue} #12, **CLOSES:{ issue}** a/b#1, resolved{ issue}\nGH-2",
                "Fixes{ issue} [it](https://g.example/a/b/issues/2), fix{ issue }#3",
                "A prefix #2, fixtures/a#2, and a fix for #2",
            ],
        );
        assert_eq!(
            app().markdown("https://n.example/@acme/ui", "c"),
            "https://n.example/%40acme/ui"
        );
    }

    #[test]
    fn the_text_of_an_assignment_closes_no_issue() {
        let to = Destination {
            issue_number: None,
            ..app()
        };
        let cases = ["Fixes{ issue} #1, closes{ issue} #0"];
        check(|it| to.markdown(it, "c"), &cases);
        check(|it| to.plain(it), &cases);
    }

    #[test]
    fn only_relative_links_point_to_the_commit() {
        check(
            |it| app().markdown(it, "c"),
            &[
                "[a.py]({…/blob/c/}a.py#L12) [b](<{…/blob/c/}src/b c> \"b\")",
                "[![a]({…/raw/c/}a.png)]({…/blob/c/}docs) [b]\n\n[b]: {…/blob/c/}src/b",
                "[a](https://a.example) [b](#b) [c](/c) [d](../d) [e]() `[f](f)` <g@h.example>",
            ],
        );
    }

    #[test]
    fn a_commit_message_has_no_code_and_keeps_the_names_of_packages() {
        check(
            |it| app().plain(it),
            &[
                "fix(deps): bump @types/node for `@{_}Acme/all`",
                "fix:{ issue} #2\n\n`Closes{ issue} #3`\nCloses #1",
            ],
        );
    }
}
