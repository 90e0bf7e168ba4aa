//! `devart demo`: the main job, start to end, against the running installation. A real pull request
//! arrives as GitHub would deliver it, and a workflow reviews it. Another one does research. Then
//! an agent spends a budget to its end, another one runs in a sandbox what it does not trust, people
//! share workflows and agents, and devart's own documents answer a question. At the end work goes
//! on, and some of it waits for people.

// They panic when nobody reads, or the disk is full; `output` does not.
#![deny(clippy::print_stdout, clippy::print_stderr)]

#[macro_use]
extern crate devart_common;

mod agent;
mod alerts;
mod campaign;
mod delivery;
mod github;
pub mod history;
mod issue;
mod knowledge;
mod lossy_proxy;
mod marketplace;
mod money;
mod paid_sandbox;
mod policies;
mod present;
mod pull_request;
mod registered;
mod report;
mod research;
pub mod resident;
mod review;
mod run;
mod sandbox;
mod services;
mod steps;
mod support_task;
mod tools;
mod workflow;

use std::fs::File;

use anyhow::{Context, Result};
use devart_common::installation::Installation;
use devart_common::layout::Layout;
use devart_common::{database, output};
use devart_operator::api::Api;
use devart_operator::commands::token;
use devart_operator::people::Role;
use sqlx::Connection;

use alerts::Alerts;
use github::MockGithub;

/// Runs the main job, the research, the stories about money, a sandbox and the marketplace and a
/// search once, prints each step, and leaves work that goes on.
pub async fn run(layout: &Layout) -> Result<()> {
    let installation = Installation::open(layout)?;
    let admin = token::make(layout, Role::Admin, 1).await?;
    let admin = Api::new(installation.get("API_URL")?, &admin)?;
    let supervisor = admin.with_token(&token::make(layout, Role::Supervisor, 1).await?);
    knowledge::import(layout, &admin).await?;
    say!("");
    let mut support = tools::run(layout, &admin, &supervisor).await?;
    say!("");
    let refunds = policies::run(&admin, &supervisor, &mut support).await;
    support.stop().await;
    refunds?;
    say!("");
    review::run(layout, &admin, &supervisor).await?;
    say!("");
    research::run(layout, &admin).await?;
    say!("");
    let alerts = Alerts::open(layout).await?;
    let mut database = installation.connect().await?;
    money::run(&admin, &supervisor, alerts, &mut database).await?;
    say!("");
    sandbox::run(&admin, &supervisor, &mut database).await?;
    say!("");
    marketplace::run(layout, &supervisor).await?;
    say!("");
    knowledge::ask(&admin).await?;
    say!("");
    issue::run(layout, &admin, &supervisor).await?;
    say!("");
    present::run(layout, &admin, &supervisor).await
}

/// Runs the demo at the end of `devart up`, unless the database has tasks already. The terminal gets
/// a line for each scene, and the log `demo` every step.
pub async fn first_start(layout: &Layout, database_url: &str) -> Result<()> {
    let mut connection = database::connect(database_url)
        .await
        .context("connecting to the database")?;
    let has_tasks: bool = sqlx::query_scalar("select exists (select from devart.tasks)")
        .fetch_one(&mut connection)
        .await
        .context("looking for tasks")?;
    if has_tasks {
        if let Err(error) = issue::restore(layout, &mut connection).await {
            warn!("the demo's repository was not restored; run `make demo`: {error:#}");
        }
        return connection.close().await.context("closing the connection");
    }
    say!("\nThe console works already. A short demo now fills it:\n");
    if let Some(history) = history::make(&mut connection).await? {
        say!("{history}");
    }
    connection.close().await.context("closing the connection")?;
    let log = layout.log_file("demo");
    let file = File::create(&log).with_context(|| format!("writing {}", log.display()))?;
    output::divert(Some(file));
    let outcome = run(layout).await;
    output::divert(None);
    outcome.with_context(|| format!("the demo failed; its steps are in {}", log.display()))?;
    let installation = Installation::open(layout)?;
    let waiting = match MockGithub::find(layout, &installation)? {
        Some(_) => "a coding agent's diff for you to review",
        None => "requests for you to decide",
    };
    say!(
        "
Try this first:

  1. Open {} and log in as above. The inbox has {waiting}.
  2. Write an agent of your own in ten minutes: docs/guides/first-agent.md
  3. Or have a coding agent change your repository: docs/guides/first-diff.md

`make demo` runs the demo again and prints every step.",
        installation.get("API_URL")?
    );
    Ok(())
}
