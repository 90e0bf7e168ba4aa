//! Policies as an admin uses them: in a file, in the inbox, and with `devart policy`.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{Admin, short, words};
use crate::support::api::Api;
use crate::support::cli::{Ran, command, in_clone, run};
use crate::support::http::Http;
use crate::support::queue::claim;
use crate::support::{Database, run_sql};

/// Written as an export writes it.
const FILE: &str = "\
version: 1
projects:
  default:
    policies:
      monthly:
        else: ask
        tools: [refund]
        total:
          max: 100
          per: customer
          period: month
          sum: args.dollars
      no-wires:
        else: deny
        require: false
        tools: [wire]
";

/// An agent that works on a task of the customer `grace`.
struct Work {
    agent: Http,
    task: String,
    lease: Value,
}

impl Work {
    async fn start(db: &Database, api: &Api, admin: &Admin) -> Result<Self> {
        let task = admin.ok("task create Help --customer grace")?;
        let agent = db.agent(&[]).await?;
        let claimed = claim(&db.owner, agent.id).await?.context("a task")?;
        Ok(Self {
            agent: api.agent(&agent),
            task,
            lease: json!(claimed.lease_token),
        })
    }

    /// Begins a call, finishes it if it may run, and returns its verdict.
    async fn call(&self, tool: &str, dollars: &str) -> Result<Value> {
        let path = format!("/api/tasks/{}/tool-calls", self.task);
        let call = json!({
            "lease_token": self.lease, "tool": tool, "occurrence": 1, "effect": "once",
            "arguments": format!(r#"{{"dollars":{dollars}}}"#),
        });
        let permit = self.agent.post(&path, call).await?.expect(200);
        if let ("run", Some(id)) = (text(&permit["verdict"]), permit["call_id"].as_str()) {
            let end = json!({"lease_token": self.lease, "result": "1"});
            let path = format!("{path}/{id}/finish");
            self.agent.post(&path, end).await?.expect(204);
        }
        Ok(permit["verdict"].clone())
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn with_file(admin: &Admin, command: &str, file: &str) -> Result<Ran> {
    admin.run(&format!("{command} {}", admin.home.write("p.yaml", file)?))
}

#[track_caller]
fn assert_has(output: &str, parts: &[&str]) {
    for part in parts {
        assert!(output.contains(part), "no {part:?} in:\n{output}");
    }
}

#[tokio::test]
async fn a_policy_is_applied_explained_tested_reset_and_removed() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = Admin::new(&db, &api).await?;
    let http = api.anonymous.with_token(&admin.token);
    let direct = |line: &str| anyhow::Ok(in_clone(&db, &words(line))?.ok().stdout);

    let mut blocks = include_str!("../../../docs/guides/issues.md").split("```");
    let guide = blocks.find_map(|it| {
        it.strip_prefix("yaml\n")
            .filter(|it| it.contains("policies:"))
    });
    let diff = with_file(&admin, "config diff", guide.unwrap_or_default())?.ok();
    assert_has(&diff.stdout, &["no-migrations"]);
    assert!(!diff.stderr.contains("publish_change"), "{}", diff.stderr);

    let diff = with_file(&admin, "config diff", FILE)?.ok();
    assert_has(&diff.stderr, &["line 13: ", "wire matches no tool"]);
    with_file(&admin, "config apply", FILE)?.ok();
    assert_has(&admin.run("config export")?.ok().stdout, &[FILE]);
    let listed = admin.run("policy list")?.ok();
    let total = "args.dollars <= 100 per customer a month";
    assert_has(&listed.stdout, &[total, "no-wires"]);
    assert_has(&listed.stderr, &["warning: no-wires: the pattern wire"]);
    let doctor = run(command(&db.url(), &["doctor"])?
        .current_dir(admin.home.path(""))
        .env_remove("DEVART_ROOT")
        .env("DEVART_ENV_DIR", admin.home.path("etc")))?;
    assert_has(&doctor.stdout, &["default/no-wires: the pattern wire"]);
    assert_has(&direct("recovery status")?, &["may be too low"]);

    let work = Work::start(&db, &api, &admin).await?;
    assert_eq!(work.call("refund", "60.000000000000000001").await?, "run");
    assert_ne!(work.call("wire", "5").await?, "run");
    assert_eq!(work.call("refund", "50").await?, "waiting");
    assert_eq!(api.metric("devart_tool_calls_denied_total").await?, 1.0);
    let calls = http.get("/api/tool-calls").await?.expect(200)["items"].take();
    assert_eq!(calls[0]["policies"][0]["name"], "monthly");
    assert_eq!(calls[1]["denied"], true);
    let activity = http.get("/api/tool-activity").await?.expect(200);
    assert_eq!(activity["items"][1]["denials"], 1);
    let facts = http.get("/api/policy-facts?tool=wire").await?.expect(200);
    assert_eq!(facts["facts"]["args"], json!({"dollars": 5}));

    let request = admin.json("inbox")?[0].take();
    assert_eq!(request["call"], "refund: 50, for grace");
    let inbox = format!("inbox {}", text(&request["id"]));
    for shown in [admin.ok(&inbox)?, direct(&inbox)?] {
        let figures = "amount 50, used 60.000000000000000001, max 100, for grace";
        let parts = ["refund: 50, for grace", "policy monthly asks", figures];
        assert_has(&shown, &parts);
    }
    let defaults = r#"{"close_account":true,"dollars":50}"#;
    sqlx::query("update devart.tool_calls set full_arguments = $1 where outcome = 'waiting'")
        .bind(defaults)
        .execute(&db.owner)
        .await?;
    let daily = json!({
        "tools": ["refund"], "with": {"most": "7"}, "else": "ask",
        "total": {"max": "most", "period": "day"},
    });
    let set = sqlx::query("select devart.set_policy('daily', $1)").bind(daily);
    set.execute(&db.owner).await?;
    for shown in [admin.ok(&inbox)?, direct(&inbox)?] {
        let total = "amount 1, used 0, max 7";
        assert_has(&shown, &[defaults, total, "daily reads most = 7"]);
    }
    let delete = sqlx::query("select devart.delete_policy('daily')");
    delete.execute(&db.owner).await?;
    let why = admin.ok(&format!("why {}", work.task))?;
    assert_has(&why, &["no-wires denied a call of wire in attempt 1: "]);
    let reject = format!("reject {} Much", text(&request["id"]));
    let supervisor = db.person("supervisor").await?.token().context("a token")?;
    run(admin.command(&reject)?.env("DEVART_TOKEN", supervisor))?.ok();

    let tested = with_file(&admin, "policy test", FILE)?.ok().stdout;
    let parts = [
        "match 3 calls",
        "1 allowed, 1 asked about, 1 denied",
        "monthly: matches 2 calls, asks about 1, denies 0",
        "users approved 0 and rejected 1",
        r#"refund {"close_account":true,"dollars":50}"#,
        "an estimate",
    ];
    assert_has(&tested, &parts);
    let bare = "\u{feff}policies:\r\n  small:\r\n    tools: [refund, gone]\r\n    else: deny\r\n    \
                require: args.dollars < 55\r\n";
    let tested = with_file(&admin, "policy test --json --since 1h", bare)?.ok();
    assert_eq!(serde_json::from_str::<Value>(&tested.stdout)?["denied"], 1);
    assert_has(
        &tested.stderr,
        &["line 2: policies.small: the pattern gone"],
    );
    with_file(&admin, "policy test", &bare.replace("args.", "arg."))?
        .refused("p.yaml: line 5: policies.small.require: ");
    with_file(&admin, "policy test", "version: 1")?.refused("has no policies");
    for command in ["policy test", "policy apply", "config diff"] {
        with_file(&admin, command, &FILE.replace("100", "args."))?
            .refused("line 9: projects.default.policies.monthly.total.max: ");
    }

    let daily = FILE.replace("period: month", "period: day");
    with_file(&admin, "config apply", &daily)?
        .refused("line 8: ")
        .refused("would restart the counts");
    let totals = admin.ok("policy totals monthly")?;
    assert_has(&totals, &["grace", "60.000000000000000001"]);
    let count = admin.json("policy totals")?[0].take();
    admin.run("policy reset monthly")?.refused("required");
    admin
        .run("policy reset monthly ada")?
        .refused("no such count");
    let reset = format!("policy reset monthly --id {}", short(text(&count["id"])));
    assert_eq!(admin.ok(&reset)?, "Reset 1 count of monthly.");
    let reset = admin.ok("policy reset monthly --all")?;
    assert_eq!(reset, "Reset 0 counts of monthly.");

    // A policy is replaced whole, but an omitted one is removed only with --prune.
    let (kept, _) = daily.split_once("      no-wires").context("a policy")?;
    let edited = kept.replace("          per: customer\n", "");
    with_file(&admin, "config apply", &edited)?.ok();
    let policies = admin.json("policy list")?;
    assert_eq!(policies[0]["definition"]["total"].get("per"), None);
    assert_eq!(policies[1]["name"], "no-wires");
    let pruned = with_file(&admin, "config apply --prune", &edited)?.ok();
    assert_has(&pruned.stderr, &["no-wires: removing a policy"]);
    assert_eq!(admin.json("policy list")?.get(1), None);

    let applied = with_file(&admin, "policy apply", bare)?.ok();
    assert_has(&applied.stderr, &["small: the pattern gone"]);
    admin.ok("policy remove monthly")?;
    assert_eq!(admin.json("policy list")?[0]["name"], "small");
    Ok(())
}

#[tokio::test]
async fn the_api_names_a_wrong_field_and_passes_on_the_marks_of_untrusted_input() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = Admin::new(&db, &api).await?;
    let http = api.anonymous.with_token(&admin.token);
    let policy = json!({"tools": ["t"], "else": "ask", "total": {"max": 1, "each": "customer"}});
    let refused = http.put("/api/policies/p", policy).await?.expect(422);
    assert_eq!(refused["field"], "total.each");
    let both = json!({"per": "grace", "all": true});
    http.post("/api/policies/p/reset", both).await?.expect(422);
    http.delete("/api/policies/p").await?.expect(404);
    let none = http.get("/api/policy-facts?tool=*").await?.expect(200);
    assert_eq!(none, json!({"facts": null}));

    let work = Work::start(&db, &api, &admin).await?;
    let path = format!("/api/tasks/{}/tool-calls", work.task);
    let call = json!({
        "lease_token": work.lease, "tool": "fetch", "arguments": "{}", "occurrence": 1,
        "untrusted": true,
    });
    let permit = work.agent.post(&path, call).await?.expect(200);
    let path = format!("{path}/{}/finish", text(&permit["call_id"]));
    let end = json!({"lease_token": work.lease, "result": "1"});
    work.agent.post(&path, end).await?.expect(204);
    let task = admin.json(&format!("task show {}", work.task))?;
    assert_eq!(task["trust"], "external");
    let task = admin.json("task create Email --untrusted")?;
    assert_eq!(task["trust"], "external");

    // The first call outlasts a batch, so the command must continue its test.
    let slow = "
        insert into devart.tool_calls (project_id, tool, arguments, effect, outcome)
        select project_id, 'wire', '{}', 'once', 'succeeded' from devart.tasks;
        create or replace function devart_private.was_untrusted(p_call devart.tool_calls)
        returns boolean language sql as $$
            select pg_sleep(case when exists (
                select from devart.tool_calls c where c.tool = 'wire' and c.id > p_call.id
            ) then 1 else 0 end) is null $$";
    run_sql(&mut db.session().await?, slow.to_owned()).await?;
    let file = "policies: {p: {tools: [wire], require: untrusted, else: deny}}";
    let tested = with_file(&admin, "policy test", file)?.ok();
    assert_has(&tested.stderr, &[" of 3 calls ..."]);
    assert_has(&tested.stdout, &["matches 2 calls, asks about 0, denies 2"]);
    Ok(())
}
