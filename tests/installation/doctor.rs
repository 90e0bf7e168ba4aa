//! Each way out that `devart doctor` prints about an installation leads out. (About the
//! machine: doctor_of_machine.rs.)

use std::collections::HashMap;
use std::env;
use std::net::TcpListener;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use devart_mocks::{github, mail, telegram};
use devart_stack::ports;

use super::{Clone, text};
use crate::support::wait::within;

/// How long until something that was broken is noticed.
const TIMEOUT: Duration = Duration::from_secs(60);

/// What is wrong, and what is to be done about it.
#[derive(Debug)]
pub(super) struct Finding {
    pub what: String,
    mend: String,
}

impl Finding {
    /// What doctor has said of a thing that is not well; none when it is.
    pub fn of(thing: &str, said: &str) -> Result<Option<Self>> {
        let mut lines = said.lines();
        let word = |line: &str, at: usize| line.split_whitespace().nth(at).map(str::to_owned);
        let is_about = |line: &&str| {
            matches!(word(line, 0).as_deref(), Some("BAD" | "hint"))
                && word(line, 1).as_deref() == Some(thing)
                // What every installation without systems of its own is told.
                && !line.contains("a mock of")
        };
        let Some(what) = lines.find(is_about) else {
            let is_well = said
                .lines()
                .any(|line| line.trim_start().starts_with(&format!("ok    {thing}")));
            ensure!(
                is_well || thing == "ports" || thing == "servers",
                "nothing about {thing}: {said}"
            );
            return Ok(None);
        };
        let next = lines.next().context("no way out")?;
        let (_, mend) = next.split_once(": ").context("no way out")?;
        Ok(Some(Self {
            what: what.to_owned(),
            mend: mend.trim().to_owned(),
        }))
    }

    /// The way out, up to the remark in brackets.
    pub fn command(&self) -> &str {
        self.mend.split("    (").next().unwrap_or_default()
    }

    /// The way out that the remark has, if it has one.
    pub fn other_command(&self) -> Option<&str> {
        self.mend.split_once("    (or: ")?.1.strip_suffix(')')
    }
}

impl Clone {
    /// What doctor says of a thing in the shell that `before` leaves.
    pub(super) fn finding(&self, thing: &str, before: &str) -> Result<Option<Finding>> {
        let said = text(&self.shell(&format!("{before}\ndevart doctor"))?);
        Finding::of(thing, &said)
    }

    /// Waits until doctor finds it: while servers start again, it may not see it yet.
    async fn found(&self, thing: &str) -> Finding {
        let look = async || self.finding(thing, "").ok().flatten();
        within(TIMEOUT, &format!("{thing} is found"), look).await
    }

    /// Waits until doctor finds it, then does what it says. Gives what was found.
    pub(super) async fn mend(
        &self,
        thing: &str,
        change: impl Fn(&str) -> String,
    ) -> Result<Finding> {
        let found = self.found(thing).await;
        let command = found.command();
        self.must(&change(command))
            .with_context(|| format!("{found:?}"))?;
        let left = self.finding(thing, "")?;
        ensure!(left.is_none(), "{command} did not help: {left:?}");
        Ok(found)
    }
}

pub(super) fn as_printed(command: &str) -> String {
    command.to_owned()
}

// The servers that play the outside answer while a command is waited for.
#[tokio::test(flavor = "multi_thread")]
async fn each_suggested_fix_works() -> Result<()> {
    let clone = Clone::make(0o755)?;
    let ports = super::free_ports()?;
    let found = clone
        .mend("servers", |command| format!("{ports} {command}"))
        .await?;
    assert!(found.what.contains("never started"), "{found:?}");
    clone.must("devart doctor")?;

    supervisor_is_killed(&clone).await?;
    port_is_taken(&clone).await?;
    passwords_differ(&clone).await?;
    secret_is_weak(&clone).await?;
    files_are_old(&clone).await?;
    library_is_not_loaded(&clone).await?;
    part_stands_still(&clone).await?;
    accounts_are_for_everybody(&clone).await?;

    let before = "export DEVART_PG=14";
    let found = clone
        .finding("packages", before)?
        .context("14 is refused")?;
    // Who chose a PostgreSQL for all of this does so again.
    let own = env::var("DEVART_PG").map(|it| format!("; export DEVART_PG={it}"));
    let then = format!("{before}; {}{}", found.mend, own.unwrap_or_default());
    let left = clone.finding("packages", &then)?;
    assert!(left.is_none(), "{then} did not help: {left:?}");
    clone.must("devart doctor && devart status")?;
    sandboxes_are_forbidden(&clone).await?;
    stand_ins_take_all(&clone).await
}

/// No command lifts that: the way out says why it is so.
async fn sandboxes_are_forbidden(clone: &Clone) -> Result<()> {
    if clone.finding("isolation", "")?.is_none() {
        clone.must(
            r#"cp .devart/bin/devart-sandbox .devart/bin/real
               printf '#!/bin/sh\nexec bwrap %s -- "$(dirname "$0")/real"\n' \
                   '--unshare-user --disable-userns --dev-bind / / --die-with-parent' \
                   > programs/devart-sandbox
               devart up"#,
        )?;
    }
    let found = clone.found("isolation").await;
    let log = clone.must(found.command())?;
    ensure!(
        log.contains("this machine cannot create sandboxes"),
        "{log}"
    );
    Ok(())
}

/// Servers on this machine play the systems outside.
async fn stand_ins_take_all(clone: &Clone) -> Result<()> {
    let (telegram, github) = (
        telegram::StandIn::start().await?,
        github::StandIn::start().await?,
    );
    let mail = mail::StandIn::start().await?;
    let values = HashMap::from([
        ("TELEGRAM_BOT_TOKEN", "123456:token-of-the-tests".to_owned()),
        ("TELEGRAM_CHAT_ID", "1".to_owned()),
        ("GITHUB_APP_ID", "1".to_owned()),
        ("GITHUB_APP_PRIVATE_KEY", github::private_key()),
        ("SMTP_URL", mail.url()),
        ("MAIL_FROM", "devart@example.org".to_owned()),
    ]);
    let (telegram, github) = (telegram.url(), github.url());
    let mut chosen = format!("TELEGRAM_API_URL={telegram}\nGITHUB_API_URL={github}\n");
    for name in clone.settings_asked_for()? {
        let value = values.get(name.as_str()).context(name.clone())?;
        chosen += &format!("{name}={value}\n");
    }
    std::fs::write(clone.path(".env"), chosen)?;
    clone.must("devart up")?;
    assert_eq!(clone.settings_asked_for()?, Vec::<String>::new());
    Ok(())
}

impl Clone {
    /// What is to be written into `.env` before `devart up`, as doctor says.
    fn settings_asked_for(&self) -> Result<Vec<String>> {
        let said = self.must("devart doctor")?;
        let ways = said.split("devart up    (after writing ").skip(1);
        let lists = ways.filter_map(|way| Some(way.split_once(" into .env)")?.0));
        Ok(lists
            .flat_map(|list| list.split(" and "))
            .map(str::to_owned)
            .collect())
    }
}

async fn supervisor_is_killed(clone: &Clone) -> Result<()> {
    clone.must("kill -KILL $(head -n 1 .devart/run/supervisor.pid)")?;
    clone.mend("supervisor", as_printed).await?;
    Ok(())
}

async fn port_is_taken(clone: &Clone) -> Result<()> {
    clone.must("devart down")?;
    let taken = TcpListener::bind(clone.recorded("API_BIND")?)?;
    let found = clone.found("ports").await;
    ensure!(found.mend.ends_with("(or stop that program)"), "{found:?}");
    drop(taken);
    clone.must("devart up && devart doctor && devart down")?;

    let taken = TcpListener::bind(clone.recorded("API_BIND")?)?;
    let another = ports::any_free()?;
    let found = clone
        .mend("ports", |command| {
            command.replace("NUMBER", &another.to_string())
        })
        .await?;
    assert!(found.what.contains("the API"), "{found:?}");
    drop(taken);
    Ok(())
}

/// The record has another password than a server, whichever of the two was changed.
async fn passwords_differ(clone: &Clone) -> Result<()> {
    for (name, part) in [
        ("DATABASE_URL", "postgres"),
        ("RABBITMQ_BRIDGE_URL", "rabbitmq"),
    ] {
        let url = clone.recorded(name)?;
        let (login, rest) = url.rsplit_once('@').context("a login")?;
        let (user, _) = login.rsplit_once(':').context("a password")?;
        clone.record(name, &format!("{user}:another-password@{rest}"))?;
        let found = clone.mend(part, as_printed).await?;
        assert!(found.what.contains("its password differs"), "{found:?}");
    }
    clone.must(
        r#". .devart/env && psql -X "$DATABASE_URL" -c "alter role devart password 'yet another'""#,
    )?;
    clone.mend("postgres", as_printed).await?;
    Ok(())
}

/// As an earlier version took it.
async fn secret_is_weak(clone: &Clone) -> Result<()> {
    clone.record("SUPABASE_JWT_SECRET", "hunter2")?;
    let refused = clone.shell("devart up")?;
    assert!(!refused.status.success());
    assert!(text(&refused).contains("has 7 bytes"), "{}", text(&refused));
    clone.mend("secret", as_printed).await?;
    assert_eq!(clone.recorded("SUPABASE_JWT_SECRET")?.len(), 64);
    Ok(())
}

async fn files_are_old(clone: &Clone) -> Result<()> {
    clone.must(
        r#". .devart/env && psql -X "$DATABASE_URL" -c "
           update devart_private.idempotent_files set sha256 = '' where name = 'privileges/grants.sql'""#,
    )?;
    clone.mend("migrations", as_printed).await?;
    Ok(())
}

async fn library_is_not_loaded(clone: &Clone) -> Result<()> {
    let pid = clone.process("postgres")?;
    clone.must(&format!(
        "sed -i /shared_preload_libraries/d .devart/state/postgres/data/devart.conf
         kill -INT {pid}"
    ))?;
    clone.mend("preload", as_printed).await?;
    Ok(())
}

/// It answers nothing, not even the request to end.
async fn part_stands_still(clone: &Clone) -> Result<()> {
    clone.must(&format!("kill -STOP {}", clone.process("telegram")?))?;
    clone
        .mend("telegram", |command| {
            // Stopping takes as long as it takes, and says whom it waited for.
            let (down, up) = command.split_once("; ").expect("two commands");
            format!("{down} | tee said && grep -q 'waiting for telegram' said && grep -q 'was killed: telegram' said && {up}")
        })
        .await?;
    Ok(())
}

async fn accounts_are_for_everybody(clone: &Clone) -> Result<()> {
    clone.must(
        r#". .devart/env && psql -X "$DATABASE_URL" -c "
           select devart.set_setting('sign_up_open', 'true')""#,
    )?;
    clone.mend("sign-up", as_printed).await?;
    Ok(())
}
