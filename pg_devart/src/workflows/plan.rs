//! Renders the tasks of one template in a run.

use devart_core::workflow::{self, Plan, PlannedTask, Planning, Work};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::error::Error;
use crate::json;
use crate::pg::raw_json::RawJsonb;

/// The maximum size in bytes of a template's context: the variables and the results of earlier
/// tasks.
const MAX_CONTEXT_BYTES: usize = 32 * 1024 * 1024;

type Planned = (
    String,
    Option<String>,
    Option<i32>,
    Option<String>,
    Option<String>,
    Option<RawJsonb>,
);

#[pg_schema]
mod devart_private {
    use super::*;

    /// Plans a row of devart.task_templates with the variables and results in `context`.
    ///
    /// Returns one row with the outcome `unmet` or `failed` and a reason, or one `task` row for
    /// each task to create. An empty fan-out returns no rows. The work is bounded (`Work`) and can
    /// be cancelled.
    ///
    /// Errors: 22023 `template` or `context` cannot be read.
    #[expect(clippy::type_complexity, reason = "one name for each column")]
    #[pg_extern(immutable, parallel_safe)]
    fn plan_tasks(
        template: RawJsonb,
        context: RawJsonb,
    ) -> Result<
        TableIterator<
            'static,
            (
                name!(outcome, String),
                name!(reason, Option<String>),
                name!(item_index, Option<i32>),
                name!(title, Option<String>),
                name!(description, Option<String>),
                name!(payload, Option<RawJsonb>),
            ),
        >,
        ErrorReport,
    > {
        let template = json::read("template", &template, MAX_CONTEXT_BYTES)?;
        let template: Planning = serde_json::from_value(template)
            .map_err(|error| Error::invalid("template", format!("cannot be read: {error}")))?;
        let context = json::read("context", &context, MAX_CONTEXT_BYTES)?;
        let look = || {
            check_for_interrupts();
        };
        let plan = workflow::plan(&template, &context, &Work::of_a_call(&look));
        Ok(TableIterator::new(rows(plan)))
    }
}

/// Converts the tasks to rows lazily, because a second copy of all of them would double the memory
/// use.
fn rows(plan: Plan) -> Box<dyn Iterator<Item = Planned>> {
    let without_task = |outcome: &str, reason| {
        let row = (outcome.to_owned(), Some(reason), None, None, None, None);
        Box::new(std::iter::once(row))
    };
    match plan {
        Plan::Unmet(reason) => without_task("unmet", reason),
        Plan::Failed(reason) => without_task("failed", reason),
        Plan::Tasks(tasks) => Box::new(tasks.into_iter().map(row)),
    }
}

fn row(task: PlannedTask) -> Planned {
    check_for_interrupts();
    (
        "task".to_owned(),
        None,
        task.index,
        Some(task.title),
        task.description,
        Some(RawJsonb::of_text(&task.payload)),
    )
}
