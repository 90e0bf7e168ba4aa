//! `devart campaign`. The tests take the place of the GitHub bridge and the runner.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use sqlx::AssertSqlSafe;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::cli::{Folder, Ran, run, without_database};

/// An installation with the campaign `ioutil`, and a supervisor at its command line.
struct Lead {
    api: Api,
    db: Database,
    home: Folder,
    token: String,
}

impl Lead {
    async fn with(repositories: &str) -> Result<Self> {
        let db = Database::create().await?;
        let api = Api::start(&db).await?;
        let http = api.client(db.person("supervisor").await?);
        let token = http
            .credential()
            .context("no token")?
            .1
            .replace("Bearer ", "");
        let it = Self {
            api,
            db,
            home: Folder::new()?,
            token,
        };
        it.sql(include_str!("../support/staged_campaign.sql"))
            .await?;
        it.sql(&format!("select stage.allow('{{{repositories}}}')"))
            .await?;
        it.sql("select stage.start('ioutil')").await?;
        Ok(it)
    }

    /// Runs statements, and then maintenance.
    async fn sql(&self, sql: &str) -> Result<()> {
        sqlx::raw_sql(AssertSqlSafe(sql.to_owned()))
            .execute(&self.db.owner)
            .await?;
        for _ in 0..3 {
            self.db.maintain().await?;
        }
        Ok(())
    }

    async fn read(&self, sql: &str) -> Result<Value> {
        let sql = AssertSqlSafe(format!("select coalesce(to_jsonb(({sql})), 'null')"));
        Ok(sqlx::query_scalar(sql).fetch_one(&self.db.owner).await?)
    }

    fn devart(&self, line: &str) -> Result<Ran> {
        let mut command = without_database(&self.home, &Vec::from_iter(line.split(' ')))?;
        run(command
            .env("DEVART_API_URL", &self.api.url)
            .env("DEVART_TOKEN", &self.token))
    }

    fn json(&self, line: &str) -> Result<Value> {
        Ok(serde_json::from_str(
            &self.devart(&format!("{line} --json"))?.ok().stdout,
        )?)
    }

    /// The id of the group whose members are these repositories.
    fn group(&self, names: &str) -> Result<String> {
        let groups = self.json("campaign diff ioutil")?;
        let mut all = groups.as_array().into_iter().flatten();
        let found = all.find(|it| column(&it["members"], "repository") == names);
        let id = found.and_then(|it| it["id"].as_str());
        Ok(id
            .with_context(|| format!("no group of {names} in {groups}"))?
            .to_owned())
    }
}

/// One member of each item, without the repositories' owner.
fn column(items: &Value, name: &str) -> String {
    let values = items
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(|it| it[name].as_str());
    Vec::from_iter(values).join(" ").replace("acme/", "")
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no {part:?} in {text}");
    }
}

#[tokio::test]
async fn a_vote_on_a_group_covers_exactly_the_diffs_that_were_printed() -> Result<()> {
    let it = Lead::with("a,b,late,red,u1,u2,u3").await?;
    it.sql(
        r#"select stage.propose('a');
        select stage.propose('b', stage.patch('"os"', 'other context', 40), 'Another summary.');
        select stage.propose('red', p_exit_code => 1);
        select stage.propose('u1', p_exit_code => null);
        select stage.propose('u2', stage.patch('"os"', p_at => 90), p_exit_code => null);
        select stage.propose('u3', stage.patch('"os"', 'other context'), p_exit_code => null)"#,
    )
    .await?;
    let [passed, red, unverified, _] = ["a b", "red", "u1 u2", "u3"].map(|names| it.group(names));
    let (passed, red, unverified) = (passed?, red?, unverified?);
    let printed = it.devart("campaign diff ioutil")?.ok().stdout;
    assert_eq!(printed.matches("=== modified").count(), 4, "{printed}");
    assert_has(
        &printed,
        &[
            "summary in acme/b:\n> Another summary.",
            "pull request title:\n> Stop using io/ioutil",
            &format!("devart campaign approve ioutil {passed}\n"),
        ],
    );

    it.sql("select stage.propose('late')").await?;
    let approved = it.json(&format!("campaign approve ioutil {passed}"))?;
    assert_eq!(column(&approved["results"], "repository"), "a b");
    it.devart(&format!("campaign approve ioutil {passed}"))?
        .refused("Read the diffs again");
    it.devart(&format!("campaign reject ioutil {red} broken"))?
        .ok();
    it.devart(&format!(
        "campaign revise ioutil --group {unverified} --comment Why? --at main.go:4"
    ))?
    .ok();
    let note = "select array_agg(comment) from devart.approval_votes where comment like '%Why?'";
    let quoted = "\"main.go\":\n```\n| + \"os\"\n```\nWhy?";
    assert_eq!(it.read(note).await?, json!([quoted, quoted]));

    // A second run has the same work, so it adds no row.
    it.sql("select stage.start('ioutil')").await?;
    let rows = it.json("campaign status ioutil")?["assignments"].take();
    assert_eq!(
        column(&rows, "state"),
        "working working needs_approval rejected queued queued needs_approval"
    );
    let publishing =
        it.json("campaign status ioutil --state waiting-to-be-published --repo */b")?;
    assert_eq!(column(&publishing["assignments"], "repository"), "b");
    let listed = &it.json("campaign list")?[0];
    assert_eq!(
        ["runs", "assignments", "waiting_diffs"].map(|it| &listed[it]),
        [2, 7, 2]
    );

    let late = rows[2]["id"].as_str().context("no id")?;
    let late = &late[late.len() - 8..];
    let own = it.json(&format!("campaign diff {late}"))?;
    assert_eq!(own[0]["id"], it.group("late")?);
    it.devart("campaign status ioutil --repo acme/z")?
        .refused("matches --repo acme/z");
    let revised = it.json("campaign revise ioutil --note Careful.")?;
    assert_eq!(column(&revised["results"], "repository"), "");
    let marked = it
        .devart("campaign status ioutil --repo acme/late")?
        .ok()
        .stdout;
    assert_has(&marked, &["(earlier instructions)", "revise ioutil --redo"]);
    let redone = it.json("campaign revise ioutil --redo --repo acme/late --repo */re*")?;
    assert_eq!(column(&redone["results"], "result"), "accepted skipped");
    let declined = it.json("campaign revise ioutil --redo --repo acme/red")?;
    assert_eq!(column(&declined["results"], "result"), "accepted");
    it.devart("campaign status iotuil")?
        .refused("No campaign has the name");
    Ok(())
}

#[tokio::test]
async fn a_lead_sees_what_each_pull_request_waits_for_and_moves_it_on() -> Result<()> {
    let it = Lead::with("conflict,draft,ready,review").await?;
    let each = "from unnest('{conflict,draft,ready,review}'::text[]) n";
    it.sql(&format!("select stage.propose(n) {each}")).await?;
    let group = it.group("conflict draft ready review")?;
    it.devart(&format!("campaign approve ioutil {group}"))?.ok();
    it.sql(&format!("select stage.publish(n) {each}")).await?;
    it.sql(
        r#"select stage.read_pull('conflict', '{"merge_state": "DIRTY"}'),
            stage.read_pull('draft', '{"is_draft": true}'), stage.read_pull('ready'),
            stage.read_pull('review', '{"review_decision": "REVIEW_REQUIRED", "reviewers": ["ada"]}')"#,
    )
    .await?;
    let waits = "review required: waits for ada (3 hours so far).";
    let status = it.devart("campaign status ioutil")?.ok().stdout;
    assert_has(
        &status,
        &[
            waits,
            "1 conflict, 1 draft, 1 ready",
            "devart campaign update ioutil",
        ],
    );
    let why = it.devart("why")?.ok().stdout;
    assert_has(&why, &[waits, "acme/review#8", "4 pull requests wait"]);
    assert!(!why.contains("No task is stuck"), "{why}");
    let conflict = it.json("campaign status ioutil --state conflict")?["assignments"].take();
    let id = column(&conflict, "id");
    assert_has(
        &it.devart(&format!("why {id}"))?.ok().stdout,
        &["It conflicts with main."],
    );
    let shown = it.devart(&format!("assign --show {id}"))?.ok().stdout;
    assert_has(
        &shown,
        &["It conflicts with main.", &format!("campaign update {id}")],
    );

    let actions = "select string_agg(action || ' ' || name, ', ' order by a.created_at)
        from devart_private.pull_actions a join devart_private.coding_conversations i on i.id = a.issue_id";
    let asked = it
        .devart("campaign merge ioutil")?
        .refused("add --yes")
        .stderr;
    assert_has(
        &asked,
        &[
            "will merge #8",
            "skipped: It is a draft.",
            "Merge 1 change?",
        ],
    );
    it.devart("campaign merge ioutil --when-ready")?
        .refused("add --yes");
    it.devart("campaign close ioutil")?
        .refused("close 4 pull requests?");
    assert_eq!(it.read(actions).await?, Value::Null);

    let merged = it.json("campaign merge ioutil --yes")?;
    assert_eq!(
        column(&merged["results"], "result"),
        "skipped skipped accepted skipped"
    );
    it.devart("campaign ready ioutil --state draft --yes")?.ok();
    it.devart(&format!("campaign merge {id} --yes"))?
        .refused("every repository was skipped");
    it.devart(&format!("campaign close {id} --yes"))?.ok();
    assert_eq!(
        it.read(actions).await?,
        "merge acme/ready, ready acme/draft, close acme/conflict"
    );

    it.devart("campaign merge ioutil --when-ready --method rebase --yes")?
        .ok();
    assert_eq!(
        it.json("campaign status ioutil")?["merge_order"]["method"],
        "rebase"
    );
    assert_eq!(
        it.json("campaign merge ioutil --stop")?["order"],
        Value::Null
    );
    let closed = it.json("campaign close ioutil --yes")?;
    assert_eq!(
        column(&closed["results"], "repository"),
        "conflict draft ready review"
    );
    assert_eq!(it.json("campaign status ioutil")?["status"], "CANCELLED");
    Ok(())
}

#[tokio::test]
async fn five_paid_rejections_hold_a_campaign_until_it_is_revised() -> Result<()> {
    let it = Lead::with("a,b,c,d,e,f").await?;
    it.devart("campaign close ioutil --yes")?.ok();
    it.sql("select stage.start('slow', 1)").await?;
    for name in ["a", "b", "c", "d", "e"] {
        it.sql(&format!(
            "select stage.propose('{name}', p_usd => 1);
             update devart_private.campaign_failures set rejected_at = now() - interval '1 min';
             select devart.decide_approval(id, 'reject', 'No.') from devart.approvals
             where status = 'PENDING'"
        ))
        .await?;
    }
    let last =
        || -> Result<Value> { Ok(it.json("campaign status slow")?["assignments"][5].take()) };
    assert_eq!(last()?["state"], "queued");
    let status = it.devart("campaign status slow")?.ok().stdout;
    assert_has(&status, &["Five paid assignments", "campaign revise slow"]);
    let open = "select count(*) from devart_private.open_turns((stage.issue('f')).id)";
    assert_eq!(it.read(open).await?, 0);

    it.devart("campaign revise slow")?.ok();
    it.sql("select").await?;
    assert_eq!(it.read(open).await?, 1);
    Ok(())
}

#[tokio::test]
async fn a_new_label_holds_no_merge_but_a_new_condition_and_an_empty_change_do() -> Result<()> {
    let it = Lead::with("empty,ready,waiting").await?;
    it.sql("select stage.propose('empty'), stage.propose('ready')")
        .await?;
    let group = it.group("empty ready")?;
    it.devart(&format!("campaign approve ioutil {group}"))?.ok();
    it.sql(
        r#"select stage.publish('empty'), stage.publish('ready'), stage.propose('waiting');
        select stage.read_pull('empty', '{"changed_files": 0}'), stage.read_pull('ready')"#,
    )
    .await?;
    let merge = || anyhow::Ok(it.devart("campaign merge ioutil")?.stderr);
    it.devart("campaign revise ioutil --label chore")?.ok();
    assert_has(
        &merge()?,
        &["no longer changes anything", "Merge 1 change?"],
    );

    it.devart("campaign revise ioutil --only-if true")?.ok();
    let printed = it.devart("campaign diff ioutil")?.ok().stdout;
    assert_has(&printed, &["EARLIER INSTRUCTIONS"]);
    let redone = it.json("campaign revise ioutil --redo --yes")?;
    assert_eq!(
        column(&redone["results"], "result"),
        "skipped skipped accepted"
    );
    assert!(!merge()?.contains("will merge"));
    Ok(())
}

#[tokio::test]
async fn an_agents_later_commit_does_not_stand_for_a_script_that_has_not_run() -> Result<()> {
    let it = Lead::with("a").await?;
    it.sql("select stage.propose('a')").await?;
    it.sql("select devart.decide_approval(id, 'approve') from devart.approvals")
        .await?;
    it.sql("select stage.publish('a')").await?;
    let start = |turn: &str| {
        format!(
            "{turn};
             select devart_private.set_turn_commit(u.task_id, repeat('d', 40), 'main', true, null,
                 false, base_commit => repeat('a', 40), repository_id => 501,
                 repository_name => 'acme/a')
             from devart_private.open_turns((stage.issue('a')).id) u"
        )
    };
    it.sql(&start(
        r#"select devart.revise_campaign('ioutil', '{"script": "false"}');
           select devart.redo_assignment(id) from devart.tasks where kind = 'assignment'"#,
    ))
    .await?;
    it.sql(
        r#"select devart.complete_task(u.task_id, s.lease_token, '{"comment": {"body": "Where?"}}'::jsonb)
           from devart_private.open_turns((stage.issue('a')).id) u, devart.agents a,
               devart.start_task(u.task_id, a.id) s
           where a.name = 'stage'
             and devart.task_checkout(u.task_id, s.lease_token, true, '{scripts}') is not null"#,
    )
    .await?;
    it.sql(&start(
        "select devart.continue_assignment(id, 'Fix the typo') from devart.tasks
         where kind = 'assignment'",
    ))
    .await?;
    let revisions = "select array_agg(coalesce(revision, 0) order by created_at)
        from devart_private.coding_turns";
    assert_eq!(it.read(revisions).await?, json!([0, 2, 0]));
    Ok(())
}
