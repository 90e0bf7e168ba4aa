//! Acts on the objections of policies.

use super::approval::{approved, doubt_restored};
use super::facts::Objection;
use super::{Decision, Fact, Facts, Permit, Question, Refusal, Stage, need};
use crate::policy::Action;

pub fn apply<'a>(facts: &'a Facts, permit: &mut Permit<'a>) -> Stage<'a, ()> {
    let policies = need(&facts.policies, Fact::Policies)?;
    if permit.question.is_none() && policies.suspended_id.is_some() {
        permit.continues = policies.suspended_id.as_deref();
        return Ok(());
    }
    // Such a call does not become `once`, and one approval covers all of its runs.
    let runs_each_attempt = facts.call.runs_each_attempt
        && !(permit.question.is_some() || permit.approval_id.is_some() || permit.is_second_run);
    let answer = &policies.answer;
    let approval_id = approved(answer)?.filter(|_| runs_each_attempt || !answer.is_consumed);
    let current = need(&facts.objections, Fact::Objections)?;
    let was_shown =
        |it| approval_id.is_some() && answer.objections.iter().any(|shown| covers(shown, it));
    let open = match current.iter().all(was_shown) {
        true => policies.rejected.as_ref().filter(|_| answer.id.is_none()),
        false => Some(current),
    };
    if let Some(objections) = open {
        if policies.cannot_wait || objections.iter().any(|it| it.action == Action::Deny) {
            return deny(facts, objections);
        }
        permit.question = Some(Question::Policies { objections });
    } else if let Some(id) = approval_id {
        // The policies' request also serves as the tool's own approval.
        permit.question = None;
        permit.approval_id = (!runs_each_attempt).then_some(id);
        permit.consumes.push(id);
    }
    Ok(())
}

/// Denies a call that comes before the lookup that its policy needs. If it were matched with a run
/// that came after that lookup, the real repetition of that run would look like a new call.
pub fn deny_if_premature(facts: &Facts) -> Stage<'_, ()> {
    match facts.call.is_under_policy && need(&facts.policies, Fact::Policies)?.is_premature {
        true => deny(facts, need(&facts.objections, Fact::Objections)?),
        false => Ok(()),
    }
}

fn deny<'a>(facts: &'a Facts, objections: &'a [Objection]) -> Stage<'a, ()> {
    // A call that may have run before a restore must not be reported as not run.
    doubt_restored(facts)?;
    Err(Decision::Deny(Refusal::Policies { objections }))
}

/// Whether approvers who saw one objection have seen the other. The amount used is no part of
/// either, so a count that grows while a call waits does not ask again.
fn covers(shown: &Objection, objection: &Objection) -> bool {
    let has_parts = match (&shown.parts, &objection.parts) {
        (Some(shown), Some(parts)) => parts.iter().all(|it| shown.contains(it)),
        _ => shown.reason.contains(&objection.reason),
    };
    has_parts
        && objection.action == Action::Ask
        && (&shown.name, &shown.version) == (&objection.name, &objection.version)
}
