//! Each kind of subject, with its copies.

use super::*;
use crate::support::projects::{Project, email_of};

#[tokio::test]
async fn erased_customer_leaves_no_trace_and_others_and_bills_are_unchanged() -> Result<()> {
    let world = World::start().await?;
    let user = world.db.person("supervisor").await?;
    for name in ["Zorblat", "Quixote"] {
        world.marked_task(user, name, name).await?;
        let deleted = world.marked_task(user, name, &format!("{name}2")).await?;
        world
            .admin
            .delete(&format!("/api/tasks/{deleted}"))
            .await?
            .expect(204);
        world.sql(&format!("select probe.run('{name}')")).await?;
        let headers = [
            ("x-devart-customer", name),
            ("x-devart-tags", &format!("name={name}")),
        ];
        chat(&world.app, &headers, &[name]).await?.expect(200);
    }
    world.settled().await;
    world.sql("select probe.sum_up()").await?;
    let (other, bills) = (
        world.find("Quixote").await?,
        world.value("probe.bills()").await?,
    );
    assert!(
        other.as_object().context("tables")?.len() >= 25,
        "{other:#}"
    );
    let prompts = world.value("probe.prompts('Quixote')").await?;

    // Neither another project's admin nor an unconfirmed command erases anything.
    let stranger = Project::create(&world.db, "other")
        .await?
        .member(&world.db, "admin")
        .await?;
    let stranger = world.api.client(stranger);
    stranger
        .post("/api/erasures", json!({"customer": "Quixote"}))
        .await?
        .expect(202);
    world
        .devart("erase --customer Quixote")
        .await?
        .refused("--yes");

    // The response to a typo names the customer, and would be stored under the key.
    let typo = world
        .admin
        .request(reqwest::Method::POST, "/api/erasures/preview");
    let typo = typo
        .header("idempotency-key", "k")
        .json(&json!({"customer": "zorblat"}));
    let suggested = crate::support::http::send(typo).await?.expect(200);
    assert!(suggested["suggestions"].to_string().contains("Zorblat"));
    let subject = json!({"customer": "Zorblat"});
    let preview = world
        .admin
        .post("/api/erasures/preview", subject.clone())
        .await?
        .expect(200);
    let mut totals = world.value("probe.totals()").await?;
    assert_eq!(totals["customer"], json!(["Quixote 10", "Zorblat 10"]));
    assert_eq!(totals["project"], json!(["20"]));
    world.erase(subject).await?;
    assert_eq!(world.find("Zorblat").await?, Value::Null);
    // Counts whose value is the customer are deleted, as is that of the order "Zorblat". Those of
    // tasks that were deleted earlier have lost their values, and do not refill.
    totals["customer"] = json!(["Quixote 10"]);
    totals["order"] = json!(["Quixote 1", "1", "1"]);
    assert_eq!(world.value("probe.totals()").await?, totals);
    assert_eq!(world.find("Quixote").await?, other);
    assert_eq!(world.value("probe.prompts('Quixote')").await?, prompts);
    assert_eq!(world.value("probe.bills()").await?, bills);
    world.sql("select probe.sum_up()").await?;
    assert_eq!(world.value("probe.bills()").await?, bills);
    let erasure = world.admin.get("/api/erasures").await?.expect(200)["items"][0].take();
    assert!(erasure["counts"] == preview["counts"] || preview["is_complete"] == false);
    let actor =
        "select actor from devart.audit_log where table_name = 'erasures' order by id desc limit 1";
    assert_eq!(world.value(actor).await?, erasure["requested_by"]);

    world.devart("erase --customer Quixote --yes").await?.ok();
    assert_eq!(world.find("Quixote").await?, Value::Null);
    Ok(())
}

#[tokio::test]
async fn erasing_a_task_call_user_or_tag_erases_its_copies() -> Result<()> {
    let world = World::start().await?;
    chat(&world.app, &[("x-devart-tags", "team=support")], &["Hi"])
        .await?
        .expect(200);
    for kind in ["task", "call", "user_email", "tag"] {
        let user = world.db.person("supervisor").await?;
        let marker = format!("Zorblat{kind}");
        let id = world.marked_task(user, "c_1", &marker).await?;
        let subject = match kind {
            "task" => id[28..].to_owned(),
            "call" => {
                world
                    .text(&format!(
                        "select min(id::text) from devart.model_calls where task_id = '{id}'"
                    ))
                    .await?
            }
            "tag" => format!("ticket={marker}"),
            _ => {
                let key = create_key(&world.db, user, "'laptop'").await?;
                world
                    .sql("update devart.gateway_keys set store_prompts = true")
                    .await?;
                chat(&world.gateway.http.with_token(&key), &[], &[&marker])
                    .await?
                    .expect(200);
                world.settled().await;
                email_of(&world.db, user).await?
            }
        };
        let bills = world.value("probe.bills()").await?;
        world.erase(json!({kind: subject})).await?;
        assert_eq!(world.find(&marker).await?, Value::Null, "{kind}");
        assert_eq!(world.value("probe.bills()").await?, bills, "{kind}");

        let retry = world.api.client(user).request(Method::POST, "/api/tasks");
        let retry = send(
            retry
                .header("idempotency-key", marker)
                .json(&json!({"title": "t"})),
        )
        .await?;
        assert!(
            retry.status == 409 && retry.text.contains("erased"),
            "{}",
            retry.text
        );
    }
    for (arguments, cause) in [
        ("--tag ticket", "KEY=VALUE"),
        ("--task refund", "must be an id"),
        ("--call 0123abcd", "No call"),
        ("--user nobody@example.org", "No user"),
    ] {
        world
            .devart(&format!("erase --yes {arguments}"))
            .await?
            .refused(cause);
    }
    Ok(())
}

#[tokio::test]
async fn a_deletion_copies_no_content_and_an_erasure_empties_older_audit_entries() -> Result<()> {
    let world = World::start().await?;
    let id = world
        .marked_task(world.db.person("admin").await?, "c_1", "Zorblat")
        .await?;
    world
        .sql(&format!("select devart.resume('task', '{id}')"))
        .await?;
    let row = world
        .value(&format!(
            "select to_jsonb(t) from devart.tasks t where id = '{id}'"
        ))
        .await?;
    let before = world.find("Zorblat").await?;
    world
        .admin
        .delete(&format!("/api/tasks/{id}"))
        .await?
        .expect(204);
    let left = world.find("Zorblat").await?;
    assert_eq!(left["audit_log"], before["audit_log"]);
    assert!(
        left["approvals"].is_null() && left["approval_votes"].is_null(),
        "{left}"
    );
    // The entry in its oldest stored form.
    world
        .sql(&format!(
            "update devart.audit_log set before = '{row}' where table_name = 'tasks'"
        ))
        .await?;
    world.erase(json!({"task": id})).await?;
    assert_eq!(world.find("Zorblat").await?, Value::Null);
    Ok(())
}
