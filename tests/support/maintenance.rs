//! Periodic work as the API does it: again while any of it is left.

use serde_json::map::{Entry, Map};
use serde_json::{Value, json};
use sqlx::PgConnection;

use super::wait::eventually;

/// The same in one statement, for who does not ask what was done. Nothing while others are at it.
pub const MAINTAIN: &str = "
    do $$ begin while devart_private.maintain() ? 'left' loop commit; end loop; end $$";

/// What a call answers beside how much its steps did.
const OF_THE_CALL: [&str; 3] = ["left", "put_off", "seconds_since_success"];

/// Does what time causes, all of it; answers how much of each. Waits for others who are at it.
pub async fn maintain(session: &mut PgConnection) -> sqlx::Result<Value> {
    let mut done = Map::new();
    let mut rounds = None;
    loop {
        let call = next_steps(session).await?;
        // Such a call runs no step. It happens in any test whose template is from last month.
        if call.contains_key("months_changed") {
            continue;
        }
        // Somebody may have begun this round before: the one after it is whole.
        let rounds = rounds.get_or_insert(match call.contains_key("titles_indexed") {
            true => 1,
            false => 2,
        });
        if !call.contains_key("left") {
            *rounds -= 1;
        }
        done.retain(|name, _| !OF_THE_CALL.contains(&name.as_str()));
        for (name, value) in call {
            match done.entry(name) {
                Entry::Vacant(place) => {
                    place.insert(value);
                }
                Entry::Occupied(mut known) => add(known.get_mut(), value),
            }
        }
        if *rounds == 0 {
            return Ok(done.into());
        }
    }
}

/// Calls `maintain()` once, as soon as no other session is running it.
pub async fn next_steps(session: &mut PgConnection) -> sqlx::Result<Map<String, Value>> {
    eventually("nobody else is at it", async || {
        let maintain = sqlx::query_scalar("select devart_private.maintain()");
        match maintain.fetch_one(&mut *session).await {
            Ok(Value::Object(call)) if call.contains_key("busy") => None,
            Ok(Value::Object(call)) => Some(Ok(call)),
            Ok(other) => panic!("maintain() answers {other}"),
            Err(error) => Some(Err(error)),
        }
    })
    .await
}

fn add(known: &mut Value, more: Value) {
    match (known, more) {
        (Value::Object(known), Value::Object(more)) => known.extend(more),
        (known, more) => {
            *known = json!(known.as_i64().unwrap_or_default() + more.as_i64().unwrap_or_default());
        }
    }
}
