//! Daily commands with `DEVART_API_URL` and a token, and lists as JSON.

mod administration;
mod applications;
mod approvals;
mod policies;

use std::io::{BufRead, BufReader, Read};
use std::process::{Command, Stdio};

use anyhow::Result;
use serde_json::{Value, json};

use crate::support::Database;
use crate::support::api::Api;
use crate::support::cli::{Folder, Ran, in_clone, run, without_database};
use crate::support::queue::{claim, claim_batch, complete, create, create_many, status};

const WORKFLOW: &str = "name: greet\ntemplates:\n  - key: hello\n    title_template: Hello\n";

/// An admin who has a token and no database.
struct Admin {
    home: Folder,
    url: String,
    token: String,
}

impl Admin {
    async fn new(db: &Database, api: &Api) -> Result<Self> {
        let http = api.client(db.person("admin").await?);
        let (_, bearer) = http.credential().expect("a token");
        Ok(Self {
            home: Folder::new()?,
            url: http.base.clone(),
            token: bearer.trim_start_matches("Bearer ").to_owned(),
        })
    }

    fn command(&self, line: &str) -> Result<Command> {
        let mut command = without_database(&self.home, &words(line))?;
        command
            .env("DEVART_API_URL", &self.url)
            .env("DEVART_TOKEN", &self.token);
        Ok(command)
    }

    fn run(&self, line: &str) -> Result<Ran> {
        run(&mut self.command(line)?)
    }

    fn ok(&self, line: &str) -> Result<String> {
        Ok(self.run(line)?.ok().stdout.trim().to_owned())
    }

    fn json(&self, line: &str) -> Result<Value> {
        Ok(serde_json::from_str(&self.ok(&format!("{line} --json"))?)?)
    }
}

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

fn short(id: &str) -> &str {
    &id[id.len() - 8..]
}

#[tokio::test]
async fn tasks_agents_services_and_budgets_are_managed_by_name_and_short_id() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = Admin::new(&db, &api).await?;
    assert!(admin.ok("agent register coder")?.starts_with("dva_"));
    admin.ok("service add search --budget 10.000001/day")?;
    assert!(admin.ok("service list")?.contains("$10.000001/day"));
    admin.ok("service set search --no-budget")?;
    assert_eq!(
        admin.json("service show search")?["budget_usd"],
        Value::Null
    );
    assert_eq!(
        admin.json("service list")?[0].get("remaining_usd"),
        Some(&Value::Null)
    );

    for line in ["agent coder 5/day", "agent coder 7/week", "total 100"] {
        admin.ok(&format!("budget set {line}"))?;
    }
    assert!(admin.ok("budget list")?.contains("$7/week"));
    admin.ok("budget remove agent coder")?;
    let budgets = admin.json("budget list")?;
    assert_eq!(
        (&budgets[0]["scope"], budgets.get(1)),
        (&json!("total"), None)
    );
    admin
        .run("budget set agent nobody 1")?
        .refused("no agent matches nobody");
    for (line, id) in [("-1001 3/day", "-1001"), ("-- -chat 3/day", "-chat")] {
        let set = admin.ok(&format!("budget set customer {line}"))?;
        assert!(set.contains(id) && set.contains("$3/day"), "{set}");
    }
    admin.ok("task list --customer -1001")?;
    admin.ok("budget remove customer -1001")?;
    admin.ok("budget remove customer -- -chat")?;
    admin.run("budget set total")?.refused("give an amount");
    admin.run("budget set agent coder")?.refused("'coder'");

    let id =
        admin.ok(r#"task create Review --service search --priority high --payload {"a":1}"#)?;
    let task = admin.json(&format!("task show {}", short(&id)))?;
    assert_eq!(
        (&task["priority"], &task["payload"]),
        (&json!("HIGH"), &json!({"a": 1}))
    );
    assert!(admin.ok("task list --status todo")?.contains(short(&id)));
    admin.ok(&format!("task cancel {}", short(&id)))?;
    assert_eq!(status(&db.owner, id.parse()?).await?, "CANCELLED");
    assert_eq!(admin.json("task list --status todo")?, json!([]));

    admin.ok("pause agent coder")?;
    assert_eq!(admin.ok("resume agent coder")?, "Resumed.");
    admin.ok("agent deactivate coder")?;
    assert_eq!(admin.json("agent list")?[0]["status"], "DEACTIVATED");
    Ok(())
}

#[tokio::test]
async fn deactivating_an_agent_asks_before_it_deletes_sandboxes() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = Admin::new(&db, &api).await?;
    admin.ok("agent register coder")?;
    let request = "
        insert into devart_private.sandbox_runners (runner, holder, seen_at)
        values ('local', gen_random_uuid(), now());
        select devart.request_sandbox(id, 'host') from devart.agents";
    sqlx::raw_sql(request).execute(&db.owner).await?;
    admin.ok("agent register idle")?;
    admin.ok("agent deactivate idle")?;

    let asked = admin.run("agent deactivate coder")?.refused("add --yes");
    assert!(asked.stderr.contains("1 sandbox and"), "{}", asked.stderr);
    assert_ne!(admin.json("agent list")?[1]["status"], "DEACTIVATED");
    admin.ok("agent deactivate coder --yes")?;
    assert_eq!(admin.json("agent list")?[1]["status"], "DEACTIVATED");
    Ok(())
}

#[tokio::test]
async fn show_and_why_name_a_concurrency_key_and_its_holder() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = Admin::new(&db, &api).await?;
    let first = admin.ok("task create First --concurrency-key acme")?;
    claim(&db.owner, db.agent(&[]).await?.id).await?;
    let second = admin.ok("task create Second --concurrency-key acme")?;
    let shown = admin.ok(&format!("task show {second}"))?;
    assert!(
        shown.contains("concurrency key    acme\nconcurrency limit  1"),
        "{shown}"
    );
    for id in [&first, &second] {
        let said = admin.ok(&format!("why {id}"))?;
        let key = r#"concurrency key "acme": 1 running, limit 1"#;
        assert_eq!(said.matches(key).count(), 1, "{said}");
        assert!(said.contains(&format!(r#"task "First" {first}"#)), "{said}");
    }
    admin
        .run("task create Third --concurrency-key acme --concurrency-limit -1")?
        .refused("concurrency_limit must be");
    Ok(())
}

#[tokio::test]
async fn why_names_the_agents_at_their_task_limit() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = Admin::new(&db, &api).await?;
    let (full, other) = (db.agent(&[]).await?, db.agent(&[]).await?);
    create_many(&db.owner, 3).await?;
    claim_batch(&db.owner, full.id, 2).await?;
    claim(&db.owner, other.id).await?;
    let task = create(&db.owner, json!({"title": "waits"})).await?;
    let said = admin.ok("why")?;
    assert!(!said.contains("limit"), "{said}");

    db.set("max_tasks_in_hand", json!(2)).await?;
    let advice = "devart settings set max_tasks_in_hand NUMBER";
    let said = admin.ok("why")?;
    assert_eq!(said.matches(" running, limit ").count(), 1, "{said}");
    assert!(said.contains(": 2 running, limit 2\n"), "{said}");
    assert!(said.contains(advice), "{said}");
    let said = admin.ok(&format!("why {task}"))?;
    assert!(said.contains(" has 2. ") && said.contains(advice), "{said}");
    let [agent]: [Value; 1] = serde_json::from_value(admin.json("why")?)?;
    assert_eq!(agent["kind"], "agent_at_limit");
    assert_eq!(agent["id"], json!(full.id));
    Ok(())
}

#[tokio::test]
async fn a_login_and_a_clone_give_the_same_results() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = Admin::new(&db, &api).await?;
    let file = admin.home.write("greet.yaml", WORKFLOW)?;
    admin.ok(&format!("workflow apply {file}"))?;
    admin.ok("model add smart --provider openai --input-price 1 --output-price 2.5")?;
    let task = json!({"title": "Deploy", "description": "Now", "needs_approval": true});
    let task = create(&db.owner, task).await?;
    let approval = admin.json("inbox")?[0]["id"]
        .as_str()
        .expect("an id")
        .to_owned();
    let inbox = format!("inbox {}", short(&approval));
    let costs = format!("costs {task}");
    for line in [
        "inbox",
        &inbox,
        &costs,
        "costs",
        "model list",
        "workflow show greet",
    ] {
        let from_clone = in_clone(&db, &words(line))?.ok().stdout;
        assert_eq!(admin.ok(line)?, from_clone.trim(), "{line}");
    }
    for list in [
        "inbox",
        "why",
        "model list",
        "workflow list",
        "user list",
        "service-account list",
        "schedule list",
        "knowledge list",
        "sandbox list",
        "settings",
        "github rules",
        "github deliveries",
        "marketplace search",
        "outbox list --buried",
    ] {
        let printed = in_clone(&db, &words(&format!("{list} --json")))?
            .ok()
            .stdout;
        let from_clone: Vec<Value> = serde_json::from_str(&printed)?;
        let from_api: Vec<Value> = serde_json::from_value(admin.json(list)?)?;
        assert_eq!(from_api.len(), from_clone.len(), "{list}");
    }

    assert!(admin.ok(&format!("why {task}"))?.contains(&approval));
    let approve = format!("approve {}", short(&approval));
    admin
        .run(&format!("{approve} --as grace@example.org"))?
        .refused("you vote as yourself");
    assert_eq!(admin.ok(&approve)?, "Approved.");
    assert_eq!(status(&db.owner, task).await?, "TODO");

    let started = admin.ok("workflow run greet")?;
    let run_id = short(&started);
    assert!(
        admin
            .ok(&format!("workflow status {run_id}"))?
            .contains("hello")
    );
    assert!(
        admin
            .ok(&format!("workflow cancel {run_id}"))?
            .ends_with("CANCELLED")
    );
    Ok(())
}

#[tokio::test]
async fn following_a_log_prints_each_line_once_and_ends_with_the_task() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = Admin::new(&db, &api).await?;
    let agent = db.agent(&[]).await?;
    let id = create(&db.owner, json!({"title": "Talk"})).await?;
    let claim = claim(&db.owner, agent.id).await?.expect("a task");
    let (http, path) = (api.agent(&agent), format!("/api/tasks/{id}/logs"));
    let lines = |text| json!({"lease_token": claim.lease_token, "lines": [{"message": text}]});
    http.post(&path, lines("first")).await?.expect(200);

    let mut follow = admin.command(&format!("task logs {id} -f"))?;
    let mut child = follow
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()?;
    let mut output = BufReader::new(child.stdout.take().expect("a pipe"));
    let mut printed = String::new();
    output.read_line(&mut printed)?;
    http.post(&path, lines("second\u{1b}[2J"))
        .await?
        .expect(200);
    complete(&db.owner, &claim).await?;
    output.read_to_string(&mut printed)?;
    assert!(child.wait()?.success());
    let messages: Vec<_> = printed
        .lines()
        .filter_map(|it| it.rsplit(' ').next())
        .collect();
    assert_eq!(messages, ["first", "second"]);

    let printed = admin.ok(&format!("task logs {id} --json"))?;
    let last: Value = serde_json::from_str(printed.lines().last().expect("a line"))?;
    assert_eq!(last["message"], "second\u{1b}[2J");
    Ok(())
}

#[tokio::test]
async fn a_repeated_idempotency_key_creates_one_task() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = Admin::new(&db, &api).await?;
    let create = "task create Deploy --idempotency-key build-7";
    assert_eq!(admin.ok(create)?, admin.ok(create)?);
    Ok(())
}

#[test]
fn bash_completes_a_subcommand() -> Result<()> {
    let home = Folder::new()?;
    let script = run(&mut without_database(&home, &["completion", "bash"])?)?.ok();
    let script = home.write("devart.bash", script.stdout)?;
    let complete = r#"source "$0"; COMP_WORDS=(devart task cr); COMP_CWORD=2
        _devart devart cr task; echo "${COMPREPLY[@]}""#;
    let completed = run(Command::new("bash").args(["-c", complete, &script]))?;
    assert_eq!(completed.ok().stdout, "create\n");
    Ok(())
}
