//! Nobody hears about a row that they could not select.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{World, all_of, brief, token};
use crate::support::Caller;
use crate::support::queue::{claim, complete, create};

#[tokio::test]
async fn users_see_only_rows_their_role_allows() -> Result<()> {
    let world = World::start().await?;
    let [viewer, admin] = [
        world.db.person("viewer").await?,
        world.db.person("admin").await?,
    ];
    let newcomer = world.db.newcomer().await?;
    let tables = ["tasks", "user_roles"];
    let mut pages = Vec::new();
    for (caller, sees) in [(viewer, 1), (admin, 2), (newcomer, 0)] {
        pages.push((world.follows(caller, &tables).await?, sees));
    }
    let mut stranger = world.realtime.page().await?;
    let nobody = token(Caller::Anon);
    let refused = stranger.join("board", &nobody, &all_of(&tables)).await?;
    assert_eq!(refused["status"], "error");
    stranger.follow("board", &nobody, &all_of(&[])).await?;
    pages.push((stranger, 0));
    create(&world.db.owner, json!({"title": "for all"})).await?;
    // Of roles people see their own, admins all.
    world.db.person("viewer").await?;
    for (page, sees) in &mut pages {
        let told = world.told(page).await?;
        assert_eq!(told.len(), *sees, "{told:?}");
    }
    Ok(())
}

#[tokio::test]
async fn only_callers_who_may_read_settings_receive_their_changes() -> Result<()> {
    let world = World::start().await?;
    let mut pages = Vec::new();
    for (caller, changes) in [
        (world.db.person("viewer").await?, 1),
        (world.db.newcomer().await?, 0),
    ] {
        let tables = ["tasks", "system_settings"];
        pages.push((world.follows(caller, &tables).await?, changes));
    }
    let agent = world.db.agent(&[]).await?.caller();
    let refused = world.follows(agent, &["system_settings"]).await.err();
    let refused = refused.context("an agent cannot subscribe")?.to_string();
    assert!(refused.contains("you may not read it"), "{refused}");
    world.db.set("max_rescues", json!(7)).await?;
    for (page, changes) in &mut pages {
        let received = world.told(page).await?;
        assert_eq!(received.len(), *changes, "{received:?}");
    }
    Ok(())
}

#[tokio::test]
async fn an_agent_sees_its_own_tasks_and_each_other_agent_its_own() -> Result<()> {
    let world = World::start().await?;
    let [busy, idle] = [world.db.agent(&[]).await?, world.db.agent(&[]).await?];
    let mut of_busy = world.follows(busy.caller(), &["tasks", "agents"]).await?;
    let mut of_idle = world.follows(idle.caller(), &["tasks"]).await?;
    let id = create(&world.db.owner, json!({"title": "work"})).await?;
    claim(&world.db.owner, busy.id).await?;
    let told = world.told(&mut of_busy).await?;
    let of_tasks: Vec<_> = told
        .iter()
        .filter(|it| it["table"] == "tasks")
        .map(brief)
        .collect();
    assert_eq!(of_tasks, [("UPDATE".to_owned(), json!(id))]);
    let others = told.iter().filter(|it| it["table"] == "agents");
    assert!(
        others
            .into_iter()
            .all(|it| it["record"]["id"] == json!(busy.id))
    );
    assert!(world.told(&mut of_idle).await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn task_token_receives_nothing_after_its_lease_ends() -> Result<()> {
    let world = World::start().await?;
    let agent = world.db.agent(&[]).await?;
    create(&world.db.owner, json!({"title": "work"})).await?;
    let held = claim(&world.db.owner, agent.id).await?;
    let held = held.context("the task")?;
    let on_task = Caller::OnTask {
        agent: agent.id,
        task: held.task_id,
        lease: held.lease_token,
    };
    // The same one throughout, as a page shows it.
    let shown = token(on_task);
    let followed = all_of(&["tasks", "service_registry"]);
    let mut page = world.realtime.page().await?;
    page.follow("board", &shown, &followed).await?;
    world.told(&mut page).await?;
    let service = |name: &str| {
        format!("insert into devart.service_registry (name, budget_usd) values ('{name}', 10)")
    };
    world.sql(&service("before")).await?;
    assert_eq!(world.told(&mut page).await?.len(), 1);
    complete(&world.db.owner, &held).await?;
    world.sql(&service("after")).await?;
    assert_eq!(world.told(&mut page).await?, Vec::<Value>::new());
    let refused = page.join("again", &shown, &followed).await?;
    assert_eq!(refused["status"], "error", "{refused}");
    Ok(())
}

#[tokio::test]
async fn row_that_becomes_invisible_is_sent_as_a_delete_with_its_key() -> Result<()> {
    let world = World::start().await?;
    let agent = world.db.agent(&[]).await?.caller();
    let viewer = world.db.person("viewer").await?;
    let hide = "create policy hidden on devart.service_registry as restrictive for select
        to devart_agent using (status <> 'DISABLED')";
    world.sql(hide).await?;
    let mut of_agent = world.follows(agent, &["service_registry"]).await?;
    let mut of_viewer = world.follows(viewer, &["service_registry"]).await?;
    world
        .sql(
            "insert into devart.service_registry (name, budget_usd) values ('mail', 10);
             update devart.service_registry set status = 'DISABLED' where name = 'mail';
             update devart.service_registry set description = 'hidden' where name = 'mail';
             update devart.service_registry set status = 'ACTIVE' where name = 'mail'",
        )
        .await?;
    let told = world.told(&mut of_agent).await?;
    let happened: Vec<_> = told.iter().map(|it| it["type"].as_str()).collect();
    assert_eq!(happened, [Some("INSERT"), Some("DELETE"), Some("UPDATE")]);
    let key = json!({"id": told[0]["record"]["id"]});
    assert_eq!(told[1]["old_record"], key);
    assert_eq!(told[2]["old_record"], key, "the old row was not to be seen");
    let told = world.told(&mut of_viewer).await?;
    assert_eq!(told.len(), 4);
    assert_eq!(told[2]["old_record"]["status"], "DISABLED");
    Ok(())
}

#[tokio::test]
async fn users_with_the_same_channel_each_get_their_own_view_of_an_update() -> Result<()> {
    let world = World::start().await?;
    let [ada, bob] = [
        world.db.person("viewer").await?,
        world.db.person("viewer").await?,
    ];
    let [of_ada, of_bob] = [ada, bob].map(|it| it.id().expect("a user"));
    let create = format!(
        "create table devart.notes (id int primary key, owner uuid);
         alter table devart.notes enable row level security, replica identity full;
         create policy own on devart.notes using (owner = (select devart.my_user_id()));
         grant select on devart.notes to authenticated;
         insert into devart.notes values (1, '{of_ada}');
         alter publication supabase_realtime add table devart.notes"
    );
    world.sql(&create).await?;
    let mut pages = Vec::new();
    for (user, event) in [(ada, "DELETE"), (bob, "UPDATE")] {
        pages.push((world.follows(user, &["notes"]).await?, event));
    }
    let transfer = format!("update devart.notes set owner = '{of_bob}'");
    world.sql(&transfer).await?;
    for (page, event) in &mut pages {
        let received = world.told(page).await?;
        assert_eq!(received[0]["type"], *event, "{received:?}");
        assert_eq!(received[0]["old_record"], json!({"id": 1}));
    }
    Ok(())
}

#[tokio::test]
async fn a_row_that_makes_a_policy_fail_takes_no_other_with_it() -> Result<()> {
    let world = World::start().await?;
    world
        .sql(
            "create table public.levels (id int primary key, level text);
             alter table public.levels enable row level security;
             create policy low on public.levels for select to authenticated
             using (level::int < 3);
             grant select on public.levels to authenticated;
             alter publication supabase_realtime add table public.levels",
        )
        .await?;
    let viewer = world.db.person("viewer").await?;
    let mut page = world.realtime.page().await?;
    let entries = json!([{"event": "*", "schema": "public"}]);
    page.follow("levels", &token(viewer), &entries).await?;
    world
        .sql("insert into public.levels values (1, '1'), (2, 'high'), (3, '5'), (4, '2')")
        .await?;
    let told = world.told(&mut page).await?;
    let ids: Vec<_> = told.iter().map(|it| it["record"]["id"].clone()).collect();
    assert_eq!(ids, [1, 4]);
    Ok(())
}

#[tokio::test]
async fn a_table_without_policies_shows_nothing_and_a_new_policy_counts_at_once() -> Result<()> {
    let world = World::start().await?;
    world
        .sql(
            "create table public.notes (id int primary key, owner uuid, secret text);
             alter table public.notes enable row level security;
             alter table public.notes replica identity full;
             grant select (id, owner) on public.notes to authenticated;
             alter publication supabase_realtime add table public.notes",
        )
        .await?;
    let [mine, other] = [
        world.db.person("viewer").await?,
        world.db.person("viewer").await?,
    ];
    let mut page = world.realtime.page().await?;
    let entries = json!([{"event": "*", "schema": "public"}]);
    page.follow("notes", &token(mine), &entries).await?;
    let [me, other] = [mine, other].map(|it| it.id().expect("a person"));
    let insert = |id: i32| {
        format!("insert into public.notes values ({id}, '{me}', 's'), (-{id}, '{other}', 's')")
    };
    let ids =
        |told: Vec<Value>| -> Vec<Value> { told.iter().map(|it| it["record"].clone()).collect() };
    world.sql(&insert(1)).await?;
    assert!(world.told(&mut page).await?.is_empty());

    world
        .sql(
            "create policy own on public.notes for select to authenticated
             using (owner = (select devart.my_user_id()))",
        )
        .await?;
    world.sql(&insert(2)).await?;
    assert_eq!(
        ids(world.told(&mut page).await?),
        [json!({"id": 2, "owner": me})]
    );

    // About another row of the same transaction.
    world
        .sql(
            "create table public.shared (note int);
             grant select on public.shared to authenticated;
             create policy shared on public.notes for select to authenticated
             using (exists (select from public.shared s where s.note = id));
             create policy not_three on public.notes as restrictive for select to authenticated
             using (id <> 3)",
        )
        .await?;
    let shared = "insert into public.shared values (-4)";
    world
        .sql(&format!("{}; {}; {shared}", insert(3), insert(4)))
        .await?;
    let told = ids(world.told(&mut page).await?);
    assert_eq!(
        told,
        [
            json!({"id": 4, "owner": me}),
            json!({"id": -4, "owner": other})
        ]
    );
    Ok(())
}
