//! `make demo` on a fresh installation, and once more; and what all of it has written.

use std::collections::BTreeSet;
use std::io::{Write, stderr};
use std::os::unix::fs::symlink;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use devart_stack::{ports, realtime};
use sqlx::{Connection, PgConnection};
use tokio::time::{sleep, timeout};

use super::Clone;
use crate::support::{browser, cluster, program};

/// The agent that the demo leaves, a part of the installation from then on.
const AGENT: &str = "demo-agent";

#[tokio::test]
async fn demo_succeeds_twice_despite_a_killed_agent() -> Result<()> {
    // As much as our services say. Others may tell their own secrets at such a level.
    let services = [
        "api", "gateway", "github", "kit", "notify", "openai", "rabbitmq", "realtime", "sandbox",
        "telegram",
    ];
    let services = services.map(|it| format!("devart_{it}=debug"));
    let level = format!("RUST_LOG='info,{}'\n", services.join(","));
    // A browser's clock goes through this half hour.
    let settings = format!("{level}API_CONSOLE_IDLE_MINUTES=30\n");
    let (clone, welcome) = start(&settings)?;
    assert!(clone.part(AGENT)?.is_null(), "nobody has asked for it yet");
    let mut said = String::new();
    for time in ["first", "second"] {
        if time == "second" {
            // The GitHub mock loses the repository of the waiting proposal.
            clone.must("devart down")?;
            clone.up("")?;
        }
        let told = clone.must("devart demo")?;
        let verified = match cfg!(no_namespaces) {
            true => "the change is not verified",
            false => "Verdict after the agent's repair: verified",
        };
        ensure!(told.contains(verified), "{told}");
        let totals = match cfg!(no_namespaces) {
            true => "3 assignments: 3 needs approval.",
            false => "5 assignments: 3 needs approval, 2 not needed.",
        };
        let mut rest = told.as_str();
        let mut expected = vec![
            "a supervisor approves send_email",
            "dies after it sent an email",
            "no second email, 3 model calls paid, 2 replayed",
            "a refund of $20 runs",
            "a supervisor approves issue_refund",
            "another $70 is denied",
            "GitHub delivers pull_request.opened",
            "task appears: CRITICAL \"Code Review",
            "dies during the summary task, after paying 0.0025",
            "step write of task",
            "was replayed, so its 0.0025",
            "approval is requested to publish exactly this",
            "a supervisor approves the review: it is APPROVED",
            "the pull request has this review, once",
            "at line ",
            "its check devart/code-review has ended: failure",
            "code-review, version 1",
            "COMPLETED",
            "summary",
            "0.0025 USD",
            "Research: a plan",
            "the summary says:",
            "research, version 1",
            "COMPLETED",
            "an agent spends a small budget",
            "a supervisor raises the budget",
            "and asks for a sandbox",
        ];
        expected.extend(in_sandboxes(&clone).await?);
        expected.extend([
            "devart/code-reviewer 1.0.0",
            "devart/research is installed",
            "a search of devart's own docs",
            "found by keyword search",
            "the agent has proposed a change",
            "Campaigns: one script",
            totals,
            "3 diffs wait for approval",
            "a comment on a pull request is waiting for your approval",
            "demo-agent is running",
        ]);
        for words in expected {
            let place = rest.find(words);
            let place =
                place.unwrap_or_else(|| panic!("the {time} time without {words:?}: {told}"));
            rest = &rest[place..];
        }
        said.push_str(&told);
    }
    let on_github = clone.must("devart logs github-stand-in -n 1000")?;
    assert_eq!(clone.must("devart logs github-mock -n 1000")?, on_github);
    ensure!(on_github.contains(" has a review:\n"), "{on_github}");
    work_goes_on(&clone).await?;
    // What people do with it, and then the same console with far more than they could look at.
    for file in ["journey.mjs", "many_rows.mjs"] {
        passes_in_browser(&clone, file).await?;
    }
    said.push_str(&clone.must("devart status; devart inbox; devart doctor || true; devart down")?);
    no_secret_is_written(&clone, &welcome, &said)
}

#[test]
fn first_start_prints_the_address_then_the_scenes_then_advice() -> Result<()> {
    let token = format!(
        "GITHUB_BRIDGE_TOKEN=github_pat_x\nGITHUB_API_URL=http://127.0.0.1:{}\n",
        ports::any_free()?
    );
    for (settings, scene, advice) in [
        ("", "becomes a diff", "has a coding agent's diff"),
        (
            token.as_str(),
            "Coding agents: skipped",
            "for you to decide",
        ),
    ] {
        let (clone, _) = start(settings)?;
        let told = clone.must("\"$PROGRAMS/devart\" up --no-setup")?;
        let address = clone.recorded("API_URL")?;
        let expected = [&address, "Tools: ", scene, "Try this first", advice];
        let places = expected.map(|it| told.find(it));
        assert!(places[0].is_some() && places.is_sorted(), "{told}");
        assert!(!told.contains("a supervisor approves"), "{told}");
    }
    Ok(())
}

/// Starts a clone that can run the demo, with this `.env`. Also returns what `devart up` printed.
fn start(settings: &str) -> Result<(Clone, String)> {
    let clone = Clone::make(0o755)?;
    let repository = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("..")
        .canonicalize()?;
    for folder in ["agents", "docs"] {
        symlink(repository.join(folder), clone.path(folder))?;
    }
    std::fs::write(clone.path(".env"), settings)?;
    let welcome = clone.up("")?;
    symlink(
        repository.join(".devart/venv").canonicalize()?,
        clone.path(".devart/venv"),
    )?;
    Ok((clone, welcome))
}

/// What the demo shows of sandboxes. Where the machine lets nobody make one, it says so.
async fn in_sandboxes(clone: &Clone) -> Result<Vec<&'static str>> {
    let mut database = PgConnection::connect(&clone.recorded("DATABASE_URL")?).await?;
    let trouble = "select r.trouble from devart_private.sandbox_runners r";
    let trouble: Option<String> = sqlx::query_scalar(trouble).fetch_one(&mut database).await?;
    if let Some(trouble) = trouble {
        // Past what the test harness keeps to itself.
        writeln!(stderr(), "\nNOT TESTED, no sandboxes here: {trouble}")?;
        return Ok(vec!["there is no sandbox"]);
    }
    Ok(vec![
        "/healthz is reachable from this machine",
        "the script ran, and its network request was blocked",
        "and its lease expires",
        "the agent's next command is refused (409)",
        "its sandbox is TERMINATED: the lease of its task has ended",
        "pays 0.001 USD for each second",
        "the sandbox is SUSPENDED (budget exceeded",
        "the sandbox is RUNNING again, with its files: half of it",
    ])
}

/// What people find afterwards: each thing once, however often the demo was shown, and an agent that
/// goes on when they have decided, and takes what they ask of it.
async fn work_goes_on(clone: &Clone) -> Result<()> {
    let inbox = clone.must("devart inbox")?;
    // An id, and below it what it is.
    // A proposal has its title on a third line too.
    let lines = inbox.lines().filter(|it| !it.contains("have no name: "));
    let things: Vec<_> = lines.clone().zip(lines.skip(1)).collect();
    let mut ids = Vec::new();
    for title in [
        "Comment on",
        "Draw a banner",
        "devart-examples/greeter#",
        "Send the new prices",
    ] {
        let title = format!("    {title}");
        let mut found = things.iter().filter(|(_, it)| it.starts_with(&title));
        let (head, _) = found.next().with_context(|| format!("{title}: {inbox}"))?;
        ensure!(found.next().is_none(), "{title} twice: {inbox}");
        ids.push(head.split(' ').next().context("an id")?);
    }
    // Who signs in may decide, since others have asked.
    for id in &ids[..3] {
        clone.must(&format!("devart approve {id} --as admin@devart.local"))?;
    }
    let mut database = PgConnection::connect(&clone.recorded("DATABASE_URL")?).await?;
    let ask = "select devart.create_task('Say hello', required_capabilities => '{demo}')";
    sqlx::query(ask).execute(&mut database).await?;
    let all_done = async {
        loop {
            let done: i64 = sqlx::query_scalar(
                "select count(*) from devart.tasks t
                 where t.status = 'DONE'
                   and t.title ~ '^(Comment on devart-examples|Draw a banner|Say hello)|greeter#'",
            )
            .fetch_one(&mut database)
            .await?;
            if done == 4 {
                return anyhow::Ok(());
            }
            sleep(Duration::from_millis(100)).await;
        }
    };
    let all_done = timeout(Duration::from_secs(60), all_done).await;
    all_done.context("the demo's agent has not done its tasks")?
}

/// In the console, with the login that `devart up` has printed, and an agent of the Python SDK.
async fn passes_in_browser(clone: &Clone, file: &str) -> Result<()> {
    let mut script = browser::script(file)?;
    for name in ["API_URL", "ADMIN_EMAIL", "ADMIN_PASSWORD", "DATABASE_URL"] {
        script.env(name, clone.recorded(name)?);
    }
    script
        .env("PSQL", cluster::shared().postgres().bin("psql"))
        .env("DEVART", program::path("devart")?)
        .env("REALTIME_PID", clone.process(realtime::PART)?.to_string());
    browser::passes(script).await
}

/// Neither by the services and servers nor by the commands: what was made up for this installation,
/// keys of agents, tokens and hashes of passwords.
fn no_secret_is_written(clone: &Clone, welcome: &str, said: &str) -> Result<()> {
    let secrets = clone.secrets()?;
    // With which people log in.
    let password = BTreeSet::from(["ADMIN_PASSWORD".to_owned()]);
    assert_eq!(secrets.told_by(welcome), password, "devart up");
    assert_eq!(secrets.told_by(said), BTreeSet::new(), "the commands");
    let mut written = BTreeSet::new();
    for entry in std::fs::read_dir(clone.path(".devart/log"))? {
        let file = entry?.path();
        let log = String::from_utf8_lossy(&std::fs::read(&file)?).into_owned();
        assert_eq!(secrets.told_by(&log), BTreeSet::new(), "{}", file.display());
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        written.extend((!log.is_empty()).then(|| name.into_owned()));
    }
    for log in [
        "api.log",
        "github.log",
        "rabbitmq-bridge.log",
        "telegram.log",
    ] {
        ensure!(written.contains(log), "{log} is not among {written:?}");
    }
    Ok(())
}
