//! The texts that the runner takes from an agent, and the secrets that it keeps out of them.

use anyhow::Result;
use serde_json::json;

use super::{ISOLATION, Team, assert_has};
use crate::support::wait::eventually;

async fn is_posted(team: &Team, text: &str) {
    eventually(&format!("{text} is posted"), async || {
        team.github.seen()["acme/app#2"]["comments"]
            .to_string()
            .contains(text)
            .then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_presets_commit_title_and_last_message_reach_github() -> Result<()> {
    let team = Team::start().await?;
    let script = r#"
        say() { echo '{"type": "text", "text": "'"$1"'"}'; }
        test "$0" = json; say 'Let me look.'
        case $(cat) in
            *Rename*) say 'It is public API.' ;;
            *Retitle*) mkdir -p .devart-task; printf 'fix: round\r\n' >.devart-task/title.txt
                say 'I corrected the title.' ;;
            *) echo fixed >code; git commit -qsam 'fix(cart): round to cents' -m 'Floats drift.'
                say "See [code]($PWD/code:1)." ;;
        esac; echo '{"type": "end"}'"#;
    let preset = format!(
        "command = ['sh', '-ec', {}]\nevents = {{arguments = ['json'], type = 'text', text = '/text'}}",
        json!(script)
    );
    let preset = team.world.folder.write("own.toml", preset)?;
    let _runner = team
        .world
        .command(&[ISOLATION, "--preset", &preset])?
        .spawn()?;
    team.label("It crashes.").await?;
    team.publish(team.task(1).await).await?;
    let message = team.git("log -1 --format=%B BRANCH")?;
    assert_has(
        &message,
        &[
            "fix(cart): round to cents\n\nFloats drift.",
            "Signed-off-by: ",
        ],
    );
    assert!(!message.contains("devart.invalid"), "{message}");
    let pull = &team.pull_requests()[0];
    assert_eq!(pull["title"], "fix(cart): round to cents");
    assert_has(
        &pull["body"].to_string(),
        &[&format!("/blob/{}/code#L1)", team.git("rev-parse BRANCH")?)],
    );
    assert!(!pull.to_string().contains("Let me look"), "{pull}");

    team.act(json!({"action": "review", "number": 2, "body": "Retitle"}))
        .await?;
    team.publish(team.task(2).await).await?;
    is_posted(&team, "I corrected the title.").await;
    assert_eq!(team.pull_requests()[0]["title"], "fix: round");
    team.act(json!({"action": "review", "number": 2, "body": "Rename"}))
        .await?;
    is_posted(&team, "It is public API.").await;
    assert_eq!(team.git("rev-list --count main..BRANCH")?, "1");
    Ok(())
}

#[tokio::test]
async fn a_failed_preset_is_reported_by_its_last_message() -> Result<()> {
    let team = Team::start().await?;
    let script = r#"echo '{"type": "text", "text": "Not logged in."}'; exit 1"#;
    let preset = format!(
        "command = ['sh', '-c', {}]\nevents = {{arguments = [], type = 'text', text = '/text'}}",
        json!(script)
    );
    let preset = team.world.folder.write("own.toml", preset)?;
    let mut runner = team.world.command(&[ISOLATION, "--preset", &preset])?;
    let _runner = runner.spawn()?;
    team.label("It crashes.").await?;
    let failed = team.reaches(team.task(1).await, "FAILED").await;
    let error = failed.last_error.unwrap_or_default();
    assert_has(&error, &["Not logged in."]);
    assert!(!error.contains("\"type\""), "{error}");
    Ok(())
}

#[tokio::test]
async fn a_waiting_reply_survives_a_question_but_not_an_approvers_objection() -> Result<()> {
    let team = Team::start().await?;
    let script = r#"
        say() { echo '{"comment": {"body": "'"$1"'"}}'; }
        title() { mkdir -p .devart-task; echo "$1" >.devart-task/title.txt; }
        case $(cat) in
            *Question*) say Because. ;;
            *Politely*) title 'Fix the bug'; say 'It is public API.' ;;
            *Rename*) echo more >>code; title Other; say Never. ;;
            *) echo fixed >code ;;
        esac"#;
    let _runner = team.run(&[], script)?;
    team.label("It crashes.").await?;
    team.publish(team.task(1).await).await?;
    team.act(json!({"action": "review", "number": 2, "body": "Rename"}))
        .await?;
    let approval = team.approval(team.task(2).await).await?;
    team.as_user(&format!("revise {approval} Politely")).await?;
    team.approval(team.task(3).await).await?;
    team.act(json!({"action": "review", "number": 2, "body": "Question"}))
        .await?;
    team.publish(team.task(4).await).await?;
    is_posted(&team, r#""It is public API.\n\n---\n\nBecause.""#).await;
    assert_eq!(team.pull_requests()[0]["title"], "Fix the bug");
    Ok(())
}

#[tokio::test]
async fn a_secret_is_masked_in_texts_and_refused_in_a_change() -> Result<()> {
    let team = Team::start().await?;
    let script = r#"
        if grep -q Leak; then echo "$NPM_TOKEN" >.npmrc; exit; fi
        printf "%4090s$NPM_TOKEN\n" >&2; echo "$PEM" >&2
        echo fixed >code; git commit -qam "Use $NPM_TOKEN"; echo "I used $NPM_TOKEN.""#;
    let secrets = [
        "--secret=NPM_TOKEN=npm_hidden_value",
        "--secret=PEM=hidden line 1\nhidden line 2",
    ];
    let _runner = team.run(&secrets, script)?;
    team.label("It crashes.").await?;
    let id = team.task(1).await;
    let proposal = team.proposal(id).await?;
    assert_eq!(
        [&proposal["title"], &proposal["body"]],
        ["Use [token]", "I used [token]."]
    );
    let log = team.world.log(id).await?.concat();
    assert!(!log.contains("hidden") && !log.contains("_value"), "{log}");

    team.label("Leak").await?;
    let id = team.task(2).await;
    let error = team
        .reaches(id, "FAILED")
        .await
        .last_error
        .unwrap_or_default();
    assert_has(&error, &["\".npmrc\" contains", "--secret"]);
    assert!(
        !team
            .as_user(&format!("task files {id}"))
            .await?
            .contains("proposal.patch")
    );
    Ok(())
}

#[tokio::test]
async fn only_a_secret_or_a_mask_that_the_change_adds_fails_it() -> Result<()> {
    let team = Team::start().await?;
    let url = "postgres://app:testing@localhost/test";
    let files = json!({"settings": format!("{url}\n"), "old": format!("{url} [devart:masked]\n")});
    team.push("main", files).await?;
    let script = r#"case $(cat) in
        *Copy*) echo "$DATABASE_URL" >>settings ;;
        *Rewrite*) echo 'postgres://[devart:masked]@localhost/test' >settings ;;
        *) sed -i "s/^/$NODE_ENV=/" settings; mv old new; echo 'cache[token]' >code ;;
    esac"#;
    let variable = format!("--env=DATABASE_URL={url}");
    let _runner = team.run(&[&variable, "--env=NODE_ENV=production"], script)?;
    team.label("Edit").await?;
    team.proposal(team.task(1).await).await?;
    for (number, body, cause) in [(2, "Copy", "a token"), (3, "Rewrite", "[devart:masked]")] {
        team.label(body).await?;
        let task = team.reaches(team.task(number).await, "FAILED").await;
        let expected = format!("\"settings\" contains {cause}");
        assert_has(&task.last_error.unwrap_or_default(), &[&expected]);
    }
    Ok(())
}
