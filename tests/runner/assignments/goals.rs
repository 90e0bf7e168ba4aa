//! An assignment's goal, on the base and in each verification.

use anyhow::Result;
use serde_json::{Value, json};

use super::{CALL_MODEL, REPOSITORY, Site, assert_has};
use crate::support::cli::Folder;

/// It also writes a file, which must not be proposed.
const GOAL: &str = "touch litter; ! git grep -n old -- code";

/// An agent that acts on a word of its first prompt, and counts its runs.
const AGENT: &str = r#"
    cd "$DEVART_STATE_DIR"; cat >prompt; echo >>session; [ -e first ] || cp prompt first
    said="$(wc -l <session) $(cat prompt)"; word=$(grep -o 'Lazy\|Idle\|Wrong' first | head -1); cd -
    case $word:$said in
        Lazy:1*'its goal'*'git grep -n old'*) ;;
        Lazy:2*'git sees no change'*code:1:old*) echo older >code ;;
        Lazy:3*'tests passed'*'goal failed'*) echo new >code ;;
        Lazy:*) echo 'unexpected prompt' >code ;;
        Wrong:*) echo older >code ;;
    esac >/dev/null; echo Done."#;

impl Site {
    async fn for_goals() -> Result<Self> {
        Self::with_scripts("setup: export STAGE=ready\nverify:\n  tests: test -s code\n").await
    }

    async fn with_scripts(file: &str) -> Result<Self> {
        let home = Folder::new()?;
        home.write(
            "agent/run",
            format!("{CALL_MODEL}\n{{ {AGENT}\n}} | tail -1"),
        )?;
        let files = json!({"code": "old\n", "other": "", ".github/devart.yml": file});
        let site = Self::start(home, "/bin".as_ref(), files).await?;
        site.allow_assignments("--no-approval --ready")?;
        Ok(site)
    }

    fn assign(&self, prompt: &str, goal: &str, more: &str) -> Result<String> {
        let call = format!("devart.assign('{prompt}', '{REPOSITORY}', goal => $g${goal}$g${more})");
        self.sql(&format!("select {call} ->> 'id'"))
    }

    async fn end_of(&self, id: &str) -> Result<Value> {
        self.until(&format!(
            "select finished_at is not null from devart.tasks where id = '{id}'"
        ))
        .await;
        self.assignment(id)
    }

    fn verification(&self, id: &str) -> Result<Value> {
        let text = self.sql(&format!(
            "select devart.proposal(p.id) -> 'verification' from devart_private.proposals p
             join devart.tasks t on t.id = p.task_id where t.parent_task_id = '{id}'
             order by p.created_at desc limit 1"
        ))?;
        Ok(serde_json::from_str(&text)?)
    }

    fn pull_request(&self, id: &str) -> Result<Value> {
        let number = self.assignment(id)?["pull_request"]["number"].take();
        Ok(self.github.seen()[format!("{REPOSITORY}#{number}")]["issue"].take())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_goal_that_is_met_broken_or_only_tried_calls_no_model() -> Result<()> {
    let site = Site::for_goals().await?;
    let met = site.assign("Lazy", "test $STAGE = ready && ! git grep -n gone", "")?;

    // An SDK asks for a model before its checkout. A task token cannot report the goal.
    let sdk = r#"
        key=$(psql "$DATABASE_URL" -Atc "select devart.register_agent('sdk', '{coding}') ->> 'api_key'")
        post() { curl -sS "$DEVART_API_URL/api/tasks/$1" -H "${3:-X-Agent-Key: $key}" --json "$2"; }
        field() { grep -o "\"$1\":\"[^\"]*" | head -1 | cut -d '"' -f 4; }
        claimed=$(post claim '{"wait_seconds": 20}')
        id=$(field task_id <<<"$claimed") lease="\"lease_token\": \"$(field lease_token <<<"$claimed")\""
        run='"run": {"stage": "goal", "name": "goal", "command": "", "exit_code": 0, "seconds": 0}'
        post $id/goal "{$lease, $run}" "Authorization: Bearer $(post $id/token "{$lease}" | field token)"
        post $id/gateway "{$lease}""#;
    assert_has(
        &site.sh(sdk)?.ok().stdout,
        &[r#""status":403"#, "lease_lost", "it has a goal"],
    );
    // Without a sandbox, the runner runs no goals.
    let mut runner = site.start_agent("--no-sandbox")?;
    site.until(
        "select count(*) = 2 from devart_private.declined_tasks where reason ~ '--no-sandbox'",
    )
    .await;
    runner.kill().await?;
    site.expire_leases().await;

    let _runner = site.start_agent("--concurrency 2")?;
    let dry = site.assign(
        "Lazy",
        "! git grep -n old; ! git grep -n gone",
        ", dry_run => true",
    )?;
    let mut broken = Vec::new();
    for (goal, cause) in [
        ("! git grep --typo old", "exited with 129"),
        ("test -z \"$(missing)\"", "missing: command not found"),
        ("sed -i s/old/new/ code", "it changed tracked files: code"),
        (
            "! git grep -n \"$DEVART_VAR_NAME\"",
            "DEVART_VAR_NAME is not set",
        ),
    ] {
        broken.push((
            site.assign("Lazy", goal, "")?,
            ["The goal is broken", cause],
        ));
    }
    assert_eq!(site.end_of(&met).await?["outcome"], "not_needed");
    assert_eq!(site.end_of(&dry).await?["outcome"], "needed");
    for (id, causes) in broken {
        let ended = site.end_of(&id).await?;
        assert_eq!(ended["status"], "FAILED", "{ended}");
        assert_has(&ended["error"].to_string(), &causes);
    }
    assert_eq!(site.provider.served().calls, 0);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_goal_is_judged_on_the_committed_files_whatever_setup_does() -> Result<()> {
    let site = Site::with_scripts("setup: echo new >code; git rm -q other; touch made\n").await?;
    let refusal = site.sh(&format!(
        "devart assign Lazy --repo {REPOSITORY} --goal '! node check.js' 2>&1"
    ))?;
    assert_has(&refusal.stdout, &["negates `node`", "! COMMAND | grep"]);
    let _runner = site.start_agent("--concurrency 2")?;
    let needed = site.assign("Lazy", "! git grep -n old\r", ", dry_run => true")?;
    let met = site.assign("Lazy", "git ls-files | grep other && ls made other", "")?;
    let generated = "echo new >code && git diff --exit-code";
    let stale = site.assign("Lazy", generated, ", dry_run => true")?;
    assert_eq!(site.end_of(&needed).await?["outcome"], "needed");
    assert_eq!(site.end_of(&stale).await?["outcome"], "needed");
    assert_eq!(site.end_of(&met).await?["outcome"], "not_needed");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn an_agent_that_only_says_done_is_asked_to_meet_the_goal() -> Result<()> {
    let site = Site::for_goals().await?;
    let _runner = site.start_agent("--concurrency 3")?;
    let [lazy, idle, wrong] = ["Lazy", "Idle", "Wrong"].map(|it| site.assign(it, GOAL, ""));
    let (lazy, idle, wrong) = (lazy?, idle?, wrong?);
    let summary = |it: Value| {
        json!([
            it["status"],
            it["goal"]["status"],
            it["repairs"],
            it["also_fails_without_change"]
        ])
    };

    site.until_assignment(&lazy, "in_review").await;
    assert_eq!(
        summary(site.verification(&lazy)?),
        json!(["passed", "met", 2, false])
    );
    let pull = site.pull_request(&lazy)?;
    assert_eq!(pull["draft"], false, "{pull}");
    assert_has(&pull["body"].to_string(), &["meets the assignment's goal"]);
    let changes = format!(
        "diff --name-only main {}",
        pull["branch"].as_str().unwrap_or_default()
    );
    assert_eq!(site.git(&changes)?, "code");

    assert_eq!(site.end_of(&idle).await?["status"], "FAILED");

    site.until_assignment(&wrong, "needs_approval").await;
    assert_eq!(
        summary(site.verification(&wrong)?),
        json!(["failed", "failed", 1, false])
    );
    let diff = site.sh(&format!("devart task diff {wrong}"))?.ok().stdout;
    assert_has(&diff, &["The goal is NOT MET", "> code:1:older"]);
    let asked = site.sql("select detail -> 'proposal' from devart.approvals")?;
    assert_has(
        &asked,
        &["Verdict: failed. Tests were not counted. Repairs: 1. The goal is not met."],
    );
    let inbox = site.sh(&format!("devart inbox {wrong}"))?.ok().stdout;
    assert_has(&inbox, &["The goal is NOT MET"]);
    site.sh(&format!("devart approve --task {wrong}"))?.ok();
    site.until_assignment(&wrong, "in_review").await;
    let pull = site.pull_request(&wrong)?;
    assert_eq!(pull["draft"], true, "{pull}");
    assert_has(
        &pull["body"].to_string(),
        &["does not meet the assignment's goal"],
    );
    assert!(!pull.to_string().contains("git grep"), "{pull}");
    assert_eq!(site.provider.served().calls, 3 + 2 + 2);

    // Once the pull request exists, a missed goal is neither repaired nor a failure.
    site.home.write("agent/run", "echo old again >code")?;
    site.sql(&format!(
        "select devart.continue_assignment('{lazy}', 'Keep the old name.')"
    ))?;
    site.until("select count(*) = 3 from devart_private.proposals where state = 'published'")
        .await;
    assert_eq!(
        summary(site.verification(&lazy)?),
        json!(["passed", "failed", 0, false])
    );
    assert_has(
        &site.pull_request(&lazy)?["body"].to_string(),
        &["does not meet"],
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_base_that_is_fixed_during_a_wait_or_before_a_retry_calls_no_model() -> Result<()> {
    let site = Site::for_goals().await?;
    site.home
        .write("agent/run", format!("echo done >other\n{CALL_MODEL}"))?;
    let _runner = site.start_agent("--concurrency 3")?;
    let (no_old, no_money) = ("! git grep -n old -- code", ", budget_usd => 0");
    let fixed = site.assign("Fix", no_old, no_money)?;
    let still_needed = site.assign("Fix", "git grep -q done -- other", no_money)?;
    let rejected = site.assign("Fix", no_old, "")?;
    for id in [&fixed, &still_needed, &rejected] {
        site.until_assignment(id, "needs_approval").await;
    }
    site.sql(
        "select devart.decide_approval(approval_id, 'reject', 'No.') from devart_private.proposals",
    )?;
    assert_eq!(site.end_of(&rejected).await?["outcome"], "declined");
    let paid = site.provider.served().calls;

    let push = json!({"action": "push", "repository": REPOSITORY, "files": {"code": "new\n"}});
    site.github.act(push)?;
    site.sql(&format!("select devart.retry_task('{rejected}')"))?;
    site.sql(
        r#"select devart.update_budget(id, '{"budget_usd": 5}') from devart.budgets
           where scope = 'task' and budget_usd = 0"#,
    )?;
    site.approve_all()?;
    for id in [&fixed, &rejected] {
        assert_eq!(site.end_of(id).await?["outcome"], "not_needed");
    }
    site.until_assignment(&still_needed, "in_review").await;
    assert_eq!(site.provider.served().calls, paid + 1);
    Ok(())
}
