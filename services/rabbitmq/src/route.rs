//! Message routes: the names of exchanges and queues, which agents rely on.

use lapin::ExchangeKind;

/// The exchange of the lanes' queues.
pub const TASKS: &str = "devart.tasks";
const DEAD: &str = "devart.dead";

/// The prefix of the lanes' queue names. The other queues have it too.
const OF_LANES: &str = "tasks.";

/// AMQP stores the length of a name or routing key in one byte.
pub const LONGEST_NAME: usize = 255;

/// A message's exchange, routing key and destination queue.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Route {
    /// To the agents of a lane, by its routing key.
    Lane(String),
    /// To the agents of a lane, after a delay.
    Delay { lane: String, seconds: u64 },
    /// To the dead-letter queue, for tasks that failed permanently.
    Dead,
}

impl Route {
    pub fn exchange(&self) -> String {
        match self {
            Self::Lane(_) => TASKS.to_owned(),
            Self::Delay { seconds, .. } => format!("devart.retry.{seconds}"),
            Self::Dead => DEAD.to_owned(),
        }
    }

    /// A delayed message keeps its lane's key, which routes it when the delay expires.
    pub fn routing_key(&self) -> &str {
        match self {
            Self::Lane(lane) | Self::Delay { lane, .. } => lane,
            Self::Dead => "dead",
        }
    }

    pub fn queue(&self) -> String {
        match self {
            Self::Lane(lane) => format!("{OF_LANES}{lane}"),
            Self::Delay { seconds, .. } => format!("tasks.retry.{seconds}"),
            Self::Dead => "tasks.dead".to_owned(),
        }
    }

    /// Returns the lane for a queue name, by removing the prefix. `None` if the name lacks the
    /// prefix.
    pub fn lane_of(queue: &str) -> Option<&str> {
        queue.strip_prefix(OF_LANES)
    }

    /// The length of the longest queue name on the route.
    pub fn longest_queue_name(&self) -> usize {
        match self {
            Self::Delay { lane, .. } => Self::Lane(lane.clone()).queue().len(),
            Self::Lane(_) | Self::Dead => self.queue().len(),
        }
    }

    pub fn exchange_kind(&self) -> ExchangeKind {
        match self {
            Self::Lane(_) => ExchangeKind::Direct,
            Self::Delay { .. } | Self::Dead => ExchangeKind::Fanout,
        }
    }
}
