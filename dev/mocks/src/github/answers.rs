//! What GitHub's answers have around that which the stand-in knows: `answers.json`, by kind. There
//! `@user` stands for an answer of that kind, and `$repository` for a name.

use std::sync::LazyLock;

use serde_json::{Value, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

static KINDS: LazyLock<Value> = LazyLock::new(|| {
    serde_json::from_str(include_str!("answers.json")).expect("answers.json is JSON")
});

/// When everything happened.
pub const AT: &str = "2026-12-24T03:00:00Z";

/// An answer of this kind, and in it what is known. `about`: `owner/name#number`, `owner/name`, or
/// nothing.
pub fn answer(kind: &str, about: &str, known: Value) -> Value {
    let (repository, number) = about.split_once('#').unwrap_or((about, ""));
    let (owner, name) = repository.split_once('/').unwrap_or_default();
    let id = known["id"].to_string();
    let names = [
        ("$repository", repository),
        ("$number", number),
        ("$owner", owner),
        ("$name", name),
        ("$id", id.as_str()),
    ];
    let mut answer = filled(&KINDS[kind], &names);
    lay_over(&mut answer, known);
    answer
}

pub fn now() -> String {
    timestamp(OffsetDateTime::now_utc())
}

/// In whole seconds, as on GitHub.
pub fn timestamp(time: OffsetDateTime) -> String {
    time.truncate_to_second()
        .format(&Rfc3339)
        .unwrap_or_default()
}

pub fn user(login: &str) -> Value {
    let kind = if login.ends_with("[bot]") {
        "Bot"
    } else {
        "User"
    };
    answer("user", "", json!({"login": login, "type": kind}))
}

fn filled(part: &Value, names: &[(&str, &str)]) -> Value {
    match part {
        Value::String(text) => match text.strip_prefix('@') {
            Some(kind) => filled(&KINDS[kind], names),
            None => {
                let fill = |text: String, (name, value): &(&str, &str)| text.replace(name, value);
                Value::String(names.iter().fold(text.clone(), fill))
            }
        },
        Value::Array(items) => items.iter().map(|it| filled(it, names)).collect(),
        Value::Object(members) => {
            let members = members.iter();
            let members = members.map(|(name, it)| (name.clone(), filled(it, names)));
            members.collect()
        }
        other => other.clone(),
    }
}

fn lay_over(answer: &mut Value, known: Value) {
    match (answer, known) {
        (Value::Object(answer), Value::Object(known)) => {
            for (name, value) in known {
                lay_over(answer.entry(name).or_insert(Value::Null), value);
            }
        }
        (answer, known) => *answer = known,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn response_merges_known_fields_into_githubs_example() {
        let known = json!({"id": 5, "user": {"login": "somebody"}});
        let comment = answer("comment", "octo/hello#7", known);
        assert_eq!(comment["user"]["login"], "somebody");
        assert_eq!(comment["user"]["type"], "Bot");
        let url = comment["html_url"].as_str().expect("an address");
        assert!(url.ends_with("/octo/hello/pull/7#issuecomment-5"), "{url}");
    }
}
