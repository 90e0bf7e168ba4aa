//! The desired state of a sandbox, as read from the database.

use std::time::Duration;

use serde::Deserialize;
use time::OffsetDateTime;
use uuid::Uuid;

/// A sandbox that has not ended.
#[derive(Debug, Clone, PartialEq, Deserialize)]
pub struct Desired {
    pub id: Uuid,
    pub agent_id: Uuid,
    pub task_id: Option<Uuid>,
    pub status: Status,
    /// Pinned to the image's digest once the sandbox has run.
    pub image: String,
    pub resources: Resources,
    /// The `host:port` pairs and networks that the sandbox may reach. Empty means no egress.
    #[serde(default)]
    pub egress: Vec<String>,
    pub runtime_class: Option<String>,
    /// Increases with each change. A sandbox created from an older generation is recreated.
    pub generation: i32,
    /// The generation at which the sandbox was last started or stopped. An exit in an older
    /// generation belongs to an earlier run.
    #[serde(default)]
    pub begun_generation: i32,
    /// The generation that was last reported.
    pub observed_generation: Option<i32>,
    pub phase_reason: Option<String>,
    #[serde(with = "time::serde::rfc3339::option")]
    pub started_at: Option<OffsetDateTime>,
    /// The sandbox ends at this time even if the database does not request that.
    #[serde(with = "time::serde::rfc3339")]
    pub expires_at: OffsetDateTime,
    /// The grace period between asking its processes to stop and killing them.
    #[serde(default)]
    pub grace_seconds: u32,
    /// Whether the sandbox was reported as missing. If it turns out to exist, that must be
    /// reported.
    #[serde(default)]
    pub is_missed: bool,
}

/// A sandbox's status in the database.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Status {
    Requested,
    Provisioning,
    Running,
    /// Over budget. Nothing runs, but its volume is kept.
    Suspended,
    Terminating,
}

/// A sandbox's resource limits.
#[derive(Debug, Clone, Copy, PartialEq, Deserialize)]
pub struct Resources {
    /// The number of CPU cores.
    pub cpu: f64,
    pub memory_mib: u32,
    pub disk_mib: u32,
}

impl Desired {
    /// The grace period between asking the sandbox's processes to stop and killing them.
    pub fn grace(&self) -> Duration {
        Duration::from_secs(self.grace_seconds.into())
    }

    /// The time until the sandbox expires.
    pub fn remaining(&self, now: OffsetDateTime) -> Duration {
        Duration::try_from(self.expires_at - now).unwrap_or_default()
    }
}
