//! Nothing that an agent hands in or a supervisor writes costs everybody else their database.

use anyhow::Result;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{World, template};
use crate::support::refusal;
use crate::support::wait::{TIMEOUT, ends_within};

/// Completes the task `plan`, which evaluates the templates after it.
async fn finish_plan(world: &World, result: Value) -> Result<()> {
    ends_within(TIMEOUT, "the task ends", world.finish("plan", result)).await
}

#[tokio::test]
async fn a_result_that_would_fill_the_memory_fails_its_run_only() -> Result<()> {
    let world = World::create().await?;
    let each = json!({
        "depends_on": ["plan"], "for_each": "tasks.plan.result.l", "max_items": 10_000,
        "payload_template": {"text": "{{ tasks.plan.result.text }}"},
    });
    let run_id = world
        .run(json!([template("plan", json!({})), template("each", each)]))
        .await?;
    let result = json!({"l": vec![0; 10_000], "text": "x".repeat(190_000)});
    finish_plan(&world, result).await?;
    // Rendering all 1.9 GB first would exhaust the work budget, which fails with another reason.
    let reason = "each failed: for_each produces more than 16 MiB of tasks";
    assert_eq!(
        world.status(run_id).await?,
        ("FAILED".to_owned(), Some(reason.to_owned()))
    );
    Ok(())
}

/// A run whose template `last` has these members, after a result of 40,000 lists.
async fn run_after_long_result(world: &World, more: Value) -> Result<Uuid> {
    let mut last = template("last", more);
    last["depends_on"] = json!(["plan"]);
    let run_id = world
        .run(json!([template("plan", json!({})), last]))
        .await?;
    finish_plan(world, json!(vec![[1]; 40_000])).await?;
    Ok(run_id)
}

#[tokio::test]
async fn an_expensive_expression_fails_its_run_with_the_reason() -> Result<()> {
    let world = World::create().await?;
    for (member, expression, problem) in [
        (
            "for_each",
            "[] + ['x' * 1000000] * 10000",
            "fails: a text and a number cannot be used in arithmetic",
        ),
        (
            "for_each",
            "[] + [1] * 10000000",
            "fails: a list and a number cannot be used in arithmetic",
        ),
        (
            "condition",
            "(([[1]*1000000]*1000000)|sum(start=[])|length) > 1",
            "fails: a list and a number cannot be used in arithmetic",
        ),
        (
            "condition",
            "tasks.plan.result | map('join', tasks.plan.result | join) | length == 1",
            "is too expensive to evaluate",
        ),
    ] {
        let run_id = run_after_long_result(&world, json!({member: expression})).await?;
        let reason = format!("last failed: {member} {problem}");
        let failed = ("FAILED".to_owned(), Some(reason));
        assert_eq!(world.status(run_id).await?, failed, "{expression}");
    }
    Ok(())
}

/// Copying the sum for each list would exceed the work budget hundreds of times.
#[tokio::test]
async fn a_sum_of_many_lists_stays_within_the_work_budget() -> Result<()> {
    let world = World::create().await?;
    let condition = "tasks.plan.result | sum(start=[]) | length == 40000";
    let run_id = run_after_long_result(&world, json!({"condition": condition})).await?;
    assert_eq!(world.finish_all().await?, ["last"]);
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

#[tokio::test]
async fn skipped_template_reads_as_null() -> Result<()> {
    let world = World::create().await?;
    let skipped = json!({"condition": "false", "when_unmet": "skip"});
    let after = |more: Value| {
        let mut more = more;
        more["depends_on"] = json!(["review"]);
        more
    };
    let run_id = world
        .run(json!([
            template("review", skipped.clone()),
            template(
                "fix",
                after(json!({"condition": "tasks.review.result.score > 3"}))
            ),
            template(
                "ask",
                after(json!({"condition": "tasks.review.result.approved == true"}))
            ),
            template(
                "each",
                after(json!({"for_each": "tasks.review.result.files | default([])"}))
            ),
            template(
                "tell",
                after(json!({"condition": "tasks.review.result.score == none"}))
            ),
        ]))
        .await?;
    assert_eq!(world.finish_all().await?, ["tell"]);
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");

    let run_id = world
        .run(json!([
            template("review", skipped.clone()),
            template(
                "each",
                after(json!({"for_each": "tasks.review.result.files"}))
            ),
        ]))
        .await?;
    let reason = "each failed: for_each must evaluate to a list, not null";
    let failed = ("FAILED".to_owned(), Some(reason.to_owned()));
    assert_eq!(world.status(run_id).await?, failed);
    Ok(())
}

/// A schema that leads through so many references, each 20 parts deep, for each level of a value.
fn winding(references: usize) -> Value {
    let part = |n: usize| {
        let next = json!({"$ref": format!("#/$defs/{}", n + 1)});
        let wound = (0..20).fold(next, |inner, _| json!({"allOf": [inner]}));
        (n.to_string(), wound)
    };
    let mut parts: serde_json::Map<_, _> = (0..references).map(part).collect();
    let last = json!({"additionalProperties": {"$ref": "#/$defs/0"}});
    parts.insert(references.to_string(), last);
    json!({"$defs": parts, "$ref": "#/$defs/0"})
}

#[tokio::test]
async fn no_schema_overflows_the_stack() -> Result<()> {
    let world = World::create().await?;
    let apply = async |references| {
        let (schema, templates) = (winding(references), [template("a", json!({}))]);
        let workflow = json!({"name": "w", "variables_schema": schema, "templates": templates});
        world.apply(workflow).await
    };
    let deepest = (0..60).fold(json!({}), |inner, _| json!({"a": inner}));
    world.trigger(apply(3).await?, deepest).await?;
    let refused = refusal(apply(4).await);
    assert!(refused.contains("too deep"), "{refused}");
    Ok(())
}

#[tokio::test]
async fn errors_name_the_variable_and_optional_variables_may_be_omitted() -> Result<()> {
    let world = World::create().await?;
    let apply = async |schema: Value| {
        let title = json!({"title_template": "Look at {{ variables.note }}"});
        let templates = json!([template("a", title)]);
        let definition = json!({"name": "w", "variables_schema": schema, "templates": templates});
        world.apply(definition).await
    };
    let wrong = json!({"properties": {"note": {"type": "string", "default": 1}}});
    let told = refusal(apply(wrong).await);
    assert!(
        told.contains("variables_schema has an invalid default: note: "),
        "{told}"
    );
    let workflow_id = apply(json!({"properties": {"note": {"type": "string"}}})).await?;
    let told = refusal(world.trigger(workflow_id, json!({"not": "x"})).await);
    assert!(told.contains("\"not\""), "{told}");
    world.trigger(workflow_id, json!({})).await?;
    assert_eq!(world.finish_all().await?, ["Look at null"]);
    let plain = world.apply(json!({"name": "v", "templates": [template("a", json!({}))]}));
    let told = refusal(world.trigger(plain.await?, json!({"n": 1})).await);
    assert!(told.contains("\"n\""), "{told}");
    Ok(())
}
