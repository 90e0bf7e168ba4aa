//! A connection receives the changes of one project.

use anyhow::{Result, anyhow};
use devart_tests::page::{KEY, Page};
use serde_json::{Value, json};

use super::{World, all_of, brief, token};
use crate::api::permissions::things;
use crate::support::projects::Project;

const ADD_AND_DELETE: &str = "
    insert into devart.tasks (title, project_id) select name, id from devart.projects;
    delete from devart.tasks";

async fn page_in(world: &World, project: &str) -> Result<Page> {
    let parameters = format!("apikey={KEY}&vsn=2.0.0&project={project}");
    let page = Page::open_with(&world.realtime.address(), &parameters, &[]).await?;
    page.map_err(|refusal| anyhow!("{refusal:?}"))
}

#[tokio::test]
async fn no_published_table_reveals_another_project() -> Result<()> {
    let world = World::start().await?;
    let db = &world.db;
    let published: Vec<String> = sqlx::query_scalar(
        "select tablename::text from pg_publication_tables
         where pubname = 'supabase_realtime' and schemaname = 'devart'",
    )
    .fetch_all(&db.owner)
    .await?;
    let team = Project::create(db, "team").await?;
    let mut callers = vec![team.agent(db, "own", &[]).await?.caller()];
    for role in ["viewer", "supervisor", "admin"] {
        callers.push(team.member(db, role).await?);
    }
    let mut control = world.follows(db.person("admin").await?, &["*"]).await?;
    let mut pages = Vec::new();
    for caller in callers {
        let mut foreign = page_in(&world, "default").await?;
        let joined = foreign.join("b", &token(caller), &all_of(&["*"])).await?;
        assert_eq!(joined["status"], "error", "{joined}");
        pages.push(world.follows(caller, &["*"]).await?);
    }

    let wanted = "{task} {approval} {hold} {budget} {open_run} {sandbox} {member}";
    things::make(db, db.agent(&[]).await?.id, wanted).await?;
    world
        .sql(
            "select devart.pause('agent', id) from devart.agents where name <> 'own';
             delete from devart.tasks where title = 'waiting'",
        )
        .await?;
    let other = Project::create(db, "other").await?;
    other.member(db, "admin").await?;
    let mut changes = world.told(&mut control).await?;
    for page in &mut pages {
        assert_eq!(world.told(page).await?, Vec::<Value>::new());
    }
    // Settings belong to the installation, so the users of every project may read them.
    db.set("max_rescues", json!(7)).await?;
    changes.extend(world.told(&mut control).await?);
    for (page, expected) in pages.iter_mut().zip([0, 1, 1, 1]) {
        assert_eq!(world.told(page).await?.len(), expected);
    }
    for table in published {
        let has_changed = changes.iter().any(|it| it["table"] == table);
        assert!(has_changed, "this test changes no row of {table}");
    }
    Ok(())
}

#[tokio::test]
async fn one_user_follows_two_projects_with_shared_checks() -> Result<()> {
    let world = World::start().await?;
    Project::create(&world.db, "team").await?;
    let admin = token(world.db.person("admin").await?);
    let mut pages = Vec::new();
    for project in ["default", "team"] {
        let mut page = page_in(&world, project).await?;
        page.follow("board", &admin, &all_of(&["tasks"])).await?;
        pages.push((project, page));
    }
    world.sql(ADD_AND_DELETE).await?;
    for (project, mut page) in pages {
        let told = world.told(&mut page).await?;
        assert_eq!(told.len(), 2, "{told:?}");
        assert_eq!(told[0]["record"]["title"], project);
        assert_eq!(brief(&told[1]), ("DELETE".to_owned(), brief(&told[0]).1));
    }
    let unshared: Value = sqlx::query_scalar(
        "select coalesce(jsonb_agg(t), '[]')
         from unnest(array['tasks', 'agents', 'approvals', 'workflow_runs']) t,
             devart_private.realtime_view('devart', t, 'authenticated') v
         where not v.by_role",
    )
    .fetch_one(&world.db.owner)
    .await?;
    assert_eq!(unshared, json!([]));
    Ok(())
}

#[tokio::test]
async fn a_removed_member_receives_nothing_more_and_the_others_miss_nothing() -> Result<()> {
    let world = World::start().await?;
    let team = Project::create(&world.db, "team").await?;
    let leaving = team.member(&world.db, "viewer").await?;
    let staying = team.member(&world.db, "viewer").await?;
    let mut named = page_in(&world, "team").await?;
    named
        .follow("board", &token(leaving), &all_of(&["tasks"]))
        .await?;
    let unnamed = world.follows(leaving, &["tasks"]).await?;
    let mut stays = world.follows(staying, &["tasks"]).await?;
    let id = leaving.id().expect("a user");
    world
        .sql(&format!(
            "insert into devart.tasks (title, project_id) values ('before', '{0}');
             delete from devart.project_members where user_id = '{id}';
             insert into devart.tasks (title, project_id) values ('after', '{0}')",
            team.id
        ))
        .await?;
    assert_eq!(world.told(&mut stays).await?.len(), 2);
    for mut page in [named, unnamed] {
        loop {
            let heard = page.hear().await?;
            assert_ne!(heard.payload["data"]["record"]["title"], "after");
            if ["phx_close", "phx_error"].contains(&heard.event.as_str()) {
                break;
            }
        }
    }
    Ok(())
}
