//! The commands of the local stack, for the programs of an archive.

use anyhow::{Result, bail};
use devart_cli::DevCommand;
use devart_common::layout::Layout;
use devart_local::embedded::{self, Embedded};

pub fn run(layout: &Layout, command: DevCommand) -> Result<()> {
    match command {
        DevCommand::Supervise { echo } => devart_supervisor::run::<Embedded>(layout, echo),
        DevCommand::Down => embedded::down(layout),
        DevCommand::Logs {
            name,
            follow,
            lines,
        } => devart_supervisor::logs::show(layout, &name, lines, follow),
        command => with_runtime(layout, command),
    }
}

#[tokio::main]
async fn with_runtime(layout: &Layout, command: DevCommand) -> Result<()> {
    match command {
        DevCommand::Up {
            foreground: false, ..
        } => embedded::up(layout).await,
        DevCommand::Status => embedded::check(layout, false).await,
        DevCommand::Doctor => embedded::check(layout, true).await,
        _ => bail!(
            "`setup`, `demo` and `up --foreground` need a clone of devart, and this is its archive"
        ),
    }
}
