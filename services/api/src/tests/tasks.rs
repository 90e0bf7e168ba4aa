//! Validation of tasks, and the statements that read them.

use devart_api_base::model::Validate;
use devart_api_tasks::tasks::data::{
    ALL, CANCEL, CREATE, FORK, GET, REPLAY, RETRY, TRUST, UNFLAG, UPDATE,
};
use devart_api_tasks::tasks::model::{NewTask, TaskChanges};
use serde_json::{Value, json};

fn new_task(body: Value) -> Result<NewTask, String> {
    let task: NewTask = serde_json::from_value(body).map_err(|error| error.to_string())?;
    task.validate()
        .map_err(|error| error.document()["field"].to_string())?;
    Ok(task)
}

#[test]
fn a_title_is_enough() {
    let task = new_task(json!({"title": "Review"})).expect("valid");
    assert_eq!(task.max_retries, 3);
    assert_eq!(task.payload.argument().get(), "{}");
}

#[test]
fn titles_are_counted_in_characters() {
    assert!(new_task(json!({"title": "ä".repeat(500)})).is_ok());
    assert_eq!(
        new_task(json!({"title": "a".repeat(501)})).err().as_deref(),
        Some("\"title\"")
    );
    assert!(new_task(json!({"title": ""})).is_err());
}

#[test]
fn oversized_payloads_and_descriptions_are_named() {
    let payload = json!({"title": "t", "payload": {"x": "y".repeat(256 * 1024)}});
    let refused = new_task(payload).expect_err("too long");
    assert!(refused.contains("256 KiB"), "{refused}");
    let description = json!({"title": "t", "description": "y".repeat((1 << 20) + 1)});
    assert_eq!(
        new_task(description).err().as_deref(),
        Some("\"description\"")
    );
}

#[test]
fn a_malformed_traceparent_is_named() {
    let body = json!({"title": "t", "traceparent": "00-abc"});
    assert_eq!(new_task(body).err().as_deref(), Some("\"traceparent\""));
}

#[test]
fn changes_distinguish_null_from_absent() {
    let changes: TaskChanges =
        serde_json::from_value(json!({"run_at": null, "title": "t"})).expect("valid");
    let sent = serde_json::to_value(&changes).expect("serializable");
    assert_eq!(sent, json!({"run_at": null, "title": "t"}));
}

#[test]
fn the_lease_token_is_never_selected() {
    for statement in [
        CREATE, UPDATE, CANCEL, RETRY, TRUST, REPLAY, FORK, UNFLAG, GET, ALL,
    ] {
        assert!(!statement.contains("lease_token"));
    }
}
