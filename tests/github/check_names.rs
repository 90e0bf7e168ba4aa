//! What comes of a stranger's pull request of the same commit never passes for the review of another
//! one, in whatever order they come (sql/idempotent/github/github_check_names.sql).

use anyhow::Result;
use serde_json::{Value, json};

use super::{World, event};
use crate::support::queue::{claim, complete, fail};

const USUAL: &str = "devart/code-review";

/// An event of a pull request of the commit "a", from this fork or from a branch of the repository.
fn from(fork: Option<&str>, number: u32, action: &str, minute: u32) -> Result<Value> {
    let mut payload = event(number, action, "a", minute)?;
    if let Some(fork) = fork {
        payload["pull_request"]["head"]["repo"]["full_name"] = json!(format!("{fork}/Hello-World"));
    }
    Ok(payload)
}

fn strangers(action: &str, minute: u32) -> Result<Value> {
    from(Some("stranger"), 2, action, minute)
}

/// The names of the check runs that were written since it was last asked, each once.
async fn names(world: &World) -> Result<Vec<Value>> {
    let checks = world.messages("check").await?;
    let mut names = Vec::from_iter(checks.into_iter().map(|mut it| it["kind"].take()));
    names.dedup();
    Ok(names)
}

/// Ends well what waits to be reviewed.
async fn all_is_well(world: &World) -> Result<()> {
    while let Some(review) = claim(&world.db.owner, world.agent.id).await? {
        complete(&world.db.owner, &review).await?;
    }
    Ok(())
}

#[tokio::test]
async fn draft_or_closed_pull_request_reserves_its_check_name() -> Result<()> {
    for fork in [None, Some("friend")] {
        for is_draft in [true, false] {
            let world = World::create().await?;
            let mut first = from(fork, 1, "opened", 1)?;
            first["pull_request"]["draft"] = json!(is_draft);
            world.tell(first).await?;
            if !is_draft {
                world.tell(from(fork, 1, "closed", 2)?).await?;
            }
            world.tell(strangers("opened", 3)?).await?;
            all_is_well(&world).await?;
            assert_eq!(names(&world).await?, [format!("{USUAL}/2")], "{fork:?}");
            let opens = ["reopened", "ready_for_review"][usize::from(is_draft)];
            world.tell(from(fork, 1, opens, 4)?).await?;
            all_is_well(&world).await?;
            assert_eq!(names(&world).await?, [USUAL], "{fork:?}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_fork_that_came_first_loses_the_name_to_a_branch() -> Result<()> {
    let world = World::create().await?;
    world.tell(strangers("opened", 1)?).await?;
    let theirs = world.take().await?;
    world.tell(from(None, 1, "opened", 2)?).await?;
    assert!(complete(&world.db.owner, &theirs).await.is_err());
    fail(&world.db.owner, &world.take().await?, false).await?;
    let told = world.checks().await?;
    assert_eq!(told, ["in_progress", "cancelled", "in_progress", "failure"]);

    sqlx::query("select devart.retry_task($1)")
        .bind(theirs.task_id)
        .execute(&world.db.owner)
        .await?;
    all_is_well(&world).await?;
    world.tell(strangers("closed", 3)?).await?;
    world.tell(strangers("reopened", 4)?).await?;
    all_is_well(&world).await?;
    assert_eq!(names(&world).await?, [format!("{USUAL}/2")]);
    Ok(())
}

#[tokio::test]
async fn a_fork_keeps_the_name_beside_later_forks_and_in_its_next_pull_request() -> Result<()> {
    let world = World::create().await?;
    let friends = |number, action, minute| from(Some("friend"), number, action, minute);
    for payload in [friends(1, "opened", 1)?, friends(1, "closed", 2)?] {
        world.tell(payload).await?;
    }
    world.tell(friends(3, "opened", 3)?).await?;
    all_is_well(&world).await?;
    assert_eq!(names(&world).await?, [USUAL]);
    world.tell(strangers("opened", 4)?).await?;
    all_is_well(&world).await?;
    assert_eq!(names(&world).await?, [format!("{USUAL}/2")]);
    for payload in [friends(3, "closed", 5)?, friends(3, "reopened", 6)?] {
        world.tell(payload).await?;
    }
    all_is_well(&world).await?;
    assert_eq!(names(&world).await?, [USUAL]);
    Ok(())
}

#[tokio::test]
async fn forks_conclusions_are_withdrawn_for_a_branch_under_any_name() -> Result<()> {
    let world = World::create().await?;
    world.tell(strangers("opened", 1)?).await?;
    let theirs = world.take().await?;
    sqlx::query("select devart.github_feedback(null, null, null, $1, null, $2, $3)")
        .bind(json!({"conclusion": "success", "kind": "devart/security"}))
        .bind(theirs.task_id)
        .bind(theirs.lease_token)
        .execute(&world.db.owner)
        .await?;
    complete(&world.db.owner, &theirs).await?;
    assert_eq!(world.checks().await?, ["in_progress", "success", "success"]);
    world.tell(from(None, 1, "opened", 2)?).await?;
    let checks = world.messages("check").await?;
    assert!(checks.iter().all(|it| it["conclusion"] == "cancelled"));
    let mut names = Vec::from_iter(checks.iter().filter_map(|it| it["kind"].as_str()));
    names.sort_unstable();
    assert_eq!(names, [USUAL, "devart/security"]);
    Ok(())
}

/// Delivers the second event while the transaction of the first, of a pull request, is open.
async fn at_once(world: &World, first: Value, (event, second): (&str, Value)) -> Result<()> {
    let receive = "select devart_private.receive_github_delivery($1, $2, $3)";
    let mut open = world.db.owner.begin().await?;
    let first = sqlx::query(receive)
        .bind("1")
        .bind("pull_request")
        .bind(first);
    first.execute(&mut *open).await?;
    let second = sqlx::query(receive)
        .bind("2")
        .bind(event.to_owned())
        .bind(second);
    let mut session = world.db.session().await?;
    let second = tokio::spawn(async move { second.execute(&mut session).await });
    world.db.commit_beside(open, second).await??;
    Ok(())
}

#[tokio::test]
async fn fork_racing_with_a_branch_gets_another_check_name() -> Result<()> {
    let world = World::create().await?;
    // Else the second would wait for the first to note the installation.
    world.tell(event(3, "closed", "b", 1)?).await?;
    let fork = ("pull_request", strangers("opened", 1)?);
    at_once(&world, from(None, 1, "opened", 1)?, fork).await?;
    all_is_well(&world).await?;
    assert_eq!(names(&world).await?, [USUAL, &format!("{USUAL}/2")]);
    Ok(())
}

#[tokio::test]
async fn fork_rereview_racing_with_a_branch_gets_another_check_name() -> Result<()> {
    let world = World::create().await?;
    world.tell(strangers("opened", 1)?).await?;
    all_is_well(&world).await?;
    let again = json!({
        "action": "created", "repository": strangers("opened", 1)?["repository"],
        "issue": {"number": 2, "pull_request": {}},
        "comment": {"body": "/review", "author_association": "OWNER", "user": {"login": "owner"}},
    });
    let branch = from(None, 1, "opened", 2)?;
    at_once(&world, branch, ("issue_comment", again)).await?;
    all_is_well(&world).await?;
    assert_eq!(names(&world).await?, [USUAL, &format!("{USUAL}/2")]);
    Ok(())
}
