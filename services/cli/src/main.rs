//! The `devart` command: reads its arguments and calls the library.

mod embedded;
mod handover;
mod help;
mod scope;

use std::process::ExitCode;

use anyhow::Result;
use clap::parser::ValueSource;
use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use devart_cli::DevCommand;
use devart_common::layout::Layout;
use devart_common::{output, say};
use devart_deployment::commands::{doctor, init, status};
use devart_operator::commands::{
    agent, approval, assign, audit, backup, budget, call, campaign, checkout, config, costs, erase,
    github, group, key, knowledge, limit, login, marketplace, migrate, model, outbox, policy,
    project, recovery, repo, restore, retention, sandbox, schedule, service, service_account,
    settings, slack, stop, task, telegram, token, tool, user, webhook, whoami, why, workflow,
};
use devart_operator::people::Role;
use devart_operator::table::Format;
use devart_operator::{names, remote};

/// A control plane for GenAI agents, inside Postgres.
#[derive(Parser)]
#[command(name = "devart", version)]
struct Arguments {
    /// The project to work in
    #[arg(long, global = true, value_name = "NAME", display_order = 100)]
    #[arg(env = "DEVART_PROJECT", hide_env_values = true)]
    project: Option<String>,
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    #[command(flatten)]
    Dev(DevCommand),
    /// Prepare a database of your own, and write each service's environment
    Init(Box<init::Init>),
    /// Migrate a database to the current schema
    Migrate {
        /// Owner's connection string; by default DATABASE_URL, or this clone's database
        #[arg(long)]
        database_url: Option<String>,
    },
    /// Write the database and its roles to a new folder, with pg_dump
    Backup(backup::Backup),
    /// Restore a backup, also on a new server: roles, pg_restore, then migrate
    Restore(restore::Restore),
    /// Pause, resume or release the unfinished work of a restored database
    #[command(subcommand)]
    Recovery(recovery::Recovery),
    /// Print the whole schema as one SQL script
    Schema,
    /// Print a JWT for the role's own account
    Token {
        #[arg(long)]
        role: Role,
        /// Validity in hours, at most one year
        #[arg(long, default_value_t = 12, value_parser = clap::value_parser!(u32).range(1..=token::MOST_HOURS))]
        hours: u32,
    },
    /// Log in to an installation, so that commands use its API
    Login(login::Login),
    /// End the stored session
    Logout,
    /// Show the installation and the account that commands use
    Whoami(Format),
    /// Print a completion script for a shell
    Completion { shell: clap_complete::Shell },
    /// Ask a coding agent for a change to a repository
    Assign(Box<assign::Assign>),
    /// Make a local branch of an assignment's newest change, also before its approval
    Checkout {
        /// The id of an assignment or a turn, or its last 8 characters
        id: devart_operator::ids::GivenId,
    },
    /// Manage the repositories in which agents can work, and their rules
    #[command(subcommand)]
    Repo(repo::Repo),
    /// Review, correct, merge and close one change in many repositories
    #[command(subcommand)]
    Campaign(Box<campaign::Command>),
    /// Create, list, inspect, cancel and retry tasks
    #[command(subcommand)]
    Task(task::Task),
    /// Paid services and their budgets
    #[command(subcommand)]
    Service(service::Service),
    /// Budgets of agents, tasks, runs, users and the installation
    #[command(subcommand)]
    Budget(budget::Budget),
    /// Rate limits of keys, agents, projects, deployments and tool servers
    #[command(subcommand)]
    Limit(limit::Limit),
    /// The tools of MCP servers, and which of them need approval
    #[command(subcommand)]
    Tool(tool::Tool),
    /// Conditions and totals for tool calls: list, test, totals, reset
    #[command(subcommand)]
    Policy(policy::Policy),
    /// Gateway keys for yourself and for applications
    #[command(subcommand)]
    Key(key::Key),
    /// Register and manage agents
    #[command(subcommand)]
    Agent(Agent),
    /// Models that the gateway can call: add, list, test, remove
    #[command(subcommand)]
    Model(model::Model),
    /// List and show model calls, and correct the cost of a lost one
    #[command(subcommand)]
    Call(call::Call),
    /// Run untrusted code in sandboxes
    #[command(subcommand)]
    Sandbox(sandbox::Sandbox),
    /// Manage projects, their members, and billing users
    #[command(subcommand)]
    Project(project::Project),
    /// Manage service accounts and their keys
    #[command(subcommand)]
    ServiceAccount(service_account::ServiceAccount),
    /// Manage users and invitations
    #[command(subcommand)]
    User(user::User),
    /// Map the identity provider's groups to roles in projects
    #[command(subcommand)]
    Group(group::Group),
    /// Erase the content of a customer, task, call, user or tag
    Erase(erase::Erase),
    /// Show or change how long a project keeps its data
    Retention(retention::Retention),
    /// List, replay and purge outgoing messages and dead letters
    #[command(subcommand)]
    Outbox(outbox::Outbox),
    /// Apply and run workflows
    #[command(subcommand)]
    Workflow(workflow::Workflow),
    /// Run workflows on cron schedules
    #[command(subcommand)]
    Schedule(schedule::Schedule),
    /// Publish and install workflows and agents
    #[command(subcommand)]
    Marketplace(marketplace::Marketplace),
    /// Import and search documents
    #[command(subcommand)]
    Knowledge(knowledge::Knowledge),
    /// Export, compare and apply the configuration as a file
    #[command(subcommand)]
    Config(config::Config),
    /// Show or change runtime settings
    Settings {
        #[command(subcommand)]
        command: Option<settings::Settings>,
        #[command(flatten)]
        format: Format,
    },
    /// Manage GitHub rules, webhook deliveries and the GitHub App
    #[command(subcommand)]
    Github(github::Github),
    /// Send a project's events to other systems
    #[command(subcommand)]
    Webhook(webhook::Webhook),
    /// Link users to their Telegram accounts
    #[command(subcommand)]
    Telegram(telegram::Telegram),
    /// Connect a project to a Slack channel, and link your account
    #[command(subcommand)]
    Slack(slack::Slack),
    /// List pending approvals
    Inbox(approval::Inbox),
    /// Approve a request
    #[command(override_usage = approval::usage("approve", ""))]
    Approve(approval::Approve),
    /// Reject a request, with a reason
    #[command(override_usage = approval::usage("reject", " <WHY>"))]
    Reject(approval::Refuse),
    /// Send a request back for changes
    #[command(override_usage = approval::usage("revise", " <WHY>"))]
    Revise(approval::Refuse),
    /// Answer whether a task does the same work, or repeats a call
    Decide(approval::answers::Decide),
    /// Delegate a vote to another approver
    Delegate(approval::Delegate),
    /// Stop all claims and spending until `resume`
    Stop(stop::Stop),
    /// Pause one agent, service, run or task
    Pause(stop::Pause),
    /// Resume after `stop` or `pause`
    Resume(stop::Resume),
    /// Show costs, forecasts and anomalies, or the cost of one task
    Costs(costs::Costs),
    /// List or export the audit log
    Audit(audit::Audit),
    /// Explain why a task has not finished, or list stuck tasks
    Why(why::Why),
}

#[derive(Subcommand)]
enum Agent {
    /// Register an agent and print its key, which is shown only once
    Register {
        #[arg(value_parser = names::name)]
        name: String,
        /// A capability of the agent; may be repeated
        #[arg(long = "capability", value_parser = names::name)]
        capabilities: Vec<String>,
    },
    /// Run a command, or a coding agent such as Codex, for each task
    Run(Box<devart_runner::Options>),
    /// Run this clone's .github/devart.yml in the runner's sandbox, without a server or a model
    Check(devart_runner::CheckOptions),
    #[command(flatten)]
    Manage(agent::Manage),
}

fn main() -> ExitCode {
    #[cfg(target_os = "linux")]
    devart_runner::supervise_if_asked();
    let matches = help::grouped(Arguments::command()).get_matches();
    let arguments = Arguments::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    devart_cli::main(|| {
        let is_option = matches.value_source("project") == Some(ValueSource::CommandLine);
        scope::enter(&arguments.command, arguments.project.as_deref(), is_option)?;
        let layout = Layout::find().ok().filter(|it| it.embedded().is_some());
        match (arguments.command, layout) {
            (Command::Dev(command), Some(layout)) => embedded::run(&layout, command),
            (command, _) => run(command),
        }
    })
}

#[tokio::main]
async fn run(command: Command) -> Result<()> {
    match command {
        Command::Init(it) => init::run(*it).await,
        Command::Dev(DevCommand::Status) if Layout::find().is_err() => status::run().await,
        Command::Dev(DevCommand::Doctor) if Layout::find().is_err() => doctor::run().await,
        Command::Dev(command) => handover::run(&command),
        Command::Token { role, hours } if Layout::find().is_err() => {
            print(token::make_deployed(role, hours).await)
        }
        Command::Migrate { database_url } => migrate::run(database_url).await,
        Command::Backup(it) => backup::run(it).await,
        Command::Restore(it) => restore::run(it).await,
        Command::Recovery(it) => recovery::run(it).await,
        Command::Schema => print_schema(),
        Command::Token { role, hours } => print(token::make(&Layout::find()?, role, hours).await),
        Command::Agent(Agent::Register { name, capabilities }) => {
            print(agent::register(&name, &capabilities).await)
        }
        Command::Agent(Agent::Run(options)) => {
            let project = devart_operator::project::selected();
            devart_runner::run(*options, &remote::api_url()?, project, agent::register).await
        }
        Command::Agent(Agent::Check(options)) => devart_runner::check(options).await,
        Command::Agent(Agent::Manage(command)) => agent::manage(command).await,
        Command::Login(it) => login::login(&it).await,
        Command::Logout => login::logout().await,
        Command::Whoami(format) => whoami::run(format).await,
        Command::Completion { shell } => print_completion(shell),
        Command::Assign(it) => devart_local::assign::run(*it).await,
        Command::Checkout { id } => checkout::run(&id).await,
        Command::Repo(it) => repo::run(it).await,
        Command::Campaign(it) => campaign::run(&it).await,
        Command::Task(command) => task::run(command).await,
        Command::Service(command) => service::run(command).await,
        Command::Budget(command) => budget::run(command).await,
        Command::Limit(command) => limit::run(command).await,
        Command::Tool(command) => tool::run(command).await,
        Command::Policy(command) => policy::run(command).await,
        Command::Key(command) => key::run(command).await,
        Command::Erase(command) => erase::run(command).await,
        Command::Retention(command) => retention::run(command).await,
        Command::Config(command) => config::run(command).await,
        Command::Group(command) => group::run(command).await,
        Command::User(command) => user::run(command).await,
        Command::Call(command) => call::run(command).await,
        Command::Model(command) => model::run(command).await,
        Command::Project(command) => project::run(command).await,
        Command::Sandbox(command) => sandbox::run(command).await,
        Command::ServiceAccount(command) => service_account::run(command).await,
        Command::Outbox(command) => outbox::run(command).await,
        Command::Workflow(command) => workflow::run(command).await,
        Command::Schedule(command) => schedule::run(command).await,
        Command::Marketplace(command) => marketplace::run(command).await,
        Command::Knowledge(command) => knowledge::run(command).await,
        Command::Settings { command, format } => settings::run(command, format).await,
        Command::Webhook(command) => webhook::run(command).await,
        Command::Github(command) => github::run(command).await,
        Command::Slack(it) => slack::run(it).await,
        Command::Telegram(it) => telegram::run(&it).await,
        Command::Inbox(it) => approval::inbox(&it).await,
        Command::Approve(it) => approval::approve(&it).await,
        Command::Reject(it) => approval::reject(&it).await,
        Command::Revise(it) => approval::revise(&it).await,
        Command::Decide(it) => approval::answers::decide(&it).await,
        Command::Delegate(it) => approval::delegate(&it).await,
        Command::Stop(it) => stop::stop(&it).await,
        Command::Pause(it) => stop::pause(&it).await,
        Command::Resume(it) => stop::resume(&it).await,
        Command::Costs(it) => costs::run(&it).await,
        Command::Audit(it) => audit::run(&it).await,
        Command::Why(it) => why::run(&it).await,
    }
}

fn print_completion(shell: clap_complete::Shell) -> Result<()> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut Arguments::command(), "devart", &mut script);
    output::print(&String::from_utf8(script)?);
    Ok(())
}

fn print_schema() -> Result<()> {
    output::print(&devart_migrate::script()?);
    Ok(())
}

fn print(line: Result<String>) -> Result<()> {
    say!("{}", line?);
    Ok(())
}
