//! The runner that runs sandboxes on this machine.

use std::collections::HashMap;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use devart_kit::sandbox::{
    Command, Desired, Logs, LogsWanted, Observed, Phase, Resources, Runner, RunnerError, Running,
    Status,
};
use futures::future::join_all;
use secrecy::SecretString;
use time::OffsetDateTime;
use tokio::sync::Notify;
use tokio::time::sleep;
use tokio_util::task::AbortOnDropHandle;
use uuid::Uuid;

use crate::bubblewrap::Bubblewrap;
use crate::cgroup::Groups;
use crate::image::Image;
use crate::inside::Limits;
use crate::memory;
use crate::own_program::OwnProgram;
use crate::processes::Processes;
use crate::sandbox::{End, Sandbox};

/// How often the sandboxes' processes are checked.
const LOOK: Duration = Duration::from_millis(500);

/// A failed self-test is repeated after this time, in case an operator has fixed the machine.
const TRY_AGAIN: Duration = Duration::from_secs(30);

/// The grace period for sandbox processes when the runner stops.
const FAREWELL: Duration = Duration::from_secs(5);

type Sandboxes = Arc<Mutex<HashMap<Uuid, Arc<Sandbox>>>>;

/// The runner for the local machine.
pub struct Machine {
    /// The directory of unpacked images.
    images: Option<PathBuf>,
    program: OwnProgram,
    groups: Option<Groups>,
    sandboxes: Sandboxes,
    /// Notified when a sandbox ends.
    news: Arc<Notify>,
    /// The time of the last self-test, and its error if it failed.
    trouble: tokio::sync::Mutex<Option<(Instant, Option<String>)>>,
    /// The number of sandboxes started.
    begun: AtomicUsize,
    _tending: AbortOnDropHandle<()>,
}

impl Machine {
    /// Creates the runner, with an optional directory of images. Call within the Tokio runtime.
    ///
    /// # Errors
    /// When this program's own executable cannot be located.
    pub fn new(images: Option<PathBuf>) -> io::Result<Self> {
        let sandboxes = Sandboxes::default();
        let tending = tokio::spawn(tend(Arc::clone(&sandboxes)));
        Ok(Self {
            images,
            program: OwnProgram::find()?,
            groups: Groups::own(),
            sandboxes,
            news: Arc::default(),
            trouble: tokio::sync::Mutex::default(),
            begun: AtomicUsize::new(0),
            _tending: AbortOnDropHandle::new(tending),
        })
    }

    async fn start(&self, desired: &Desired) -> Result<Arc<Sandbox>, RunnerError> {
        if let Some(class) = &desired.runtime_class {
            return Err(RunnerError::Refused(format!(
                "the runtime class {class} requires a Kubernetes cluster"
            )));
        }
        let image = Image::find(&desired.image, self.images.as_deref())?;
        let resources = &desired.resources;
        let group = self.groups.as_ref();
        let group = group.map(|it| it.make(desired.id, resources)).transpose()?;
        let walls = Bubblewrap {
            image: &image,
            program: &self.program,
            disk_bytes: bytes(resources.disk_mib).min(memory::most_for_files()),
            limits: &Limits {
                memory_bytes: bytes(resources.memory_mib),
                processors: resources.cpu.ceil().max(1.0) as usize,
                first_processor: self.begun.fetch_add(1, Relaxed),
                has_egress: !desired.egress.is_empty(),
            },
        };
        Sandbox::start(desired, walls.command()?, group, Arc::clone(&self.news)).await
    }

    /// Starts and ends an empty sandbox as a self-test.
    async fn try_out(&self) -> Result<(), RunnerError> {
        let trial = Desired {
            id: Uuid::new_v4(),
            agent_id: Uuid::nil(),
            task_id: None,
            status: Status::Requested,
            image: "host".to_owned(),
            resources: Resources {
                cpu: 1.0,
                memory_mib: 64,
                disk_mib: 1,
            },
            egress: Vec::new(),
            runtime_class: None,
            generation: 1,
            begun_generation: 1,
            observed_generation: None,
            phase_reason: None,
            started_at: None,
            expires_at: OffsetDateTime::now_utc() + TRY_AGAIN,
            grace_seconds: 0,
            is_missed: false,
        };
        let sandbox = self.start(&trial).await?;
        sandbox.end(End::WANTED, Duration::ZERO).await;
        Ok(())
    }

    fn sandboxes(&self) -> MutexGuard<'_, HashMap<Uuid, Arc<Sandbox>>> {
        lock(&self.sandboxes)
    }

    fn find(&self, id: Uuid) -> Result<Arc<Sandbox>, RunnerError> {
        let sandbox = self.sandboxes().get(&id).cloned();
        sandbox.ok_or(RunnerError::NotFound)
    }
}

impl Runner for Machine {
    const NAME: &'static str = "local";

    async fn trouble(&self) -> Option<String> {
        let mut known = self.trouble.lock().await;
        if let Some((tried_at, trouble)) = &*known
            && (trouble.is_none() || tried_at.elapsed() < TRY_AGAIN)
        {
            return trouble.clone();
        }
        let error = self.try_out().await.err();
        let trouble = error.map(|error| format!("this machine cannot create sandboxes: {error}"));
        if let Some(trouble) = &trouble {
            tracing::warn!("cannot create sandboxes: {trouble}");
        }
        *known = Some((Instant::now(), trouble.clone()));
        trouble
    }

    fn enforced(&self) -> String {
        let processors = match self.groups {
            Some(_) => "CPU time is limited by the kernel",
            None => "CPUs are assigned as whole cores",
        };
        format!(
            "Runs on this machine under bubblewrap and shares its kernel, so isolation is weaker \
             than a cluster's. The sandbox cannot modify the host or see other processes, and \
             reaches only its egress destinations, through an HTTP proxy. {processors}, the \
             number of processes is limited, and memory is checked twice a second. The disk limit \
             is enforced."
        )
    }

    async fn observe(&self) -> Result<Vec<Observed>, RunnerError> {
        Ok(self.sandboxes().values().map(|it| it.observed()).collect())
    }

    async fn apply(&self, desired: &Desired) -> Result<Observed, RunnerError> {
        if let Ok(sandbox) = self.find(desired.id) {
            sandbox.follow(desired);
            return Ok(sandbox.observed());
        }
        if desired.started_at.is_some() {
            let reason = "its contents are lost: its runner was stopped while it was suspended";
            return Err(RunnerError::Refused(reason.to_owned()));
        }
        let sandbox = self.start(desired).await?;
        let observed = sandbox.observed();
        self.sandboxes().insert(desired.id, sandbox);
        Ok(observed)
    }

    async fn remove(&self, id: Uuid, grace: Duration) -> Result<Observed, RunnerError> {
        if let Ok(sandbox) = self.find(id) {
            sandbox.end(End::WANTED, grace).await;
            self.sandboxes().remove(&id);
        }
        Ok(Observed::new(id, Phase::Terminated))
    }

    async fn changed(&self) {
        self.news.notified().await;
    }

    async fn stop(&self) -> Vec<Observed> {
        let all = std::mem::take(&mut *self.sandboxes());
        let ending = all.values().map(|it| it.end(End::ABANDONED, FAREWELL));
        join_all(ending).await
    }

    async fn deliver(&self, id: Uuid, token: &SecretString) -> Result<(), RunnerError> {
        self.find(id)?.deliver(token).await
    }

    async fn exec(&self, id: Uuid, command: &Command) -> Result<Running, RunnerError> {
        self.find(id)?.exec(command).await
    }

    async fn logs(&self, id: Uuid, wanted: LogsWanted) -> Result<Logs, RunnerError> {
        Ok(self.find(id)?.logs(wanted))
    }
}

/// Periodically enforces the suspension and memory limit of every sandbox.
async fn tend(sandboxes: Sandboxes) {
    loop {
        sleep(LOOK).await;
        let all: Vec<Arc<Sandbox>> = lock(&sandboxes).values().cloned().collect();
        if all.is_empty() {
            continue;
        }
        // This reads hundreds of files, so it runs on a blocking thread.
        let tending = tokio::task::spawn_blocking(move || {
            let processes = Processes::look();
            all.iter().for_each(|it| it.tend(&processes));
        });
        let _ = tending.await;
    }
}

fn lock(sandboxes: &Sandboxes) -> MutexGuard<'_, HashMap<Uuid, Arc<Sandbox>>> {
    sandboxes.lock().unwrap_or_else(PoisonError::into_inner)
}

fn bytes(mebibytes: u32) -> u64 {
    u64::from(mebibytes) * 1024 * 1024
}
