//! The cost of a call whose gateway was killed.

use super::*;
use crate::support::api::Api;
use crate::support::cli;

/// How many entries are marked in the list of calls, the ledger and the task's charges.
async fn marks(user: &Http, task_id: Uuid) -> Result<Vec<usize>> {
    let mut counts = Vec::new();
    for (path, list) in [
        ("/api/model-calls".to_owned(), "items"),
        ("/api/charges".to_owned(), "items"),
        (format!("/api/tasks/{task_id}/events"), "charges"),
    ] {
        let page = user.get(&path).await?.expect(200);
        let entries = page[list].as_array().context("a list")?;
        counts.push(entries.iter().filter(|it| it["presumed"] == true).count());
    }
    Ok(counts)
}

#[tokio::test]
async fn a_lost_call_is_marked_as_presumed_until_an_admin_corrects_it() -> Result<()> {
    let mut world = World::start().await?;
    let api = Api::start(&world.db).await?;
    let admin = api.client(world.db.person("admin").await?);
    let (claim, client) = world.task().await?;
    let task_id = claim.task_id;
    chat(&client, "Hi").await?.expect(200);
    let served = world.last_call().await;
    let before = world.spent().await?;
    let _stream = open_stream(&client, CHAT, "mock:tokens=5000 mock:delay=50").await?;
    world.gateway.kill();
    world
        .sql(
            "select devart_private.presume_holds(array(
                select id from devart.holds where status = 'HELD' for update))",
        )
        .await?;

    let lost = world.last_call().await;
    let id = lost["id"].as_str().context("an id")?;
    let costs = admin
        .get(&format!("/api/tasks/{task_id}/costs"))
        .await?
        .expect(200);
    assert_eq!(costs["presumed_usd"].as_f64(), lost["cost_usd"].as_f64());
    assert_eq!(marks(&admin, task_id).await?, [1, 1, 1]);
    let commands = [
        format!("costs {task_id}"),
        format!("call show {id}"),
        "call list".to_owned(),
    ];
    for command in &commands {
        let printed = devart(&admin, command).await?;
        assert!(printed.contains("presumed"), "{printed}");
    }
    let direct = cli::in_clone(&world.db, &["costs", &task_id.to_string()])?.ok();
    assert!(direct.stdout.contains("presumed"), "{direct:?}");

    // The second correction fixes a typo in the first.
    for usd in ["5", "0.05"] {
        devart(&admin, &format!("call correct {id} {usd} --reason invoice")).await?;
    }
    assert_eq!(world.last_call().await["cost_usd"].as_f64(), Some(0.05));
    assert_eq!(world.spent().await?, before + Decimal::new(5, 2));
    assert_eq!(marks(&admin, task_id).await?, [0, 0, 0]);
    for command in &commands {
        let printed = devart(&admin, command).await?;
        assert!(!printed.contains("presumed"), "{printed}");
    }
    let id = served["id"].as_str().context("an id")?;
    let refused = devart(&admin, &format!("call correct {id} 0 --reason free")).await;
    assert!(refused.is_err_and(|it| it.to_string().contains("is not lost")));
    Ok(())
}
