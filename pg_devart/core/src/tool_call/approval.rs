//! The decisions of users and customers that a call needs apart from policies.

use std::collections::BTreeSet;

use super::facts::Answer;
use super::{Decision, Fact, Facts, Permit, Question, Refusal, Source, Stage, need, objections};
use crate::replay::guard::{self, Verdict};

/// A call that has not run yet. A rejection applies even if the call no longer needs approval.
pub fn first_run(facts: &Facts) -> Stage<'_, Permit<'_>> {
    let (call, task) = (&facts.call, need(&facts.task, Fact::Task)?);
    if task.is_restored {
        need(&facts.second_run, Fact::SecondRun)?;
    }
    let is_needed = call.needs_approval || task.is_untrusted;
    let is_guarded = call.is_once && (task.has_record || task.may_have_used_tool);
    if !(is_needed || is_guarded || task.has_record) {
        return Ok(Permit::default());
    }
    let answer = need(&facts.approval, Fact::Approval)?;
    let is_overtaken = answer.is_approved && answer.is_overtaken;
    let mut consumes = BTreeSet::new();
    if is_guarded && (answer.id.is_none() || answer.chose_earlier_run || is_overtaken) {
        consumes = guard_repetition(facts)?;
    }
    let approval_id = match approved(answer)?.filter(|_| !answer.is_consumed) {
        None if is_needed => need(&facts.grant, Fact::Grant)?.id.as_deref(),
        unused => unused,
    };
    consumes.extend(approval_id);
    Ok(Permit {
        question: (is_needed && approval_id.is_none()).then_some(Question::Approval),
        approval_id,
        consumes: Vec::from_iter(consumes),
        ..Permit::default()
    })
}

/// Stops a `once` call that may repeat another. Otherwise returns the answers that it uses up.
fn guard_repetition(facts: &Facts) -> Stage<'_, BTreeSet<&str>> {
    let runs = need(&facts.suspects, Fact::Suspects)?;
    let decision = match guard::judge(runs) {
        Verdict::Run => return Ok(guard::used_answers(runs)),
        Verdict::Ask {
            closest,
            repeats,
            similarity,
            reason,
        } => Decision::Ask(Question::Repetition {
            closest,
            repeats,
            similarity,
            reason,
        }),
        Verdict::Reuse {
            closest: call_id,
            approval_id,
            reason,
        } => Decision::Replay(match reason {
            _ if runs.iter().any(|it| it.id == call_id && it.is_in_flight) => {
                Source::Running { call_id }
            }
            Some(_) => Source::TookEffect {
                call_id,
                approval_id,
            },
            None => Source::Chosen {
                call_id,
                approval_id,
            },
        }),
    };
    objections::deny_if_premature(facts)?;
    Err(decision)
}

/// A `once` call that may have run.
pub fn second_run(facts: &Facts) -> Stage<'_, Permit<'_>> {
    let answer = need(&facts.second_run, Fact::SecondRun)?;
    match &answer.note {
        _ if answer.is_allowed => Ok(Permit {
            is_second_run: true,
            ..Permit::default()
        }),
        Some(note) => Err(Decision::Deny(Refusal::SentBack { note })),
        None => Err(Decision::Ask(Question::SecondRun)),
    }
}

/// After a restore, a `once` call may have run although the record lacks it.
pub fn doubt_restored(facts: &Facts) -> Stage<'_, ()> {
    match &facts.task {
        Some(task) if task.is_restored => second_run(facts).map(drop),
        _ => Ok(()),
    }
}

/// The customer confirms before a user approves, and never in place of one.
pub fn confirm<'a>(answer: &'a Answer, permit: &mut Permit<'a>) -> Stage<'a, ()> {
    let unused = approved(answer)?.filter(|_| !answer.is_consumed);
    let id = unused.ok_or(Decision::Ask(Question::Confirmation))?;
    permit.approval_id.get_or_insert(id);
    permit.consumes.push(id);
    Ok(())
}

/// Stops the call after a rejection. Otherwise returns the id of the approval, if there is one.
pub fn approved(answer: &Answer) -> Stage<'_, Option<&str>> {
    match answer.id.as_deref() {
        Some(approval_id) if !answer.is_approved => {
            Err(Decision::Deny(Refusal::Rejected { approval_id }))
        }
        id => Ok(id),
    }
}
