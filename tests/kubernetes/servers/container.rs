//! A container of a pod: processes of this machine between walls, as far as tests need them.

use std::fs::File;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use k8s_openapi::api::core::v1::{Container as Spec, Pod};
use serde_json::Value;
use tokio::process::{Child, Command};
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, timeout};

const START: Duration = Duration::from_secs(30);

/// What each has, whatever its image: the programs of this machine.
const ALWAYS: &[&str] = &[
    "--unshare-user",
    "--unshare-ipc",
    "--unshare-pid",
    "--unshare-uts",
    "--as-pid-1",
    "--die-with-parent",
    "--uid",
    "1000",
    "--gid",
    "1000",
    "--cap-drop",
    "ALL",
    "--clearenv",
    "--ro-bind",
    "/usr",
    "/usr",
    "--symlink",
    "usr/bin",
    "/bin",
    "--symlink",
    "usr/lib",
    "/lib",
    "--symlink",
    "usr/lib64",
    "/lib64",
    "--ro-bind-try",
    "/etc/alternatives",
    "/etc/alternatives",
    "--ro-bind-try",
    "/etc/nsswitch.conf",
    "/etc/nsswitch.conf",
    "--proc",
    "/proc",
    "--symlink",
    "/proc/self/fd",
    "/dev/fd",
    "--setenv",
    "PATH",
    "/usr/bin:/bin",
];

/// Each by itself. For a whole `/dev` bubblewrap makes one namespace of users in another, and only
/// root could enter the rest.
const DEVICES: [&str; 4] = ["/dev/null", "/dev/zero", "/dev/random", "/dev/urandom"];

/// A running container.
pub struct Container {
    process: Mutex<Child>,
    /// Its first process, as this machine numbers it.
    first: i32,
    /// Whether its network is that of this machine.
    reaches: bool,
    environment: Vec<(String, String)>,
    /// What it writes.
    pub log: PathBuf,
}

impl Container {
    /// Starts what the pod's one container runs first. `reaches`: it may reach the network.
    pub async fn start(pod: &Pod, reaches: bool, dir: &Path) -> Result<Self> {
        let name = pod.metadata.uid.as_deref().context("a pod has an id")?;
        let spec = pod.spec.as_ref().context("a pod has a specification")?;
        let container = spec.containers.first().context("a pod has a container")?;
        let log = dir.join(format!("{name}.log"));
        let written = File::create(&log)?;
        let facts = dir.join(format!("{name}.json"));
        let mut command = Command::new("sh");
        command
            .args(["-c", "exec bwrap --info-fd 3 \"$@\" 3>\"$0\""])
            .arg(&facts)
            .args(ALWAYS)
            .args(DEVICES.iter().flat_map(|it| ["--dev-bind", it, it]))
            .args((!reaches).then_some("--unshare-net"));
        for mount in container.volume_mounts.iter().flatten() {
            let volumes = spec.volumes.iter().flatten();
            let volume = volumes.into_iter().find(|it| it.name == mount.name);
            let claim = volume.and_then(|it| it.persistent_volume_claim.as_ref());
            match claim {
                Some(claim) => {
                    let kept = dir.join(&claim.claim_name);
                    std::fs::create_dir_all(&kept)?;
                    command.arg("--bind").arg(kept).arg(&mount.mount_path);
                }
                None => {
                    command.args(["--tmpfs", &mount.mount_path]);
                }
            }
        }
        let hosts = dir.join(format!("{name}.hosts"));
        std::fs::write(&hosts, hosts_of(pod))?;
        std::fs::set_permissions(&hosts, std::fs::Permissions::from_mode(0o644))?;
        command.arg("--ro-bind").arg(hosts).arg("/etc/hosts");
        let environment = environment(container);
        for (name, value) in &environment {
            command.args(["--setenv", name, value]);
        }
        command
            .args(container.working_dir.iter().flat_map(|it| ["--chdir", it]))
            .args(["--remount-ro", "/", "--"])
            .args(container.command.iter().flatten())
            .stdin(Stdio::null())
            .stdout(written.try_clone()?)
            .stderr(written)
            .kill_on_drop(true);
        let process = Mutex::new(command.spawn().context("starting bubblewrap")?);
        let first = first_process(&facts).await?;
        Ok(Self {
            process,
            first,
            reaches,
            environment,
            log,
        })
    }

    /// A command beside its first process, as the runtimes of containers begin one: it has its
    /// own session, and who hangs up does not end it.
    pub fn exec(&self, command: &[String]) -> Result<Child> {
        let target = self.first.to_string();
        let mut entering = Command::new("nsenter");
        entering
            .args(["--target", &target, "--preserve-credentials"])
            // Not all: only root may enter those that it shares with this machine.
            .args(["--user", "--mount", "--ipc", "--pid", "--uts"])
            .args((!self.reaches).then_some("--net"))
            .args(["--wdns=/work", "--", "setsid"])
            .args(command)
            .env_clear()
            .env("PATH", "/usr/bin:/bin")
            .envs(self.environment.iter().cloned())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        entering.spawn().context("entering a container")
    }

    /// Whether nothing runs in it any more.
    pub async fn has_ended(&self) -> bool {
        !matches!(self.process.lock().await.try_wait(), Ok(None))
    }

    /// Asks it to end, and ends it when the grace is over.
    pub async fn end(&self, grace: Duration) {
        let mut process = self.process.lock().await;
        // SAFETY: it is a process of ours, and its parent, which we hold, has not been waited for.
        unsafe { libc::kill(self.first, libc::SIGTERM) };
        if timeout(grace, process.wait()).await.is_err() {
            let _ = process.kill().await;
        }
    }
}

/// Waits until bubblewrap has said which process it has begun, and that one has given way to what is
/// to run: nobody inside can open what belongs to bubblewrap.
async fn first_process(facts: &Path) -> Result<i32> {
    let end = Instant::now() + START;
    while Instant::now() < end {
        let said = std::fs::read_to_string(facts).unwrap_or_default();
        // At first there is only a part of it.
        if let Ok(facts) = serde_json::from_str::<Value>(&said) {
            let process = facts["child-pid"].as_i64().context("a process")?;
            let name = std::fs::read_to_string(format!("/proc/{process}/comm"));
            if name.unwrap_or_default().trim() != "bwrap" {
                return Ok(process.try_into()?);
            }
        }
        sleep(Duration::from_millis(10)).await;
    }
    bail!("a container does not start")
}

fn environment(container: &Spec) -> Vec<(String, String)> {
    let entries = container.env.iter().flatten();
    entries
        .map(|it| (it.name.clone(), it.value.clone().unwrap_or_default()))
        .collect()
}

fn hosts_of(pod: &Pod) -> String {
    let mut hosts = "127.0.0.1 localhost\n".to_owned();
    let spec = pod.spec.iter();
    for alias in spec.flat_map(|it| it.host_aliases.iter().flatten()) {
        let names = alias.hostnames.clone().unwrap_or_default();
        hosts.push_str(&format!("{} {}\n", alias.ip, names.join(" ")));
    }
    hosts
}
