//! The identity of an authenticated caller.

use uuid::Uuid;

/// An authenticated caller.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Identity {
    Person {
        id: Uuid,
        email: Option<String>,
    },
    Agent {
        id: Uuid,
    },
    /// An agent with a token for one of its tasks.
    AgentOnTask {
        id: Uuid,
        task_id: Uuid,
    },
    /// A service account, used by scripts.
    ServiceAccount {
        id: Uuid,
    },
}

impl Identity {
    /// The id in `auth.users`, `devart.agents` or `devart.service_accounts`.
    pub fn id(&self) -> Uuid {
        match self {
            Self::Person { id, .. }
            | Self::Agent { id }
            | Self::AgentOnTask { id, .. }
            | Self::ServiceAccount { id } => *id,
        }
    }

    /// The ID that the caller's requests are counted under for rate limits. A task token is counted
    /// separately from its agent and from the agent's other tasks.
    pub fn counted_as(&self) -> Uuid {
        match self {
            Self::AgentOnTask { task_id, .. } => *task_id,
            _ => self.id(),
        }
    }

    /// A unique name for scoping stored data to this caller. A task token's name differs from its
    /// agent's.
    pub fn principal(&self) -> String {
        match self {
            Self::Person { id, .. } => format!("user:{id}"),
            Self::Agent { id } => format!("agent:{id}"),
            Self::AgentOnTask { id, task_id } => format!("agent:{id} task:{task_id}"),
            Self::ServiceAccount { id } => format!("service:{id}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn each_identity_has_a_distinct_principal() {
        let (id, task_id) = (Uuid::nil(), Uuid::nil());
        let principals = [
            Identity::Person { id, email: None },
            Identity::Agent { id },
            Identity::AgentOnTask { id, task_id },
            Identity::ServiceAccount { id },
        ]
        .map(|identity| identity.principal());
        let different: HashSet<&String> = principals.iter().collect();
        assert_eq!(different.len(), principals.len());
    }
}
