//! Decides whether a tool call is replayed, runs, waits for a user or is denied. Function tools and
//! tool servers share this decision.
//!
//! `sql/idempotent/tools/tool_call_facts.sql` loads the [`Facts`] that [`decide`] asks for, and
//! `tool_call_decisions.sql` writes the [`Decision`]. The stages, in order:
//!
//! 1. `record.rs`: the task's record may have the call's outcome.
//! 2. `approval.rs`: the call may repeat an effect, or need an approval.
//! 3. `objections.rs`: policies may ask about it or deny it.
//!
//! A stage returns `Err` with the decision if no later stage can change it. Loading the objections
//! locks the counts of totals, so no fact is requested after them.

mod approval;
mod decision;
mod facts;
mod objections;
mod record;
#[cfg(test)]
pub(crate) mod test_facts;
#[cfg(test)]
mod tests;

pub use decision::{Decision, Fact, Question, Refusal, Source};
pub use facts::Facts;

/// The state of a call that no stage has stopped.
#[derive(Default)]
struct Permit<'a> {
    /// What a user must be asked before it runs.
    question: Option<Question<'a>>,
    /// The approval to record with the run, which makes it `once`.
    approval_id: Option<&'a str>,
    consumes: Vec<&'a str>,
    is_second_run: bool,
    continues: Option<&'a str>,
}

type Stage<'a, T> = Result<T, Decision<'a>>;

/// Returns the decision, or the next fact that it needs.
pub fn decide(facts: &Facts) -> Decision<'_> {
    stages(facts).unwrap_or_else(|decision| decision)
}

fn stages(facts: &Facts) -> Stage<'_, Decision<'_>> {
    let mut permit = match facts.call.has_task {
        false => Permit::default(),
        true if record::may_have_run(facts)? => approval::second_run(facts)?,
        true => approval::first_run(facts)?,
    };
    // Only users decide about a second run.
    let is_confirmed = facts.call.needs_confirmation && !permit.is_second_run;
    let confirmation = is_confirmed.then(|| need(&facts.confirmation, Fact::Confirmation));
    let confirmation = confirmation.transpose()?;
    if facts.call.is_under_policy {
        objections::apply(facts, &mut permit)?;
    }
    if let Some(confirmation) = confirmation {
        approval::confirm(confirmation, &mut permit)?;
    }
    if let Some(question) = permit.question {
        return Ok(Decision::Ask(question));
    }
    approval::doubt_restored(facts)?;
    Ok(Decision::Run {
        approval_id: permit.approval_id,
        is_once: permit.is_second_run || permit.approval_id.is_some(),
        consumes: permit.consumes,
        continues: permit.continues,
    })
}

fn need<T>(loaded: &Option<T>, fact: Fact) -> Stage<'_, &T> {
    loaded.as_ref().ok_or(Decision::Need { fact })
}
