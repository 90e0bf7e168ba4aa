//! The sandbox: decides what the command can see and reach. `devart_sandbox` enforces it.

mod programs;
mod toolchains;

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use devart_kit::sandbox::Egress;
use devart_sandbox::confinement::{self, Confinement, View};
use devart_sandbox::discovery::Discovery;
use reqwest::Url;

use crate::access::{Access, TMPDIR};
use crate::directory::REPOSITORY;
use crate::environment::Variables;
use crate::options::SandboxOptions;
use crate::process::Process;

/// What the command can change and read in its task's directory.
const WRITABLE: [&str; 4] = ["work", "state", "tmp", "home"];
const READABLE: [&str; 2] = ["task.json", "task.txt"];
const FIXED_HOME: &str = "/devart/home";
const APPARMOR_SETTING: &str = "/proc/sys/kernel/apparmor_restrict_unprivileged_userns";

/// What the sandboxes of all tasks have in common.
pub struct Sandbox {
    view: View,
    /// The variables with which toolchains find their files.
    defaults: Vec<(OsString, OsString)>,
    egress: Egress,
    discovery: Option<Discovery>,
}

impl Sandbox {
    /// `files` are those that the executable's arguments name.
    pub fn new(
        options: &SandboxOptions,
        variables: &Variables,
        executable: &Path,
        files: &[&Path],
    ) -> Result<Self> {
        let roots = toolchains::roots(variables);
        let view = programs::view(variables, &roots, executable, files, &options.mounts)?;
        Ok(Self {
            defaults: roots
                .into_iter()
                .map(|it| (it.variable.into(), it.path.into()))
                .collect(),
            view,
            egress: Egress::read(&options.egress).context("--egress")?,
            discovery: None,
        })
    }

    /// Fails if the executable cannot run in a sandbox on this machine.
    pub async fn check(&self, executable: &Path) -> Result<()> {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", r#"test -x "$0""#]).arg(executable);
        let mut process = Process::open_in(self.confinement())
            .await
            .with_context(requirements)?;
        process.start(&command, None).await?;
        ensure!(
            process.wait().await?.success(),
            "the sandbox's user, nobody, may not run {}; run `chmod a+rx` on it and its folder",
            executable.display()
        );
        Ok(())
    }

    /// Allows every public host from now on. Only for code that the user has chosen to run.
    pub fn discover_egress(&mut self) {
        self.discovery = Some(Discovery::default());
    }

    /// The unlisted hosts that were allowed since then, and the reasons for which others were not.
    pub fn discovered(&self) -> Option<(BTreeSet<String>, BTreeSet<String>)> {
        let discovered = self.discovery.as_ref()?.discovered();
        Some((discovered.allowed, discovered.refused))
    }

    /// Whether every command can read this real path.
    pub fn shows(&self, path: &Path) -> bool {
        self.view.shows(path)
    }

    /// Starts a new sandbox with the files of a task's directory.
    pub async fn open(&self, directory: &Path, access: &Access) -> Result<Process> {
        let mut confinement = Confinement {
            writable: WRITABLE.map(|it| directory.join(it)).into(),
            aliases: vec![(directory.join("tmp"), TMPDIR.into())],
            services: access.services.iter().filter_map(|it| host(it)).collect(),
            ..self.confinement()
        };
        let home = directory.join("home");
        if access.has_fixed_home {
            confinement.aliases.push((home, FIXED_HOME.into()));
            confinement.variables.home = FIXED_HOME.into();
        } else {
            confinement.variables.home = home;
        }
        for name in READABLE {
            confinement.view.show(&directory.join(name));
        }
        if let Some(path) = &access.readable {
            confinement.view.show(path);
        }
        let repository = directory.join(REPOSITORY);
        if access.owns_repository {
            confinement.writable.push(repository);
        } else if repository.exists() {
            confinement.view.show(&repository.join("objects"));
        }
        Process::open_in(confinement).await
    }

    fn confinement(&self) -> Confinement {
        Confinement {
            view: self.view.clone(),
            writable: Vec::new(),
            aliases: Vec::new(),
            variables: confinement::Variables {
                home: "/tmp".into(),
                defaults: self.defaults.clone(),
            },
            services: Vec::new(),
            egress: self.egress.clone(),
            discovery: self.discovery.clone(),
        }
    }
}

fn requirements() -> String {
    // Root's sandbox runs this program as nobody.
    if nix::unistd::geteuid().is_root()
        && let Ok(program) = std::env::current_exe()
        && program.metadata().is_ok_and(|it| it.mode() & 0o001 == 0)
    {
        let program = program.display();
        return format!(
            "the sandbox's user, nobody, may not run {program}; run `chmod a+rx` on it"
        );
    }
    let cause = match std::fs::read_to_string(APPARMOR_SETTING) {
        Ok(setting) if setting.trim() == "1" => "which AppArmor restricts on this machine",
        _ => "which containers forbid by default",
    };
    format!(
        "the sandbox needs bubblewrap 0.8 and user namespaces, {cause} (see docs/operations/runners.md)"
    )
}

fn host(url: &str) -> Option<(String, u16)> {
    let url = Url::parse(url).ok()?;
    let host = url.host_str()?.trim_matches(['[', ']']);
    Some((host.to_owned(), url.port_or_known_default()?))
}
