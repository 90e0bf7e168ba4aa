//! The turns of an issue's conversation.

use anyhow::{Context, Result};
use reqwest::Method;
use serde_json::json;

use super::checkouts::add_submodule;
use super::{Team, assert_has};
use crate::support::http::send;
use crate::support::queue::{claim, create, make_due};
use crate::support::wait::eventually;

#[tokio::test]
async fn a_label_becomes_a_pull_request_and_a_review_adds_a_commit() -> Result<()> {
    let team = Team::start().await?;
    let rules = team.as_operator("github rules")?;
    assert_has(
        &rules,
        &["MEDIUM", "label devart  $5 a turn  needs approval"],
    );
    assert_has(&team.as_user("github rules").await?, &["devart", "$5"]);
    let script = r#"
        grep -q 'It crashes' "$DEVART_PROMPT_FILE"
        if grep -q 'Name it better'; then echo renamed >>code; exit; fi
        echo fixed >code; printf '\ta\033[2K\342\200\256\r\n' >hidden; chmod +x hidden
        echo 'I fixed it.'"#;
    let _runner = team.run(&[], script)?;
    team.label("It crashes.").await?;
    let first = team.task(1).await;
    let inbox = format!("inbox {}", team.approval(first).await?);
    let shown = [
        "acme/app#1: Fix the bug",
        "It crashes.",
        "> I fixed it.",
        "$0 for this turn",
        "\n-bug\n+fixed\n",
        "executable",
        "+\ta\\u{1b}[2K\\u{202e}\\r\n",
    ];
    assert_has(&team.as_operator(&inbox)?, &shown);
    assert_has(&team.as_user(&inbox).await?, &shown);
    assert!(team.pull_requests().is_empty());

    let number = team.publish(first).await?["pull_number"].take();
    assert_has(
        &team.pull_requests()[0].to_string(),
        &["I fixed it.", "Closes #1"],
    );
    assert_has(&team.as_user(&format!("task diff {first}")).await?, &shown);
    let task = team.as_user(&format!("task show {first}")).await?;
    assert_has(
        &task,
        &[
            "/issues/1\n",
            "/pull/2 (open)",
            "published",
            "all turns cost",
        ],
    );

    let comments = json!([{"path": "code", "line": 1, "body": "Name it better"}]);
    team.act(json!({"action": "review", "number": number, "body": "Almost", "comments": comments}))
        .await?;
    team.publish(team.task(2).await).await?;
    assert_eq!(team.git("show BRANCH:code")?, "fixed\nrenamed");
    assert_eq!(team.git("rev-list --count main..BRANCH")?, "2");
    assert_eq!(team.pull_requests().len(), 1);
    Ok(())
}

#[tokio::test]
async fn requested_changes_build_on_the_unpublished_files() -> Result<()> {
    let team = Team::start().await?;
    team.push("main", json!({"dos": "a\r\n"})).await?;
    let script = r"
        if grep -q Shorter; then git diff HEAD --name-only >seen; exit; fi
        rm code; printf 'a\0b' >binary; printf 'b \r\n' >>dos; ln -s dos link";
    let _runner = team.run(&["--setup", "test -e code"], script)?;
    team.label("It crashes.").await?;
    let approval = team.approval(team.task(1).await).await?;
    team.as_user(&format!("revise {approval} Shorter")).await?;
    team.publish(team.task(2).await).await?;
    assert_eq!(team.git("show BRANCH:seen")?, "binary\ncode\ndos\nlink");
    assert_eq!(
        team.git("ls-tree --name-only BRANCH")?,
        "binary\ndos\nlink\nseen"
    );
    assert_eq!(team.git("cat-file -s BRANCH:dos")?, "7");
    assert_eq!(team.git("rev-list --count main..BRANCH")?, "1");
    Ok(())
}

#[tokio::test]
async fn a_users_push_is_merged_and_conflict_markers_are_not_proposed() -> Result<()> {
    let team = Team::start().await?;
    let script = r"
        case $(cat) in
            *Careless*'Resolve the conflicts'*) ;;
            *'Resolve the conflicts'*) sed -i '/^[<=>]/d' code ;;
            *) echo agent >>code; echo agent >>other ;;
        esac";
    let _runner = team.run(&[], script)?;
    team.label("It crashes.").await?;
    team.publish(team.task(1).await).await?;
    let overtake = async |number: i32, body: &str, code: &str| {
        team.act(json!({"action": "comment", "number": 1, "body": body}))
            .await?;
        let id = team.task(number).await;
        team.approval(id).await?;
        team.push(&team.branch()?, json!({"code": code})).await?;
        team.world.approve().await?;
        team.reaches(id, "CANCELLED").await;
        anyhow::Ok(team.task(number + 1).await)
    };
    team.publish(overtake(2, "/devart More", "bug\nagent\nuser\n").await?)
        .await?;
    assert_eq!(team.git("show BRANCH:code")?, "bug\nagent\nuser\nagent");
    assert_eq!(team.git("show BRANCH:other")?, "agent\nagent");

    let careless = overtake(4, "/devart Careless", "rewritten\n").await?;
    let error = team
        .reaches(careless, "FAILED")
        .await
        .last_error
        .unwrap_or_default();
    assert_has(&error, &["\"code\" still has conflict markers"]);
    assert_eq!(team.git("rev-list --count main..BRANCH")?, "4");
    Ok(())
}

#[tokio::test]
async fn a_turn_without_a_change_replies_and_opens_nothing() -> Result<()> {
    let team = Team::start().await?;
    let _runner = team.run(&[], r#"echo '{"comment": {"body": "Which bug?"}}'"#)?;
    team.label("It crashes.").await?;
    team.reaches(team.task(1).await, "DONE").await;
    eventually("the reply is posted", async || {
        let comments = team.github.seen()["acme/app#1"]["comments"].to_string();
        comments.contains("Which bug?").then_some(())
    })
    .await;
    assert!(team.pull_requests().is_empty());
    Ok(())
}

/// Issues whose changes cannot be proposed, and the causes.
const REFUSED: [(&str, &str); 7] = [
    ("Many", "the limit is 500. Most are in dist/ (501)"),
    ("Token", "\"settings\" contains a token"),
    ("Large", "Most are in data (22020096)"),
    ("Name", "is not UTF-8"),
    ("Branch", "on another branch"),
    ("Library", "in the submodule \"library\""),
    ("Nested", "submodule"),
];

#[tokio::test]
async fn a_change_that_cannot_be_proposed_fails_with_the_cause_and_keeps_its_files() -> Result<()> {
    are_refused(&REFUSED[..2]).await
}

#[tokio::test]
async fn full_size() -> Result<()> {
    are_refused(&REFUSED).await
}

async fn are_refused(cases: &[(&str, &str)]) -> Result<()> {
    let team = Team::start().await?;
    let script = r#"
        case $(cat) in
            *Many*) mkdir dist; cd dist; touch $(seq 501) ;;
            *Large*) truncate -s 21M data ;;
            *Token*) echo a >a; echo "key=$OPENAI_API_KEY" >settings; echo z >z ;;
            *Name*) touch "$(printf 'caf\351')" ;;
            *Branch*) git switch -qc mine; echo fixed >code; git commit -qam Fix; git switch -q - ;;
            *Library*) touch library/new other ;;
            *Nested*) git clone -q . copy ;;
        esac"#;
    let _runner = team.run(&[], script)?;
    add_submodule(&team)?;
    for (number, &(body, cause)) in (1..).zip(cases) {
        team.label(body).await?;
        let task = team.reaches(team.task(number).await, "FAILED").await;
        assert_has(&task.last_error.unwrap_or_default(), &[cause]);
    }
    let (id, folder) = (team.task(1).await, team.world.folder.path("kept"));
    assert_has(
        &team.as_user(&format!("task files {id}")).await?,
        &["proposal.patch"],
    );
    team.as_user(&format!("task download {id} -o {folder}"))
        .await?;
    assert_eq!(std::fs::read_dir(format!("{folder}/dist"))?.count(), 501);
    Ok(())
}

#[tokio::test]
async fn a_turn_is_refused_to_an_older_runner_and_waits_for_another_agent() -> Result<()> {
    let team = Team::start().await?;
    let (db, api) = (&team.world.db, &team.world.api);
    let check_out = async |capabilities: &[&str], client: &str| {
        let agent = db.agent(capabilities).await?;
        let claimed = async || claim(&db.owner, agent.id).await.ok()?;
        let held = eventually("a task is claimed", claimed).await;
        let path = format!("/api/tasks/{}/checkout", held.task_id);
        let request = api.agent(&agent).request(Method::POST, &path);
        let request = request.header("user-agent", client);
        let response = send(request.json(&json!({"lease_token": held.lease_token}))).await?;
        anyhow::Ok((held.task_id, response))
    };
    create(&db.owner, json!({"title": "No turn"})).await?;
    assert_eq!(check_out(&[], "devart/0.11.0").await?.1.status, 404);

    team.label("It crashes.").await?;
    let (id, refused) = check_out(&["coding"], "devart/0.11.0").await?;
    let problem = refused.expect(409);
    assert_eq!(problem["code"], "lease_lost");
    let detail = problem["detail"].as_str().context("a detail")?;
    assert_has(detail, &["0.11.0", "Upgrade the runner"]);
    assert_has(
        &team.as_operator(&format!("why {id}"))?,
        &["Upgrade the runner"],
    );
    let retries = sqlx::query_scalar("select retry_count from devart.tasks where id = $1");
    let retries: i32 = retries.bind(id).fetch_one(&db.owner).await?;
    assert_eq!(retries, 0);

    make_due(&db.owner, id).await?;
    db.maintain().await?;
    let (taken, served) = check_out(&["coding"], "devart-python/0.11.0").await?;
    assert_eq!((taken, served.status), (id, 200));
    Ok(())
}
