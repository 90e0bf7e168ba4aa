//! The result of a command in each repository.

use anyhow::{Result, ensure};
use devart_common::output::one_line;
use serde_json::{Value, json};
use unicode_width::UnicodeWidthStr;

use crate::remote::Refusal;
use crate::table::{self, Format, counted, plain};

#[derive(Clone, Copy, PartialEq)]
pub enum Kind {
    Accepted,
    /// The row is not in a state for this step.
    Skipped,
    Failed,
}

/// What a request for one assignment did, or would do.
#[derive(Clone)]
pub struct Outcome {
    pub id: String,
    pub repository: String,
    pub kind: Kind,
    pub message: String,
}

impl Outcome {
    /// From a response with `accepted` and `message`. An error stops no other repository, unless
    /// it would be the same for all.
    pub fn of(id: &str, repository: &str, response: Result<Value>) -> Result<Self> {
        let (kind, message) = match response {
            Ok(it) if it["accepted"] == true => (Kind::Accepted, plain(&it["message"])),
            Ok(it) => (Kind::Skipped, plain(&it["message"])),
            Err(error) if Refusal::status_of(&error) == Some(401) => return Err(error),
            Err(error) => (Kind::Failed, format!("{error:#}")),
        };
        Ok(Self {
            id: id.to_owned(),
            repository: repository.to_owned(),
            kind,
            message,
        })
    }

    fn word(&self) -> &'static str {
        match self.kind {
            Kind::Accepted => "accepted",
            Kind::Skipped => "skipped",
            Kind::Failed => "failed",
        }
    }
}

/// One line for each outcome, in columns.
pub fn lines(outcomes: &[Outcome]) -> Vec<String> {
    let width = outcomes.iter().map(|it| it.repository.width()).max();
    let line = |it: &Outcome| {
        let space = " ".repeat(width.unwrap_or_default() - it.repository.width());
        let mark = match it.kind {
            Kind::Accepted => String::new(),
            _ => format!("{}: ", it.word()),
        };
        one_line(&format!("{}{space}  {mark}{}", it.repository, it.message))
    };
    outcomes.iter().map(line).collect()
}

pub fn count(outcomes: &[Outcome], kind: Kind) -> usize {
    outcomes.iter().filter(|it| it.kind == kind).count()
}

/// Prints the outcomes. With `--json`, they are the member `results` of `whole`.
pub fn print(format: Format, mut whole: Value, outcomes: &[Outcome]) {
    if format.json {
        whole["results"] = Value::from_iter(outcomes.iter().map(|it| {
            json!({
                "assignment_id": it.id, "repository": it.repository, "result": it.word(),
                "message": it.message,
            })
        }));
        return table::print_json(&whole);
    }
    lines(outcomes).iter().for_each(|line| say!("{line}"));
}

pub fn require_no_failure(outcomes: &[Outcome]) -> Result<()> {
    let failed = count(outcomes, Kind::Failed);
    let repositories = counted(failed, "repository", "repositories");
    ensure!(failed == 0, "the command failed in {repositories}");
    Ok(())
}

/// Also fails if every repository was skipped.
pub fn require_success(outcomes: &[Outcome]) -> Result<()> {
    require_no_failure(outcomes)?;
    let is_useless = !outcomes.is_empty() && count(outcomes, Kind::Accepted) == 0;
    ensure!(!is_useless, "every repository was skipped");
    Ok(())
}
