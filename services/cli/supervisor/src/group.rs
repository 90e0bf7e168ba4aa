//! A group of supervised parts, which start in order and stop in reverse order.

use std::path::PathBuf;
use std::process::Command;

use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::child::{Child, Part};
use super::record::Record;

/// The parts that are running.
pub struct Group {
    members: Vec<Member>,
    log_dir: PathBuf,
    echo: bool,
    record: Record,
}

struct Member {
    name: &'static str,
    command: Command,
    stop: watch::Sender<bool>,
    task: JoinHandle<()>,
}

impl Group {
    /// An empty group.
    pub fn new(log_dir: PathBuf, echo: bool, record: Record) -> Self {
        Self {
            members: Vec::new(),
            log_dir,
            echo,
            record,
        }
    }

    /// Runs exactly these parts. One whose command and environment are unchanged keeps running.
    /// Returns the names of those that it starts.
    pub async fn set(&mut self, parts: Vec<Part>) -> Vec<String> {
        let mut kept = Vec::new();
        while let Some(member) = self.members.pop() {
            match parts.iter().any(|part| member.runs(part)) {
                true => kept.push(member),
                false => member.stop().await,
            }
        }
        let mut started = Vec::new();
        for part in parts {
            let member = match kept.iter().position(|it| it.name == part.name) {
                Some(index) => kept.remove(index),
                None => {
                    started.push(part.name.to_owned());
                    self.start(part)
                }
            };
            self.members.push(member);
        }
        started
    }

    fn start(&self, part: Part) -> Member {
        let (name, command) = (part.name, (part.command)());
        let (stop, stopped) = watch::channel(false);
        let child = Child::new(part, self.log_dir.clone(), self.echo, self.record.clone());
        Member {
            name,
            command,
            stop,
            task: tokio::task::spawn_local(child.run(stopped)),
        }
    }
}

impl Member {
    fn runs(&self, part: &Part) -> bool {
        let command = (part.command)();
        self.name == part.name
            && self.command.get_program() == command.get_program()
            && self.command.get_args().eq(command.get_args())
            && self.command.get_envs().eq(command.get_envs())
    }

    async fn stop(self) {
        let _ = self.stop.send(true);
        // A failure is no reason to leave the other parts running.
        if let Err(error) = self.task.await {
            warn!("could not supervise {}: {error}", self.name);
        }
    }
}
