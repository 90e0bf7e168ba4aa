//! The races of workflows, steps, waits and approvals are lost once what they prove is taken out: so
//! a race that is won says something. `docs/testing.md` lists them.

use anyhow::{Result, bail, ensure};
use futures::FutureExt;
use futures::future::LocalBoxFuture;

use crate::support::Database;
use crate::support::functions::replace_in;
use crate::{approval_walk, exact_actions, steps, workflows};

/// A race without what it proves.
struct Lost {
    race: fn(Database) -> LocalBoxFuture<'static, Result<()>>,
    /// In each of these functions, this text gives way to the other. Some are slowed as well, so that
    /// all who race are there before the first is through.
    changes: &'static [(&'static str, &'static str, &'static str)],
    /// What the race fails with.
    told: &'static str,
}

const LOST: &[Lost] = &[
    Lost {
        race: |db| workflows::races::many_siblings(db, 320).boxed_local(),
        changes: &[
            (
                "devart_private.lock_runs_to_complete",
                "if v_run_ids = '{}' then",
                "if true then",
            ),
            (
                "devart_private.count_in_slot",
                "begin\n",
                "begin\n perform pg_sleep(0.01);\n",
            ),
        ],
        told: "deadlock detected",
    },
    Lost {
        race: |db| workflows::races::last_two(db, 0).boxed_local(),
        changes: &[(
            "devart_private.advance_run",
            "open_predecessors = n.open_predecessors - v_ended",
            "open_predecessors = (
                 select b.open_predecessors from devart.run_nodes b
                 where b.run_id = p_run.id and b.position = v_position) - v_ended",
        )],
        told: "after the last two came []",
    },
    Lost {
        race: |db| workflows::races::last_two(db, 2).boxed_local(),
        changes: &[(
            "devart_private.task_of_run_changed",
            "open_parts = n.open_parts + v_parts",
            "open_parts = v_parts + (
                 select b.open_parts from devart.run_nodes b
                 where b.run_id = p_run_id and b.position = v_template.position)",
        )],
        told: "after the last two came []",
    },
    Lost {
        race: |db| workflows::races::last_two(db, 65).boxed_local(),
        changes: &[(
            "devart_private.count_in_slot",
            "set open = s.open + p_open",
            "set open = p_open + (
                 select b.open from devart_private.run_slots b
                 where b.run_id = p_run_id and b.position = p_position
                   and b.slot = p_item_index % 32)",
        )],
        told: "after the last two came []",
    },
    Lost {
        race: |db| workflows::races::ended_beside_a_locked_run(db).boxed_local(),
        changes: &[(
            "devart_private.advance_run",
            "continue when v_is_failing;",
            "perform r.id from devart.workflow_runs r where r.id = p_run.id for no key update;",
        )],
        told: "lock timeout",
    },
    Lost {
        race: |db| workflows::races::lost_beside_a_locked_run(db).boxed_local(),
        changes: &[(
            "devart_private.lock_free_runs",
            "for no key update skip locked",
            "for no key update",
        )],
        told: "lock timeout",
    },
    Lost {
        race: |db| workflows::races::cancelled_while_going_on(db).boxed_local(),
        changes: &[(
            "devart_private.finish_ended_work",
            "if v_again is null then",
            "if true then",
        )],
        told: "could be had after the end",
    },
    Lost {
        race: |db| workflows::races::next_in_turn_is_changed(db).boxed_local(),
        changes: &[(
            "devart_private.release_next",
            "v_task_id uuid := devart_private.next_in_turn(p_node, true);",
            "v_task_id uuid := coalesce(devart_private.next_in_turn(p_node, true), v_first);",
        )],
        told: "deadlock detected",
    },
    Lost {
        race: |db| workflows::races::retried_while_deleted(db).boxed_local(),
        changes: &[(
            "devart.retry_run",
            "nodes_to_retry(retry_run.run_id) n), true)",
            "nodes_to_retry(retry_run.run_id) n where false), true)",
        )],
        told: "deadlock detected",
    },
    Lost {
        race: |db| workflows::races::cancelled_while_a_task_ends(db).boxed_local(),
        changes: &[(
            "devart_private.cancel_locked",
            "for no key update skip locked",
            "for no key update",
        )],
        told: "deadlock detected",
    },
    Lost {
        race: |db| workflows::races::many_cancelled_while_one_ends(db).boxed_local(),
        changes: &[(
            "devart.change_tasks",
            "change_tasks.task_ids, change_tasks.action = 'delete'",
            "'{}', false",
        )],
        told: "deadlock detected",
    },
    Lost {
        race: |db| workflows::races::expired_beside_a_batch(db).boxed_local(),
        changes: &[
            (
                "devart_private.expire_these_approvals",
                "a.id = any (p_ids)));",
                "false));",
            ),
            (
                "devart_private.lock_runs_to_complete",
                "perform n.position from",
                "perform n.position, pg_sleep(n.position % 2 * 0.3) from",
            ),
        ],
        told: "deadlock detected",
    },
    Lost {
        race: |db| workflows::races::failed_while_compensating(db).boxed_local(),
        changes: &[(
            "devart_private.advance_run",
            "v_compensates := v_compensates or v_template.compensates;",
            "if v_template.compensates then
                 perform from devart.workflow_runs r where r.id = p_run.id for no key update;
             end if;",
        )],
        told: "deadlock detected",
    },
    Lost {
        race: |db| workflows::races::forked_while_deleted(db).boxed_local(),
        changes: &[(
            "devart.change_tasks",
            "keep_runs_ended(change_tasks.task_ids)",
            "keep_runs_ended('{}')",
        )],
        told: "deadlock detected",
    },
    Lost {
        race: |db| workflows::races::many_work_beside_people(db).boxed_local(),
        changes: &[(
            "devart_private.cancel_portion",
            "limit 1000 for no key update skip locked",
            "limit 1000 for no key update",
        )],
        told: "deadlock detected",
    },
    Lost {
        race: |db| workflows::versions::changed_beside_the_first_run(db).boxed_local(),
        changes: &[(
            "devart_private.touch_workflow",
            "where w.id = p_workflow_id",
            "where false",
        )],
        told: "ended so after select devart.trigger_workflow('{id}'): ok",
    },
    Lost {
        race: |db| workflows::versions::changed_while_started(db).boxed_local(),
        changes: &[
            (
                "devart_private.keep_version_after_run",
                "order by w.id for update",
                "order by w.id",
            ),
            (
                "devart_private.touch_workflow",
                "where w.id = p_workflow_id",
                "where false",
            ),
        ],
        told: "beside the start update devart.task_templates",
    },
    Lost {
        race: |db| workflows::below::cancelled_beside_a_locked_dependent(db).boxed_local(),
        changes: &[(
            "devart_private.cancel_locked",
            "for no key update skip locked",
            "for no key update",
        )],
        told: "lock timeout",
    },
    Lost {
        race: |db| workflows::turns::left_while_another_ends(db).boxed_local(),
        changes: &[(
            "devart_private.pass_turn_on",
            "for no key update of n skip locked",
            "for no key update of n",
        )],
        told: "lock timeout",
    },
    Lost {
        race: |db| workflows::people::deleted_while_read(db).boxed_local(),
        changes: &[(
            "devart_private.hold_results",
            "union select n.tasks_of from devart.run_nodes n where n.run_id = p_run_id",
            "",
        )],
        told: "read committed: ok",
    },
    Lost {
        race: |db| workflows::people::deleted_while_read(db).boxed_local(),
        changes: &[(
            "devart_private.hold_results",
            "update devart.workflow_runs r set began_at = r.began_at where r.id = any (v_run_ids);",
            "",
        )],
        told: "repeatable read: ok",
    },
    Lost {
        race: |db| workflows::people::maintained_while_retried(db).boxed_local(),
        changes: &[(
            "devart_private.tidy_ended_work",
            "for update skip locked",
            "for update",
        )],
        told: "it waited for somebody",
    },
    Lost {
        race: |db| workflows::schedules::two_maintainers(db).boxed_local(),
        changes: &[
            (
                "devart_private.start_due_schedules",
                "for no key update skip locked",
                "",
            ),
            (
                "devart_private.is_free_to_start",
                "for no key update skip locked",
                "",
            ),
            (
                "devart_private.start_schedules",
                "on conflict do nothing",
                "on conflict (schedule_id, planned_at)
                     do update set planned_at = excluded.planned_at",
            ),
        ],
        told: "runs of",
    },
    Lost {
        race: |db| workflows::schedules::started_while_locked(db).boxed_local(),
        changes: &[(
            "devart_private.is_free_to_start",
            "for no key update skip locked",
            "for no key update",
        )],
        told: "it waited for",
    },
    Lost {
        race: |db| steps::events::event_beside_wait(db).boxed_local(),
        changes: &[(
            "devart.await_event",
            "insert into devart.events as e (name, key) values (await_event.name, await_event.key)
    on conflict on constraint events_pkey do update set touched_at = excluded.touched_at
    returning e.* into v_event;",
            "select e.* into v_event from devart.events e
             where e.name = await_event.name and e.key = await_event.key;",
        )],
        told: "missed each other",
    },
    Lost {
        race: |db| steps::waits::last_children(db).boxed_local(),
        changes: &[(
            "devart_private.look_after_parents",
            "w.look_at <= clock_timestamp()",
            "false",
        )],
        told: "the parent was left behind",
    },
    Lost {
        race: |db| approval_walk::two_votes(db, "repeatable read").boxed_local(),
        changes: &[(
            "devart.decide_approval",
            "where a.id = v_approval.id",
            "where false",
        )],
        told: "the task is AWAITING_APPROVAL",
    },
    Lost {
        race: |db| exact_actions::races::votes(db).boxed_local(),
        changes: &[
            (
                "devart_private.open_approval",
                "devart_private.lock_with_dependents",
                "concat",
            ),
            (
                "devart_private.open_approval",
                "for update;",
                "; perform pg_sleep(0.2);",
            ),
        ],
        told: "the votes were answered by",
    },
    Lost {
        race: |db| exact_actions::doors::votes(db).boxed_local(),
        changes: &[
            (
                "devart_private.open_approval",
                "devart_private.lock_with_dependents",
                "concat",
            ),
            (
                "devart_private.open_approval",
                "for update;",
                "; perform pg_sleep(0.2);",
            ),
        ],
        told: "the votes were answered by",
    },
    Lost {
        race: |db| exact_actions::races::uses(db).boxed_local(),
        changes: &[
            ("devart.consume_approval", "for no key update", ""),
            (
                "devart.consume_approval",
                "for update;",
                "; perform pg_sleep(0.2);",
            ),
        ],
        told: "uses counted",
    },
    Lost {
        race: |db| exact_actions::races::uses_of_a_grant(db).boxed_local(),
        changes: &[
            (
                "devart_private.use_grant",
                "where g.id = v_grant_id and g.uses < g.max_uses",
                "where g.id = v_grant_id",
            ),
            (
                "devart_private.use_grant",
                "update devart.approval_grants g",
                "perform pg_sleep(0.2); update devart.approval_grants g",
            ),
        ],
        // The table refuses then what the function let pass.
        told: "violates check constraint",
    },
];

/// Some races are lost by chance only: so often they are run.
const ATTEMPTS: usize = 5;

impl Lost {
    async fn lose(&self) -> Result<()> {
        let (function, ..) = self.changes[0];
        for _ in 0..ATTEMPTS {
            if let Err(error) = self.run().await? {
                let told = format!("{error:#}");
                ensure!(
                    told.contains(self.told),
                    "with another {function} the race ended so: {told}"
                );
                return Ok(());
            }
        }
        bail!("with another {function} the race is won")
    }

    /// How the race ends.
    async fn run(&self) -> Result<Result<()>> {
        let db = Database::create().await?;
        for (function, text, instead) in self.changes {
            replace_in(&db.owner, function, text, instead).await?;
        }
        Ok((self.race)(db).await)
    }
}

#[tokio::test]
async fn each_race_is_lost_without_what_it_proves() -> Result<()> {
    for lost in LOST {
        lost.lose().await?;
    }
    Ok(())
}
