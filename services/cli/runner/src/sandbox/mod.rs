//! `--sandbox`: decides what the command can see and reach. `devart_sandbox` enforces it.

mod programs;

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use devart_kit::sandbox::Egress;
use devart_sandbox::confinement::{Confinement, View};
use reqwest::Url;

use crate::checkout::Repository;
use crate::launch::Launch;
use crate::options::SandboxOptions;
use crate::process::Process;
use crate::program::{self, Program};

/// What the command can change and read in its task's directory.
const WRITABLE: [&str; 4] = ["work", "state", "tmp", "home"];
const READABLE: [&str; 2] = ["task.json", "task.txt"];
/// The variables with the URLs that every command can reach.
const SERVICES: [&str; 2] = ["DEVART_API_URL", "DEVART_GATEWAY_URL"];

/// What the sandboxes of all tasks have in common.
pub struct Sandbox {
    view: View,
    egress: Egress,
}

impl Sandbox {
    /// Fails if the program cannot run in a sandbox on this machine.
    pub async fn new(options: &SandboxOptions, program: &Program) -> Result<Self> {
        for name in &program.preset.sandbox.needs {
            program::find(name).context("--sandbox: the preset needs another program")?;
        }
        let sandbox = Self {
            view: programs::view(program, &options.mounts)?,
            egress: Egress::read(&options.egress).context("--egress")?,
        };
        sandbox.check(&program.executable).await?;
        Ok(sandbox)
    }

    async fn check(&self, executable: &Path) -> Result<()> {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", r#"test -x "$0""#]).arg(executable);
        let started = Process::start_in(self.confinement(), &command, None).await;
        let mut process = started.context(
            "--sandbox needs bubblewrap 0.8 and user namespaces (in a container that forbids \
             them, omit it and let the container isolate the runner)",
        )?;
        ensure!(
            process.wait().await?.success(),
            "--sandbox: the user nobody may not run {}; run `chmod a+rx` on it and its folder",
            executable.display()
        );
        Ok(())
    }

    /// Starts a command in a new sandbox, with the files of a task's directory.
    pub async fn start(&self, launch: Launch, directory: &Path) -> Result<Process> {
        let command = launch.command.as_std();
        let mut confinement = Confinement {
            writable: WRITABLE.map(|it| directory.join(it)).into(),
            home: directory.join("home"),
            services: SERVICES.iter().filter_map(|it| host(command, it)).collect(),
            ..self.confinement()
        };
        for name in READABLE {
            confinement.view.show(&directory.join(name));
        }
        let repository = Repository::path_in(directory);
        if launch.owns_repository {
            confinement.writable.push(repository);
        } else if repository.exists() {
            confinement.view.show(&repository.join("objects"));
        }
        Process::start_in(confinement, command, launch.input).await
    }

    fn confinement(&self) -> Confinement {
        Confinement {
            view: self.view.clone(),
            writable: Vec::new(),
            home: "/tmp".into(),
            services: Vec::new(),
            egress: self.egress.clone(),
        }
    }
}

/// The host and port of the URL in one of a command's variables.
fn host(command: &Command, variable: &str) -> Option<(String, u16)> {
    let (_, url) = command.get_envs().find(|(name, _)| *name == variable)?;
    let url = Url::parse(url?.to_str()?).ok()?;
    let host = url.host_str()?.trim_matches(['[', ']']);
    Some((host.to_owned(), url.port_or_known_default()?))
}
