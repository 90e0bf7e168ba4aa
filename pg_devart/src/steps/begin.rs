//! Begins a step, or returns its saved result if it is already done.

use devart_core::status::{StepEffect, StepStatus, TaskTrust};
use devart_core::step::{Known, Verdict, verdict};
use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::caller;
use crate::error::{Error, given};
use crate::money::usd;
use crate::pg::index::{Found, Index, Key};
use crate::pg::labels::Label;
use crate::pg::raw_json::RawJsonb;
use crate::pg::spi::{self, Session, statement};
use crate::stops;
use crate::tasks::fence;

const STEPS: Index = Index {
    schema: c"devart",
    table: c"task_steps",
    name: c"task_steps_pkey",
};
const MAX_KEY_CHARS: usize = 200;

statement!(
    BEGIN,
    include_str!("begin.sql"),
    [UUIDOID, TEXTOID, TEXTOID, INT4OID]
);
statement!(
    INHERIT,
    "select devart_private.inherit_step($1, $2)",
    [UUIDOID, TEXTOID]
);
statement!(
    NOTE_REPLAY,
    "select devart_private.note_replayed_step($1, $2, $3)",
    [UUIDOID, TEXTOID, INT4OID]
);
statement!(
    NEEDS_PEOPLE,
    "select 'once' = any (devart.acts_to_approve($1))",
    [UUIDOID]
);
statement!(
    IS_ALLOWED,
    "select devart_private.step_is_allowed($1, $2)",
    [UUIDOID, TEXTOID]
);
statement!(
    MARK_EXTERNAL,
    "select devart_private.mark_external(array[$1], $2)",
    [UUIDOID, TEXTOID]
);
statement!(
    ASK,
    "select devart_private.ask_about_step($1, $2, $3)",
    [UUIDOID, UUIDOID, TEXTOID]
);

/// Begins a step of the task, under its lease.
///
/// `key` (1 to 200 characters) identifies the step within the task. `effect` says what a second run
/// does: `pure` (only costs again), `idempotent` (same effect as one run) or `once` (irreversible).
///
/// Returns one row, with the number of `tries` and one of these statuses:
/// - RUNNING: run the step, then call `complete_step`.
/// - DONE: an earlier attempt completed it, with this `result` and `cost_usd`.
/// - ASKED: a `once` step needs approval, because it may already have run or the task has untrusted
///   input. The agent's lease has ended, and the task awaits the approval `approval_id`.
///
/// Errors: P0002 no such task, 42501 another agent's task, 55P03 not the current lease, 22023
/// invalid `key` or `effect` or a missing argument, 55000 with the code stopped or paused for a
/// `once` step, 55000 approval is needed while another step of the task is running.
#[expect(clippy::type_complexity, reason = "one name for each column")]
#[pg_extern(volatile, parallel_unsafe, security_definer)]
#[search_path(pg_catalog, pg_temp)]
fn begin_step(
    task_id: Option<Uuid>,
    lease_token: Option<Uuid>,
    key: Option<String>,
    effect: default!(Option<&str>, "'idempotent'"),
) -> Result<
    TableIterator<
        'static,
        (
            name!(status, String),
            name!(result, Option<RawJsonb>),
            name!(tries, i32),
            name!(cost_usd, Option<AnyNumeric>),
            name!(approval_id, Option<Uuid>),
        ),
    >,
    ErrorReport,
> {
    let task_id = given("task_id", task_id)?;
    let lease_token = given("lease_token", lease_token)?;
    let key = given("key", key)?;
    check_key("key", &key)?;
    let effect = read_effect(given("effect", effect)?)?;
    let acting = caller::acting()?;
    let agent = acting.on(Some(task_id))?;
    let begun = spi::connect(|session| {
        let attempt = fence::lock(session, task_id, lease_token, agent)?;
        let step = Step {
            session,
            task_id,
            key,
        };
        if effect == StepEffect::Once {
            step.inherit();
        }
        let known = step.known();
        // A step first declared as `once` stays so, whatever this attempt declares.
        let effect = match known {
            Some(known) if known.effect == StepEffect::Once => StepEffect::Once,
            _ => effect,
        };
        Ok::<_, Error>(match verdict(known, effect, attempt) {
            Verdict::Run if known.is_none() && step.needs_people(effect) => step.ask(lease_token),
            Verdict::RunIfAllowed if !step.is_allowed() => step.ask(lease_token),
            Verdict::Run | Verdict::RunIfAllowed | Verdict::Rerun => {
                if effect == StepEffect::Once {
                    // An irreversible step must not begin while the work is stopped or paused.
                    stops::require_none_about(agent, Some(task_id))?;
                }
                step.run(effect, attempt)
            }
            Verdict::Done => {
                step.inherit_trust(attempt);
                step.note_replay(attempt);
                step.answer()
            }
            Verdict::Ask => step.ask(lease_token),
            Verdict::Refuse => {
                return Err(Error::invalid(
                    "key",
                    "is already used by a wait of this task",
                ));
            }
        })
    })?;
    Ok(TableIterator::once(begun))
}

type Begun = (
    String,
    Option<RawJsonb>,
    i32,
    Option<AnyNumeric>,
    Option<Uuid>,
);

/// A step of a task that is locked.
struct Step<'a> {
    session: &'a Session,
    task_id: Uuid,
    key: String,
}

impl Step<'_> {
    fn first<R>(&self, read: impl FnOnce(&Found) -> R) -> Option<R> {
        let keys = [Key::equals(self.task_id), Key::equals(self.key.as_str())];
        STEPS.first(self.session, &keys, read)
    }

    /// An original and its forks share their `once` steps.
    fn inherit(&self) {
        let arguments = [self.task_id.into(), self.key.as_str().into()];
        INHERIT.with(|statement| statement.rows(self.session, &arguments).len());
    }

    fn known(&self) -> Option<Known> {
        self.first(|found| Known {
            effect: found.required::<Label>(c"effect").parse(),
            status: found.required::<Label>(c"status").parse(),
            attempt: found.required(c"attempt"),
        })
    }

    /// Whether the step needs approval because it is `once` and the task has untrusted input.
    fn needs_people(&self, effect: StepEffect) -> bool {
        effect == StepEffect::Once
            && NEEDS_PEOPLE.with(|statement| {
                let rows = statement.rows(self.session, &[self.task_id.into()]);
                rows.first().is_some_and(|row| row.required(1))
            })
    }

    /// Whether the step's approval is still valid.
    fn is_allowed(&self) -> bool {
        IS_ALLOWED.with(|statement| {
            let arguments = [self.task_id.into(), self.key.as_str().into()];
            let rows = statement.rows(self.session, &arguments);
            rows.first().is_some_and(|row| row.required(1))
        })
    }

    fn run(&self, effect: StepEffect, attempt: i32) -> Begun {
        let tries = BEGIN.with(|statement| {
            let arguments = [
                self.task_id.into(),
                self.key.as_str().into(),
                effect.as_str().into(),
                attempt.into(),
            ];
            let rows = statement.rows(self.session, &arguments);
            rows.first().expect("the task is locked").required(1)
        });
        let status = StepStatus::Running.as_str().to_owned();
        (status, None, tries, None, None)
    }

    /// Marks the task as external if it reuses a result that another attempt saved after reading
    /// untrusted input.
    fn inherit_trust(&self, attempt: i32) {
        let repository: Option<Option<String>> = self
            .first(|found| {
                let trust: TaskTrust = found.required::<Label>(c"trust").parse();
                let is_news = found.required::<i32>(c"attempt") != attempt;
                (is_news && trust == TaskTrust::External).then(|| found.get(c"repository"))
            })
            .flatten();
        if let Some(repository) = repository {
            let arguments = [self.task_id.into(), repository.into()];
            MARK_EXTERNAL.with(|statement| statement.rows(self.session, &arguments).len());
        }
    }

    fn note_replay(&self, attempt: i32) {
        let arguments = [
            self.task_id.into(),
            self.key.as_str().into(),
            attempt.into(),
        ];
        NOTE_REPLAY.with(|statement| statement.rows(self.session, &arguments).len());
    }

    fn answer(&self) -> Begun {
        let answer = self.first(|found| {
            (
                StepStatus::Done.as_str().to_owned(),
                found.get(c"result"),
                found.required(c"tries"),
                cost_of(found),
                None,
            )
        });
        answer.expect("the task is locked")
    }

    /// Ends the agent's lease and requests approval for the step.
    fn ask(&self, lease_token: Uuid) -> Begun {
        let approval_id = ASK.with(|statement| {
            let arguments = [
                self.task_id.into(),
                lease_token.into(),
                self.key.as_str().into(),
            ];
            let rows = statement.rows(self.session, &arguments);
            rows.first().and_then(|row| row.get(1))
        });
        let tries = self.first(|found| found.required(c"tries"));
        let status = StepStatus::Asked.as_str().to_owned();
        (status, None, tries.unwrap_or(0), None, approval_id)
    }
}

/// Returns a copy of the cost, because the row's memory is valid only during the scan.
fn cost_of(found: &Found) -> Option<AnyNumeric> {
    let cost: Option<AnyNumeric> = found.get(c"cost_usd");
    cost.as_ref().and_then(usd::amount).map(usd::datum)
}

pub fn check_key(argument: &'static str, key: &str) -> Result<(), Error> {
    match (1..=MAX_KEY_CHARS).contains(&key.chars().count()) {
        true => Ok(()),
        false => Err(Error::invalid(argument, "must be 1 to 200 characters long")),
    }
}

pub fn read_effect(effect: &str) -> Result<StepEffect, Error> {
    let effect = effect.parse().ok();
    effect
        .filter(|effect| *effect != StepEffect::Wait)
        .ok_or_else(|| Error::invalid("effect", "must be pure, idempotent or once"))
}
