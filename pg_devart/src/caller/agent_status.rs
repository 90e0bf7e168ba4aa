//! Checks that an agent is not deactivated and that the key behind its token is still valid. Every
//! function for agents relies on this check. Also checks the keys of service accounts.
//!
//! Each session caches the results until a relevant row changes
//! (sql/idempotent/agents/agents_may_act.sql and access/service_accounts.sql), so a check is
//! usually a memory lookup. The checks see the latest committed state, even under REPEATABLE READ.

use std::cell::RefCell;
use std::collections::HashMap;
use std::ffi::CStr;
use std::hash::Hash;
use std::rc::Rc;

use devart_core::status::AgentStatus;
use pgrx::datum::{TimestampWithTimeZone, Uuid};
use pgrx::prelude::*;

use crate::error::Error;
use crate::pg::index::{Found, Index, Key};
use crate::pg::spi::{self, Session};
use crate::pg::{cached, clock, labels};

const AGENTS: Index = Index {
    schema: c"devart",
    table: c"agents",
    name: c"agents_pkey",
};

/// A table of keys.
struct Keys {
    index: Index,
    /// The column that references the key's owner.
    holder: &'static CStr,
}

const AGENT_KEYS: Keys = Keys {
    index: Index {
        schema: c"devart_private",
        table: c"agent_api_keys",
        name: c"agent_api_keys_pkey",
    },
    holder: c"agent_id",
};
const SERVICE_KEYS: Keys = Keys {
    index: Index {
        schema: c"devart_private",
        table: c"service_account_keys",
        name: c"service_account_keys_pkey",
    },
    holder: c"account_id",
};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Standing {
    InService,
    Deactivated,
    Unknown,
}

#[derive(Clone, Copy)]
struct LiveKey {
    holder: Uuid,
    /// In microseconds since 2000.
    expires_at: Option<i64>,
}

/// Rejects an agent that is deactivated, or whose key is revoked or expired.
///
/// # Errors
/// [`Error::NotFound`] for no such agent, [`Error::Forbidden`].
pub fn check(agent_id: Uuid, key_id: Option<&str>) -> Result<(), Error> {
    check_key(agent_id, key_id)?;
    match standing(agent_id) {
        Standing::InService => Ok(()),
        Standing::Deactivated => Err(DEACTIVATED),
        Standing::Unknown => Err(Error::not_found(
            "agent_id",
            format!("No agent has the id {agent_id}."),
        )),
    }
}

pub const DEACTIVATED: Error = Error::Forbidden("the agent is deactivated");

/// Rejects a key that is revoked, expired, or another agent's. `key_id` is `None` for a token that
/// was not issued from a key.
///
/// # Errors
/// [`Error::Forbidden`].
pub fn check_key(agent_id: Uuid, key_id: Option<&str>) -> Result<(), Error> {
    match key_id {
        Some(key_id) if !AGENT_KEYS.has_live(agent_id, key_id) => Err(Error::Forbidden(
            "the key that the token was issued for is revoked or has expired",
        )),
        _ => Ok(()),
    }
}

/// Whether the key belongs to the service account and is neither revoked nor expired.
pub fn is_live_service_key(account_id: Uuid, key_id: &str) -> bool {
    SERVICE_KEYS.has_live(account_id, key_id)
}

impl Keys {
    fn has_live(&self, holder: Uuid, key_id: &str) -> bool {
        let key = met(
            &self.index,
            "live keys",
            key_id.to_owned(),
            |session, id| {
                let keys = &[Key::equals(id.as_str())];
                let found = self
                    .index
                    .first_by_now(session, keys, |found| self.live(found));
                found.flatten()
            },
        );
        key.is_some_and(|key| {
            let is_over = key.expires_at.is_some_and(|at| at <= clock::now_us());
            key.holder == holder && !is_over
        })
    }

    fn live(&self, found: &Found) -> Option<LiveKey> {
        let revoked_at: Option<TimestampWithTimeZone> = found.get(c"revoked_at");
        let expires_at: Option<TimestampWithTimeZone> = found.get(c"expires_at");
        revoked_at.is_none().then(|| LiveKey {
            holder: found.required(self.holder),
            expires_at: expires_at.map(i64::from),
        })
    }
}

fn standing(agent_id: Uuid) -> Standing {
    met(&AGENTS, "standing", agent_id, |session, agent_id| {
        let found = AGENTS.first_by_now(session, &[Key::equals(*agent_id)], is_deactivated);
        match found {
            Some(false) => Standing::InService,
            Some(true) => Standing::Deactivated,
            None => Standing::Unknown,
        }
    })
}

/// Whether this row of devart.agents is deactivated.
pub fn is_deactivated(agent: &Found) -> bool {
    let status: pg_sys::Oid = agent.required(c"status");
    let deactivated = AgentStatus::Deactivated.as_c_str();
    status == labels::oid(agent.enumeration_of(c"status"), deactivated)
}

/// Returns the session's cached value for `key`, calling `look` on a miss.
pub(super) fn met<K: Eq + Hash + 'static, V: Copy + 'static>(
    index: &Index,
    name: &'static str,
    key: K,
    look: impl FnOnce(&Session, &K) -> V,
) -> V {
    let kept = || cached::get_by(index, name, RefCell::<HashMap<K, V>>::default);
    let known = kept();
    if let Some(value) = known.borrow().get(&key) {
        return *value;
    }
    let value = spi::connect(|session| look(session, &key));
    // Cache the value only if the table was not invalidated during the lookup. Otherwise it may be
    // stale.
    if Rc::ptr_eq(&known, &kept()) {
        known.borrow_mut().insert(key, value);
    }
    value
}
