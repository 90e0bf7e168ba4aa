//! The commands that `devart-dev` runs in a clone. `devart` parses them too, for help and
//! completion.

use std::ffi::OsString;

use clap::Subcommand;
use devart_deployment::bridges::BRIDGES;
use devart_deployment::{gateway, realtime};

/// A command for the local stack.
#[derive(Subcommand)]
pub enum DevCommand {
    /// Build, migrate and start the local stack; print its URLs and login
    Up {
        /// Run in the foreground and show the logs; Ctrl-C stops the stack
        #[arg(long)]
        foreground: bool,
        /// Do not run the demo, even on an empty database
        #[arg(long)]
        no_demo: bool,
        /// Skip installing and compiling; use the programs next to this one
        #[arg(long)]
        no_setup: bool,
    },
    /// Stop the local stack
    Down,
    /// Install and build everything without starting it
    Setup {
        /// Also install the tools of all tests and checks
        #[arg(long)]
        tests: bool,
        /// Also install the tools of `make check`
        #[arg(long)]
        checks: bool,
        /// Also install the tools of `make test`
        #[arg(long)]
        core_tests: bool,
    },
    /// Show the health of each part
    Status,
    /// Diagnose problems and suggest fixes
    Doctor,
    #[command(about = about_logs())]
    Logs {
        /// Name of the log
        name: String,
        /// Keep printing new lines
        #[arg(short, long)]
        follow: bool,
        /// Number of recent lines to show
        #[arg(short = 'n', long, default_value_t = 50)]
        lines: usize,
    },
    /// Run the demo: crash recovery, budgets, sandboxes and approvals
    Demo,
    /// Run a mock server
    #[command(hide = true)]
    StandIn {
        /// The bridge, or `mail`
        bridge: String,
        #[arg(long)]
        port: u16,
    },
    /// Run the demo's agent
    #[command(hide = true)]
    DemoAgent,
    /// Run a command with a PostgreSQL that has assertions (what `make test-assertions` does)
    #[command(hide = true)]
    WithAssertions {
        #[arg(required = true, trailing_var_arg = true)]
        command: Vec<OsString>,
    },
    /// Build the archive's PostgreSQL, and print its folder
    #[command(hide = true)]
    PrivatePostgres,
    /// Run the supervisor that `up` starts
    #[command(hide = true)]
    Supervise {
        #[arg(long)]
        echo: bool,
    },
}

/// The help text that lists the available logs.
fn about_logs() -> String {
    let bridges = BRIDGES.iter().map(|bridge| bridge.part);
    let parts: Vec<&str> = [
        "api",
        "mail",
        "postgres",
        "rabbitmq",
        realtime::PART,
        gateway::PART,
    ]
    .into_iter()
    .chain(bridges)
    .chain(["github-mock", "telegram-mock"])
    .collect();
    let parts = parts.join(", ");
    format!("Show the log of a part: {parts}, supervisor, setup, or setup-STAGE")
}
