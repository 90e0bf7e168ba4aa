//! The development program: the local stack, the mock servers and the demo. It is not shipped.
//! `devart` hands these commands over to it.

use std::process::ExitCode;

use anyhow::Result;
use clap::Parser;
use devart_cli::DevCommand;
use devart_common::layout::Layout;
use devart_stack::commands::{doctor, stand_in, status, up, with_assertions};
use devart_stack::setup::Tools;
use devart_stack::{logs, setup, supervisor};

/// Runs devart from a clone.
#[derive(Parser)]
#[command(version)]
struct Arguments {
    #[command(subcommand)]
    command: DevCommand,
}

fn main() -> ExitCode {
    devart_cli::main(|| match Arguments::parse().command {
        // The supervisor starts its own runtime on this thread.
        DevCommand::Supervise { echo } => {
            supervisor::run::<supervisor::OfClone>(&Layout::find()?, echo)
        }
        command => run(command),
    })
}

#[tokio::main]
async fn run(command: DevCommand) -> Result<()> {
    match command {
        DevCommand::Up {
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
        DevCommand::Down => {
            supervisor::stop(&Layout::find()?).map(|it| supervisor::down::report(&it))
        }
        DevCommand::Setup {
            tests,
            checks,
            core_tests,
        } => {
            let tools = match (tests, checks, core_tests) {
                (true, ..) => Tools::All,
                (_, true, _) => Tools::Checks,
                (.., true) => Tools::Core,
                _ => Tools::None,
            };
            setup::run(&Layout::find()?, tools).map(drop)
        }
        DevCommand::Status => status::run(&Layout::find()?).await,
        DevCommand::Doctor => doctor::run(&Layout::find()?).await,
        DevCommand::Logs {
            name,
            follow,
            lines,
        } => logs::show(&Layout::find()?, &name, lines, follow),
        DevCommand::Demo => devart_demo::run(&Layout::find()?).await,
        DevCommand::DemoAgent => devart_demo::resident::run().await,
        DevCommand::WithAssertions { command } => with_assertions::run(&Layout::find()?, &command),
        DevCommand::PrivatePostgres => setup::private_postgres::run(&Layout::find()?),
        DevCommand::StandIn { bridge, port } => stand_in::run(&bridge, port).await,
        DevCommand::Supervise { .. } => unreachable!("main runs it without this runtime"),
    }
}
