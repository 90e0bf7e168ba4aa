//! The lifecycle of one sandbox.

use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream as BlockingStream;
use std::process::Stdio;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use devart_kit::sandbox::inside::{self, DELIVER, TOKEN_FILE};
use devart_kit::sandbox::{
    Command, Desired, Egress, Logs, LogsWanted, Observed, Phase, RunnerError, Running, Status,
};
use rustix::process::Signal;
use secrecy::{ExposeSecret, SecretString};
use time::OffsetDateTime;
use tokio::io::{AsyncReadExt, AsyncWriteExt, Interest};
use tokio::net::UnixStream;
use tokio::net::unix::pipe;
use tokio::process::Child;
use tokio::sync::{Notify, watch};
use tokio::time::{sleep, timeout};
use tokio_util::task::AbortOnDropHandle;
use uuid::Uuid;

use crate::cgroup::Group;
use crate::log::{Log, Logged};
use crate::processes::{Process, Processes};
use crate::suspension::SuspensionMonitor;
use crate::wire::{self, END, Order, READY, RUN};
use crate::{memory, proxy};

/// The timeout for bubblewrap to start and for the first process to report readiness.
const START: Duration = Duration::from_secs(20);

/// The grace period for the processes of an expired sandbox.
const GRACE: Duration = Duration::from_secs(10);

/// The timeout for a sandbox to accept a command.
const ORDER: Duration = Duration::from_secs(10);

/// How long the kernel may take to end the processes of a killed sandbox, and how often to check.
const KILL_TIMEOUT: Duration = Duration::from_secs(60);
const KILL_POLL: Duration = Duration::from_millis(10);

/// The number of infrastructure processes in a sandbox: bubblewrap's init and `inside`.
const FIRST: usize = 2;

/// The number of bytes of bubblewrap's error output to report.
const LAST_WORDS: u64 = 2048;

const NOT_RUN: &str = "the sandbox has ended or reached its process limit";

/// The egress proxy, which stops when dropped.
type Proxy = AbortOnDropHandle<()>;

/// A sandbox that has started.
pub struct Sandbox {
    id: Uuid,
    started_at: OffsetDateTime,
    /// The bubblewrap process, the ancestor of all others. `None` if it exited immediately.
    process: Option<Process>,
    /// Process 1 of the sandbox's PID namespace, which exits after all other processes in it.
    init: Option<Process>,
    memory_bytes: u64,
    environment: Vec<(String, String)>,
    control: UnixStream,
    log: Arc<Log>,
    wish: watch::Sender<Wish>,
    unrest: Mutex<SuspensionMonitor>,
    /// How the sandbox ended, once it has.
    end: watch::Sender<Option<End>>,
    /// The cgroup, which is removed with the sandbox.
    _group: Option<Group>,
}

/// The desired state of a sandbox.
#[derive(Debug, Clone)]
struct Wish {
    generation: i32,
    expires_at: OffsetDateTime,
    is_suspended: bool,
    /// The requested end, with its grace period.
    end: Option<(End, Duration)>,
}

/// The final phase of a sandbox, and the reason.
#[derive(Debug, Clone)]
pub struct End {
    phase: Phase,
    reason: Option<&'static str>,
}

impl End {
    /// The end was requested, and the requester has its own reason.
    pub const WANTED: Self = Self {
        phase: Phase::Terminated,
        reason: None,
    };
    /// The runner is stopping or has lost leadership.
    pub const ABANDONED: Self = Self {
        phase: Phase::Failed,
        reason: Some("its runner was stopped"),
    };
    const EXPIRED: Self = Self {
        phase: Phase::Terminated,
        reason: Some("its time was up"),
    };
    const RESTLESS: Self = Self {
        phase: Phase::Failed,
        reason: Some("its processes kept running while it was suspended"),
    };
    const COLLAPSED: Self = Self {
        phase: Phase::Failed,
        reason: Some("its first process was terminated, from inside the sandbox or by the host"),
    };
}

impl Sandbox {
    /// Runs bubblewrap (`command`) and waits until the first process is ready. `news` is notified
    /// when the sandbox ends.
    ///
    /// # Errors
    /// When it does not start. The error includes bubblewrap's output.
    pub async fn start(
        desired: &Desired,
        mut command: std::process::Command,
        group: Option<Group>,
        news: Arc<Notify>,
    ) -> Result<Arc<Self>, RunnerError> {
        let egress = Egress::read(&desired.egress)?;
        let (control, theirs) = control()?;
        command
            .stdin(theirs)
            .stdout(Stdio::null())
            .stderr(Stdio::piped());
        if let Some(group) = &group {
            group.admit(&mut command)?;
        }
        let mut command = tokio::process::Command::from(command);
        let child = command.kill_on_drop(true).spawn().map_err(no_bubblewrap)?;
        // The command holds the other end of the socket, which would otherwise stay open.
        drop(command);
        let Ok(Ok(Some((READY, listener)))) = timeout(START, hear(&control)).await else {
            return Err(RunnerError::Refused(last_words(child).await));
        };
        let proxy = match listener.into_iter().next() {
            Some(listener) => Some(open_proxy(listener, egress)?),
            None => None,
        };
        let process = child.id().and_then(|it| Process::look(it.try_into().ok()?));
        let init = process.as_ref().and_then(Process::first_child);
        let sandbox = Arc::new(Self {
            id: desired.id,
            started_at: OffsetDateTime::now_utc(),
            process,
            init,
            memory_bytes: u64::from(desired.resources.memory_mib) * 1024 * 1024,
            environment: environment(desired),
            control,
            log: Arc::new(Log::new()),
            wish: watch::Sender::new(Wish::of(desired)),
            unrest: Mutex::default(),
            end: watch::Sender::new(None),
            _group: group,
        });
        tokio::spawn(Arc::clone(&sandbox).live(child, proxy, news));
        Ok(sandbox)
    }

    /// Supervises the sandbox until it ends.
    async fn live(self: Arc<Self>, mut child: Child, proxy: Option<Proxy>, news: Arc<Notify>) {
        let end = tokio::select! {
            _ = child.wait() => End::COLLAPSED,
            (end, grace) = self.wanted_end() => {
                self.wind_up(&mut child, grace).await;
                end
            }
        };
        drop(proxy);
        self.wait_until_empty().await;
        self.log.close();
        self.end.send_replace(Some(end));
        news.notify_one();
    }

    /// Waits until an end is requested or the sandbox expires.
    async fn wanted_end(&self) -> (End, Duration) {
        let mut wishes = self.wish.subscribe();
        loop {
            let wish = wishes.borrow_and_update().clone();
            if let Some(end) = wish.end {
                return end;
            }
            let left = wish.expires_at - OffsetDateTime::now_utc();
            tokio::select! {
                _ = wishes.changed() => {}
                // A suspended sandbox does not expire.
                () = sleep(left.try_into().unwrap_or_default()), if !wish.is_suspended => {
                    return (End::EXPIRED, GRACE);
                }
            }
        }
    }

    /// Asks all processes to exit, and kills them after the grace period.
    async fn wind_up(&self, child: &mut Child, grace: Duration) {
        if !grace.is_zero() {
            self.awaken();
            let asked = wire::say(&self.control, END, &[]);
            if asked.is_ok() && timeout(grace, child.wait()).await.is_ok() {
                return;
            }
        }
        let _ = child.kill().await;
    }

    /// Waits for the remaining processes. They die with bubblewrap, but only after it has exited.
    async fn wait_until_empty(&self) {
        let Some(init) = &self.init else { return };
        init.signal(Signal::KILL);
        let exit = async {
            while init.is_alive() {
                sleep(KILL_POLL).await;
            }
        };
        if timeout(KILL_TIMEOUT, exit).await.is_err() {
            tracing::warn!(sandbox = %self.id, "killed processes of a sandbox have not exited");
        }
    }

    /// Ends the sandbox and waits for that. The first request determines the reason.
    pub async fn end(&self, end: End, grace: Duration) -> Observed {
        self.want_end(end, grace);
        // Cannot fail, because `self` owns the sender.
        let _ = self.end.subscribe().wait_for(Option::is_some).await;
        self.observed()
    }

    fn want_end(&self, end: End, grace: Duration) {
        self.wish.send_if_modified(|wish| {
            let is_first = wish.end.is_none();
            wish.end.get_or_insert((end, grace));
            is_first
        });
    }

    /// Applies a new desired state.
    pub fn follow(&self, desired: &Desired) {
        let was_suspended = self.wish.borrow().is_suspended;
        self.wish.send_modify(|wish| {
            let end = wish.end.take();
            *wish = Wish {
                end,
                ..Wish::of(desired)
            };
        });
        match is_suspended(desired) {
            true => self.tend(&Processes::look()),
            false if was_suspended => self.awaken(),
            false => {}
        }
    }

    /// Enforces suspension and the memory limit. `processes` has all processes of the machine. Call
    /// this regularly, because the sandbox starts new ones.
    pub fn tend(&self, processes: &Processes) {
        let own = self.own(processes);
        self.hold_still(&own);
        // Skip bubblewrap's init and `inside`, since killing either would end the sandbox.
        let others = own.get(FIRST..).unwrap_or_default();
        let ended = memory::hold(others, self.memory_bytes);
        if ended > 0 {
            let most = self.memory_bytes / 1024 / 1024;
            let words = format!(
                "[processes killed for exceeding the memory limit of {most} MiB: {ended}]\n"
            );
            self.log.write(words.as_bytes());
        }
    }

    fn own<'a>(&self, processes: &'a Processes) -> Vec<&'a Process> {
        let first = self.process.as_ref();
        first.map_or_else(Vec::new, |it| processes.below(it))
    }

    fn hold_still(&self, own: &[&Process]) {
        let mut unrest = self.unrest.lock().unwrap_or_else(PoisonError::into_inner);
        if !self.wish.borrow().is_suspended {
            *unrest = SuspensionMonitor::default();
            return;
        }
        let running = own.iter().filter(|it| !it.is_stopped);
        running.for_each(|it| it.signal(Signal::STOP));
        if unrest.look(own) {
            self.want_end(End::RESTLESS, Duration::ZERO);
        }
    }

    fn awaken(&self) {
        let processes = Processes::look();
        for process in self.own(&processes) {
            if process.is_stopped {
                process.signal(Signal::CONT);
            }
        }
    }

    /// The sandbox's current state.
    pub fn observed(&self) -> Observed {
        let (wish, end) = (self.wish.borrow(), self.end.borrow());
        let (phase, reason) = match &*end {
            Some(end) => (end.phase, end.reason),
            None if wish.end.is_some() => (Phase::Terminating, None),
            None if wish.is_suspended => (Phase::Suspended, Some("its processes are stopped")),
            None => (Phase::Running, None),
        };
        Observed {
            generation: Some(wish.generation),
            started_at: Some(self.started_at),
            reason: reason.map(Into::into),
            ..Observed::new(self.id, phase)
        }
    }

    /// Streams the sandbox's commands and their output.
    pub fn logs(&self, wanted: LogsWanted) -> Logs {
        self.log.read(wanted)
    }

    /// Writes the token that the program in the sandbox authenticates with.
    ///
    /// # Errors
    /// When it cannot be written.
    pub async fn deliver(&self, token: &SecretString) -> Result<(), RunnerError> {
        let command = Command {
            command: ["sh", "-c", DELIVER, "sh", TOKEN_FILE]
                .map(str::to_owned)
                .into(),
            stdin: None,
            timeout_seconds: 0,
            writes_archive: true,
        };
        let mut running = self.exec(&command).await?;
        running
            .stdin
            .write_all(token.expose_secret().as_bytes())
            .await?;
        drop(running.stdin);
        match timeout(ORDER, running.exit).await {
            Ok(Ok(0)) => Ok(()),
            _ => Err(RunnerError::Later(
                "its token could not be delivered".to_owned(),
            )),
        }
    }

    /// Starts a command.
    ///
    /// # Errors
    /// When the sandbox is not running, or does not accept the command.
    pub async fn exec(&self, command: &Command) -> Result<Running, RunnerError> {
        self.require_running()?;
        let (stdin, their_stdin) = pipe::pipe()?;
        let (their_stdout, stdout) = pipe::pipe()?;
        let (their_stderr, stderr) = pipe::pipe()?;
        let (mut order, their_order) = control()?;
        let theirs = [
            their_stdin.into_blocking_fd()?,
            their_stdout.into_blocking_fd()?,
            their_stderr.into_blocking_fd()?,
            their_order,
        ];
        wire::say(&self.control, RUN, &theirs.each_ref().map(AsFd::as_fd))?;
        drop(theirs);
        let sent = timeout(ORDER, self.send(&mut order, command)).await;
        sent.map_err(|_| RunnerError::Later("the sandbox is not accepting commands".to_owned()))??;
        let log = (!command.writes_archive).then(|| Arc::clone(&self.log));
        if let Some(log) = &log {
            log.write(format!("$ {}\n", command.command.join(" ")).as_bytes());
        }
        Ok(Running {
            stdin: Box::new(stdin),
            stdout: Box::new(Logged::new(stdout, log.clone())),
            stderr: Box::new(Logged::new(stderr, log)),
            // Dropping this future closes the socket, which kills the command.
            exit: Box::pin(async move {
                let exit_code = order.read_i32_le().await;
                exit_code.map_err(|_| RunnerError::WrongState(NOT_RUN.to_owned()))
            }),
        })
    }

    async fn send(&self, order: &mut UnixStream, command: &Command) -> io::Result<()> {
        let text = serde_json::to_vec(&Order {
            command: command.command.clone(),
            environment: self.environment.clone(),
        })?;
        order.write_u32_le(text.len() as u32).await?;
        order.write_all(&text).await
    }

    fn require_running(&self) -> Result<(), RunnerError> {
        let reason = match self.observed().phase {
            Phase::Running => return Ok(()),
            Phase::Suspended => "the sandbox is suspended",
            _ => "the sandbox has ended",
        };
        Err(RunnerError::WrongState(reason.to_owned()))
    }
}

impl Wish {
    fn of(desired: &Desired) -> Self {
        Self {
            generation: desired.generation,
            expires_at: desired.expires_at,
            is_suspended: is_suspended(desired),
            end: None,
        }
    }
}

fn is_suspended(desired: &Desired) -> bool {
    desired.status == Status::Suspended
}

/// Creates a socket pair: the runner's end and the sandbox's end.
pub fn control() -> io::Result<(UnixStream, OwnedFd)> {
    let (ours, theirs) = BlockingStream::pair()?;
    ours.set_nonblocking(true)?;
    Ok((UnixStream::from_std(ours)?, theirs.into()))
}

pub async fn hear(control: &UnixStream) -> io::Result<Option<(u8, Vec<OwnedFd>)>> {
    let hear = || wire::hear(control);
    control.async_io(Interest::READABLE, hear).await
}

fn open_proxy(listener: OwnedFd, egress: Egress) -> io::Result<Proxy> {
    let (listener, refused) = (proxy::adopt(listener)?, proxy::Refused::default());
    let serving = tokio::spawn(proxy::serve(listener, egress, None, Vec::new(), refused));
    Ok(AbortOnDropHandle::new(serving))
}

/// The environment of all programs in a sandbox.
fn environment(desired: &Desired) -> Vec<(String, String)> {
    let mut environment = inside::environment(desired.id).to_vec();
    let path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    environment.extend([("PATH", path.to_owned()), ("USER", "nobody".to_owned())]);
    if !desired.egress.is_empty() {
        environment.extend(proxy::environment());
    }
    let entries = environment.into_iter();
    entries
        .map(|(name, value)| (name.to_owned(), value))
        .collect()
}

pub fn no_bubblewrap(error: io::Error) -> RunnerError {
    RunnerError::Refused(match error.kind() {
        io::ErrorKind::NotFound => {
            "bubblewrap is not installed on this machine (Debian's package bubblewrap)".to_owned()
        }
        _ => format!("bubblewrap failed to start: {error}"),
    })
}

/// Reads why a sandbox failed to start from bubblewrap's error output.
pub async fn last_words(mut child: Child) -> String {
    let _ = child.start_kill();
    let mut words = Vec::new();
    if let Some(stderr) = child.stderr.take() {
        let mut stderr = stderr.take(LAST_WORDS);
        let _ = timeout(ORDER, stderr.read_to_end(&mut words)).await;
    }
    match String::from_utf8_lossy(&words).trim() {
        "" => "the sandbox did not start and reported no error".to_owned(),
        words => format!("the sandbox did not start: {words}"),
    }
}
