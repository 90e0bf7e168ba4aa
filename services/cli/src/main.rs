//! The `devart` command: reads its arguments and calls the library.

use std::ffi::OsString;
use std::process::ExitCode;

use anyhow::Result;
use clap::{Parser, Subcommand};
use devart_common::layout::Layout;
use devart_common::{output, say, warn};
use devart_operator::commands::{
    agent, approval, backup, costs, github, knowledge, marketplace, migrate, model, outbox,
    restore, sandbox, schedule, service_account, settings, stop, telegram, token, user, why,
    workflow,
};
use devart_operator::names;
use devart_operator::people::Role;
use devart_stack::commands::{doctor, down, stand_in, status, up, with_assertions};
use devart_stack::{logs, setup, supervisor};
use nix::sys::stat::{Mode, umask};

/// One command to a working control plane for GenAI agents.
#[derive(Parser)]
#[command(name = "devart", version)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Install, build, start and migrate everything; print addresses and login
    Up {
        /// Stay in front and show the servers' logs; Ctrl-C stops everything
        #[arg(long)]
        foreground: bool,
        /// Do not run the demo, even on an empty database
        #[arg(long)]
        no_demo: bool,
        /// Install and compile nothing: the programs beside this one are taken as they are
        #[arg(long)]
        no_setup: bool,
    },
    /// Stop everything that `up` started
    Down,
    /// Install and build everything, start nothing
    Setup {
        /// Also what the tests need
        #[arg(long)]
        tests: bool,
    },
    /// Show the health of each part
    Status,
    /// Say what is wrong and the command that mends it
    Doctor,
    #[command(about = logs::about())]
    Logs {
        /// Which log
        name: String,
        /// Go on with what is added
        #[arg(short, long)]
        follow: bool,
        /// How many lines to begin with
        #[arg(short = 'n', long, default_value_t = 50)]
        lines: usize,
    },
    /// Bring a database to the current schema
    Migrate {
        /// Owner's connection string; by default DATABASE_URL, or this clone's database
        #[arg(long)]
        database_url: Option<String>,
    },
    /// Write the database and its roles to a new folder, with pg_dump
    Backup(backup::Backup),
    /// Restore a backup, also on a new server: roles, pg_restore, then migrate
    Restore(restore::Restore),
    /// Print the whole schema as one SQL script
    Schema,
    /// Print a JWT for the role's own account
    Token {
        #[arg(long)]
        role: Role,
        /// How long it is valid, a year at most
        #[arg(long, default_value_t = 12, value_parser = clap::value_parser!(u32).range(1..=token::MOST_HOURS))]
        hours: u32,
    },
    /// Agents
    #[command(subcommand)]
    Agent(Agent),
    /// Models that the gateway can call: add, list, remove
    #[command(subcommand)]
    Model(model::Model),
    /// Where agents run what they do not trust: list, request, run, logs, extend, stop
    #[command(subcommand)]
    Sandbox(sandbox::Sandbox),
    /// Accounts of scripts and their keys: add, list, rotate, revoke, remove
    #[command(subcommand)]
    ServiceAccount(service_account::ServiceAccount),
    /// Accounts of people: add, invite, role, reset, list, remove
    #[command(subcommand)]
    User(user::User),
    /// Messages on their way outside: list, replay, purge
    #[command(subcommand)]
    Outbox(outbox::Outbox),
    /// Workflows and their runs: apply, diff, list, show, run, status, cancel, retry, fork
    #[command(subcommand)]
    Workflow(workflow::Workflow),
    /// What starts workflows by the clock: add, list, next, starts, pause, resume, remove
    #[command(subcommand)]
    Schedule(schedule::Schedule),
    /// Workflows and agents to share: publish, search, show, install, yank, deprecate, restore, card
    #[command(subcommand)]
    Marketplace(marketplace::Marketplace),
    /// Documents that people and agents search in: import, search, list, remove
    #[command(subcommand)]
    Knowledge(knowledge::Knowledge),
    /// What can be changed while devart runs: get, set, reset; without one of them, all settings
    Settings {
        #[command(subcommand)]
        command: Option<settings::Settings>,
    },
    /// Pull requests: rules, deliveries, redeliver, app-manifest
    #[command(subcommand)]
    Github(github::Github),
    /// Who people are at Telegram
    #[command(subcommand)]
    Telegram(telegram::Telegram),
    /// Show what waits for people: approvals with their exact actions
    Inbox(approval::Inbox),
    /// Approve what waits for people
    Approve(approval::Approve),
    /// Reject it, and say why
    Reject(approval::Refuse),
    /// Send it back, and say what should be otherwise
    Revise(approval::Refuse),
    /// Give somebody's vote on it to somebody else
    Delegate(approval::Delegate),
    /// Stop everything: nothing is handed out and no money spent until `resume`
    Stop(stop::Stop),
    /// Pause one agent, service, run or task
    Pause(stop::Pause),
    /// Let everything go on, or what was paused
    Resume(stop::Resume),
    /// Show what work costs, what it will, and which tasks stand out; or all about one task
    Costs(costs::Costs),
    /// Say why a task is not done; without one, which tasks are stuck
    Why(why::Why),
    /// Run the main job (a workflow reviews a pull request, its agent dies), spend a budget to its
    /// end, and leave work that goes on
    Demo,
    /// Stand in for the system outside of a bridge (what `up` starts as long as none is chosen)
    #[command(hide = true)]
    StandIn {
        /// The bridge, or `mail`
        bridge: String,
        #[arg(long)]
        port: u16,
    },
    /// Be the agent that the demo leaves (what the supervisor runs)
    #[command(hide = true)]
    DemoAgent,
    /// Run a command with a PostgreSQL that has assertions (what `make test-assertions` does)
    #[command(hide = true)]
    WithAssertions {
        #[arg(required = true, trailing_var_arg = true)]
        command: Vec<OsString>,
    },
    /// Own the servers (what `up` starts in the background)
    #[command(hide = true)]
    Supervise {
        #[arg(long)]
        echo: bool,
    },
}

#[derive(Subcommand)]
enum Agent {
    /// Register an agent and print its key, which is shown only now
    Register {
        #[arg(value_parser = names::name)]
        name: String,
        /// What it can do; may be given several times
        #[arg(long = "capability", value_parser = names::name)]
        capabilities: Vec<String>,
    },
}

fn main() -> ExitCode {
    // What is private has a mode of its own. The rest must be readable for the servers' users, also
    // when a narrow umask would close it.
    umask(Mode::S_IWGRP | Mode::S_IWOTH);
    let done = match Arguments::parse().command {
        // It brings a runtime of its own, on this thread.
        Command::Supervise { echo } => Layout::find().and_then(|it| supervisor::run(&it, echo)),
        command => run(command),
    };
    match done {
        Ok(()) if output::failure().is_some() => {
            let why = output::failure().unwrap_or_default();
            warn!("devart: not everything could be printed: {why}");
            ExitCode::FAILURE
        }
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // The causes in one sentence; a backtrace would help nobody here.
            warn!("devart: {error:#}");
            ExitCode::FAILURE
        }
    }
}

#[tokio::main]
async fn run(command: Command) -> Result<()> {
    match command {
        Command::Up {
            foreground,
            no_demo,
            no_setup,
        } => {
            let layout = Layout::find()?;
            let options = up::Options {
                foreground,
                setup: !no_setup,
            };
            let demonstrate = async |database_url: &str| match no_demo {
                true => Ok(()),
                false => devart_demo::first_start(&layout, database_url).await,
            };
            up::run(&layout, options, demonstrate).await
        }
        Command::Down => down::run(&Layout::find()?),
        Command::Setup { tests } => setup::run(&Layout::find()?, tests).map(drop),
        Command::Status => status::run(&Layout::find()?).await,
        Command::Doctor => doctor::run(&Layout::find()?).await,
        Command::Logs {
            name,
            follow,
            lines,
        } => logs::show(&Layout::find()?, &name, lines, follow),
        Command::Migrate { database_url } => migrate::run(database_url).await,
        Command::Backup(it) => backup::run(it).await,
        Command::Restore(it) => restore::run(it).await,
        Command::Schema => print_schema(),
        Command::Token { role, hours } => print(token::make(&Layout::find()?, role, hours).await),
        Command::Agent(Agent::Register { name, capabilities }) => {
            print(agent::register(&name, &capabilities).await)
        }
        Command::User(command) => user::run(command).await,
        Command::Model(command) => model::run(command).await,
        Command::Sandbox(command) => sandbox::run(command).await,
        Command::ServiceAccount(command) => service_account::run(command).await,
        Command::Outbox(command) => outbox::run(command).await,
        Command::Workflow(command) => workflow::run(command).await,
        Command::Schedule(command) => schedule::run(command).await,
        Command::Marketplace(command) => marketplace::run(command).await,
        Command::Knowledge(command) => knowledge::run(command).await,
        Command::Settings { command } => settings::run(command).await,
        Command::Github(command) => github::run(command).await,
        Command::Telegram(it) => telegram::run(&it).await,
        Command::Inbox(it) => approval::inbox(&it).await,
        Command::Approve(it) => approval::approve(&it).await,
        Command::Reject(it) => approval::reject(&it).await,
        Command::Revise(it) => approval::revise(&it).await,
        Command::Delegate(it) => approval::delegate(&it).await,
        Command::Stop(it) => stop::stop(&it).await,
        Command::Pause(it) => stop::pause(&it).await,
        Command::Resume(it) => stop::resume(&it).await,
        Command::Costs(it) => costs::run(&it).await,
        Command::Why(it) => why::run(&it).await,
        Command::Demo => devart_demo::run(&Layout::find()?).await,
        Command::DemoAgent => devart_demo::resident::run().await,
        Command::WithAssertions { command } => with_assertions::run(&Layout::find()?, &command),
        Command::StandIn { bridge, port } => stand_in::run(&bridge, port).await,
        Command::Supervise { .. } => unreachable!("main runs it without this runtime"),
    }
}

fn print_schema() -> Result<()> {
    output::print(&devart_migrate::script()?);
    Ok(())
}

fn print(line: Result<String>) -> Result<()> {
    say!("{}", line?);
    Ok(())
}
