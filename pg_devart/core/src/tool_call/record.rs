//! Replays a call from its task's record.

use super::facts::{Denial, Outcome};
use super::{Decision, Fact, Facts, Question, Refusal, Source, Stage, need};

/// Unless the call is replayed, returns whether it is `once` and may have run already.
pub fn may_have_run(facts: &Facts) -> Stage<'_, bool> {
    let (call, record) = (&facts.call, &facts.record);
    let replay = |source| Err(Decision::Replay(source));
    if let Some(changes) = &record.changes {
        return Err(Decision::Ask(Question::Changes { changes }));
    } else if let Some(call_id) = &record.running_id {
        return replay(Source::Running { call_id });
    } else if let Some(call_id) = &record.abandoned_id {
        return replay(Source::Abandoned { call_id });
    } else if let Some(denial) = record.denial.as_ref().filter(|it| stands(it)) {
        return Err(Decision::Deny(Refusal::Denied {
            call_id: &denial.id,
        }));
    }
    let Some(run) = &record.run else {
        return match record.is_step_done && record.is_step_untried {
            // The lost run is counted in its totals.
            true => need(&facts.policies, Fact::Policies).and_then(|_| replay(Source::Lost)),
            false => Ok(false),
        };
    };
    let call_id = &run.id;
    let recorded = |is_confirmed| {
        replay(Source::Recorded {
            call_id,
            is_confirmed,
        })
    };
    let runs_again = call.runs_each_attempt
        && run.is_of_earlier_attempt
        && !(run.was_approved || call.needs_approval);
    match run.outcome {
        // The gateway finishes a call after its attempt has ended. An agent cannot.
        Outcome::Running if run.is_of_server || !run.is_of_earlier_attempt => {
            replay(Source::Running { call_id })
        }
        Outcome::Running | Outcome::Succeeded | Outcome::Failed if runs_again => Ok(false),
        _ if run.is_stale_read => Ok(false),
        Outcome::Succeeded => recorded(false),
        _ if record.is_step_done => recorded(true),
        Outcome::Failed if !run.is_stale_error => recorded(false),
        _ => Ok(run.is_once || call.is_once),
    }
}

/// Deciding again could run a call that the rest of the record was made without. So a manual retry
/// decides again only if the task has had no effect since.
fn stands(denial: &Denial) -> bool {
    !denial.is_of_other_response && (!denial.is_retried || denial.has_later_effect)
}
