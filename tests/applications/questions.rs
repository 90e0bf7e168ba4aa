//! Questions, their schemas and their expiry.

use anyhow::Result;
use serde_json::json;

use super::reader::Reader;
use super::world::{World, column, refused, text};

#[tokio::test]
async fn a_question_takes_one_valid_answer() -> Result<()> {
    let world = World::start().await?;
    let task = world.running().await?;
    let browser = task.browser(&world.app).await?;
    let mut reader = Reader::open(&browser, &task, "").await?;
    let ask = |schema| json!({"step": "q", "text": "Which order?", "schema": schema});
    for (schema, cause) in [
        (json!({"type": "int"}), "unknown type"),
        (json!({"minimum": "1"}), "not a valid JSON Schema"),
        (json!({"$ref": "#/$defs/missing"}), "local references"),
        (json!([]), "must be an object"),
    ] {
        refused(task.post("/questions", ask(schema)).await?, 422, cause);
    }
    let ask = ask(json!({"type": "object", "properties": {"order": {"type": "integer"}}}));
    assert_eq!(task.ok("/questions", ask.clone()).await?["waiting"], true);
    let committed = "select count(committed_at) from devart_private.replay_attempts";
    assert_eq!(world.value(committed).await?, 1);
    let question = reader.event("question").await?;
    assert_eq!(question["schema"], ask["schema"]);
    let inbox = world.app.get("/api/inbox?kind=question").await?.expect(200);
    assert_eq!(column(&inbox, "question"), json!([question]));
    let waiting = world.app.get(&task.path("")).await?.expect(200);
    assert_eq!(waiting["waits_for"], "question");

    let answer = |order| task.answer(&browser, &question["id"], json!({"order": order}));
    refused(
        answer(json!("seven")).await?,
        422,
        "at order must be a whole number",
    );
    let (one, other) = tokio::try_join!(answer(json!(7)), answer(json!(8)))?;
    let (winner, loser) = if one.status == 204 {
        (7, other)
    } else {
        (8, one)
    };
    refused(loser, 409, "already been answered");
    let outcome = &world.claim().await?.ok("/questions", ask).await?["outcome"];
    assert_eq!(outcome["answer"], json!({"order": winner}));
    assert_eq!(outcome["by"], "customer");
    Ok(())
}

#[tokio::test]
async fn an_answer_is_checked_for_dates_and_not_for_patterns_that_look_ahead() -> Result<()> {
    let world = World::start().await?;
    let task = world.running().await?;
    let browser = task.browser(&world.app).await?;
    let mut reader = Reader::open(&browser, &task, "").await?;
    let ask = |schema| json!({"step": "q", "text": "When?", "schema": schema});
    let invalid = ask(json!({"pattern": "(?=a"}));
    refused(task.post("/questions", invalid).await?, 422, "not a valid");
    let schema = json!({
        "type": "object",
        "$defs": {"day": {"type": "string", "format": "date"}},
        "properties": {
            "day": {"$ref": "#/$defs/day"},
            "at": {"anyOf": [{"type": "string", "format": "date-time"}, {"type": "null"}]},
            "times": {"type": "array", "items": {"type": "string", "format": "time"}},
            // Pydantic's Decimal.
            "amount": {"type": "string", "pattern": r"^(?!^[-+.]*$)[+-]?0*\d*\.?\d*$"},
            "site": {"type": "string", "format": "uri"},
            "enum": {"pattern": "^[a-z]+$", "not": {"pattern": "^(?=admin)"}},
            "pattern": {"const": {"pattern": "(?=a)"}},
        },
    });
    task.ok("/questions", ask(schema.clone())).await?;
    let question = reader.event("question").await?;
    assert_eq!(question["schema"], schema);
    let answer = |value| task.answer(&browser, &question["id"], value);
    for (value, cause) in [
        (json!({"day": "Friday"}), "at day is not a valid date"),
        (json!({"day": "2027-02-29"}), "at day is not a valid date"),
        (json!({"day": "2027-04-31"}), "at day is not a valid date"),
        (json!({"at": "2027-03-31"}), "at at is not a valid date"),
        (json!({"times": ["25:00"]}), "at times.0 is not a valid"),
        (json!({"amount": 3}), "at amount must be a string"),
        (json!({"enum": "A1"}), "at enum must match the pattern"),
    ] {
        refused(answer(value).await?, 422, cause);
    }
    let valid = json!({
        "day": "2028-02-29", "at": "2027-12-31T14:30", "times": ["09:00", "23:59:59.5+01:00"],
        "amount": "1.50", "site": "https://shop.example", "enum": "abc", "pattern": {"pattern": "(?=a)"},
    });
    answer(valid).await?.expect(204);
    Ok(())
}

#[tokio::test]
async fn an_answer_is_checked_for_the_common_formats() -> Result<()> {
    let world = World::start().await?;
    let task = world.running().await?;
    let uuid = "0198c0de-0000-7000-8000-00000000000A";
    let formats = [
        ("email", "zoë+a@mail.example", "nobody a@b a..b@c.de @c.de"),
        ("uri", "https://a.example/b c?d", "shop.example http:// /a"),
        (
            "uuid",
            uuid,
            "0198c0de 0198c0de-0000-7000-8000-00000000000g",
        ),
        ("ipv4", "192.0.2.255", "192.0.2 192.0.2.256 192.0.2.01"),
        ("ipv6", "2001:db8::192.0.2.1", "1:2:3 1::2::3 12345::"),
        ("hostname", "a-b.example", "-a.example a..b a_b"),
        ("duration", "P1DT1.5S", "P PT 1D P1H"),
    ];
    let zods = r"^(?!\.)(?!.*\.\.)([A-Za-z0-9_'+\-\.]*)[A-Za-z0-9_+-]@([A-Za-z0-9][A-Za-z0-9\-]*\.)+[A-Za-z]{2,}$";
    let mut properties = json!({
        "zod": {"type": "string", "format": "email", "pattern": zods},
        "either": {"anyOf": [{"format": "ipv4"}, {"format": "ipv6"}]},
        "format": {"format": "phone"},
    });
    let mut valid = json!({"zod": "o'neil@mail.example", "either": "::1", "format": "any"});
    properties["fraction"] = json!({"format": "duration"});
    valid["fraction"] = json!("P0.5DT1.5H");
    let mut invalid = vec![
        ("zod", "nobody", "is not a valid email address"),
        ("zod", "zoë@mail.example", "is not a valid email address"),
        ("either", "localhost", "has none of the formats"),
    ];
    for (format, good, bad) in formats {
        (properties[format], valid[format]) = (json!({"format": format}), json!(good));
        invalid.extend(bad.split(' ').map(|it| (format, it, "is not a valid")));
    }
    let ask = json!({"step": "q", "text": "Where?", "schema": {"properties": properties}});
    task.ok("/questions", ask).await?;
    let id = &task.question(&world.app).await?["id"];
    for (name, value, problem) in invalid {
        let response = task.answer(&world.app, id, json!({name: value})).await?;
        refused(response, 422, &format!("at {name} {problem}"));
    }
    task.answer(&world.app, id, valid).await?.expect(204);
    Ok(())
}

#[tokio::test]
async fn a_question_inside_a_tool_expires() -> Result<()> {
    let world = World::start().await?;
    let task = world.running().await?;
    let tool = json!({"tool": "t", "arguments": "{}", "occurrence": 1});
    let call = text(&task.ok("/tool-calls", tool).await?["call_id"]);
    let ask = json!({"step": "q", "text": "Why?", "expires_in_seconds": 0});
    refused(task.post("/questions", ask.clone()).await?, 409, "running");
    task.post(&format!("/tool-calls/{call}/yield"), json!({}))
        .await?
        .expect(204);
    task.ok("/questions", ask.clone()).await?;
    let id = &task.question(&world.app).await?["id"];
    for _ in 0..2 {
        refused(
            task.answer(&world.app, id, json!("late")).await?,
            409,
            "has expired",
        );
        world.db.maintain().await?;
    }
    let wait = world.claim().await?.ok("/questions", ask).await?;
    assert_eq!(wait["outcome"]["reason"], "expired");
    Ok(())
}
