//! Completes the facts of tests, which omit the flags that are false.

use serde_json::{Value, json};

/// Adds the missing members of [`super::Facts`].
pub fn complete_facts(facts: &mut Value) {
    let answer = flags("is_approved is_consumed chose_earlier_run is_overtaken");
    let mut run = flags(
        "is_once is_of_server is_of_earlier_attempt was_approved is_stale_read is_stale_error",
    );
    (run["id"], run["outcome"]) = (json!(""), json!("unknown"));
    let mut denial = flags("is_of_other_response is_retried has_later_effect");
    denial["id"] = json!("");
    let mut policies = flags("cannot_wait is_premature");
    policies["answer"] = json!({});
    let call =
        "has_task is_once needs_approval needs_confirmation runs_each_attempt is_under_policy";
    let task = "has_record may_have_used_tool is_untrusted is_restored";
    for (pointer, defaults) in [
        ("/call", &flags(call)),
        ("/record", &flags("is_step_done is_step_untried")),
        ("/record/denial", &denial),
        ("/record/run", &run),
        ("/task", &flags(task)),
        ("/approval", &answer),
        ("/grant", &answer),
        ("/confirmation", &answer),
        ("/second_run", &flags("is_allowed")),
        ("/policies", &policies),
        ("/policies/answer", &answer),
    ] {
        fill(facts.pointer_mut(pointer), defaults);
    }
    if let Some(runs) = facts.get_mut("suspects") {
        complete_runs(runs);
    }
}

/// Adds the missing members of a list of [`crate::replay::guard::Run`].
pub fn complete_runs(runs: &mut Value) {
    let mut decision = flags(
        "is_approved is_consumed is_about_call is_about_variant is_about_run has_other_context \
         has_other_message was_replayed",
    );
    (decision["approval_id"], decision["shown"]) = (json!(""), json!({}));
    let mut shown = flags("has_reason has_other_context has_other_message");
    shown["similarity"] = json!(0);
    for run in runs.as_array_mut().into_iter().flatten() {
        fill(
            Some(run),
            &json!({"id": "", "similarity": 0, "is_in_flight": false}),
        );
        let decisions = run.get_mut("decisions").and_then(Value::as_array_mut);
        for it in decisions.into_iter().flatten() {
            fill(Some(it), &decision);
            fill(it.get_mut("shown"), &shown);
        }
    }
}

fn flags(names: &str) -> Value {
    names.split(' ').map(|it| (it, false)).collect()
}

fn fill(value: Option<&mut Value>, defaults: &Value) {
    if let Some(Value::Object(members)) = value {
        for (name, default) in defaults.as_object().into_iter().flatten() {
            members.entry(name).or_insert_with(|| default.clone());
        }
    }
}
