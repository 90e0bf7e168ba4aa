//! Lease tokens are sealed in rows: who sees a task does not learn the token of its agent
//! (docs/design/claiming.md).
//!
//! A token has 128 bits, as a block of AES has (FIPS 197), and what a row holds is that block,
//! encrypted with a key of the installation's. Statements compare
//! `t.lease_token = devart_private.seal_lease_token($n)`.

use std::rc::Rc;

use aes::Aes256;
use aes::cipher::{BlockDecrypt, BlockEncrypt, KeyInit};
use pgrx::datum::Uuid;
use pgrx::prelude::*;

use crate::pg::cached;
use crate::pg::index::{Found, Index, Key};
use crate::pg::spi::{self, Session};

const KEY: Index = Index {
    schema: c"devart_private",
    table: c"lease_key",
    name: c"lease_key_pkey",
};

/// What a task's row holds while this is the token of its lease.
pub fn seal(token: Uuid) -> Uuid {
    let mut block = (*token.as_bytes()).into();
    cipher().encrypt_block(&mut block);
    Uuid::from_bytes(block.into())
}

/// The token of the lease whose task's row holds this.
pub fn unseal(sealed: Uuid) -> Uuid {
    let mut block = (*sealed.as_bytes()).into();
    cipher().decrypt_block(&mut block);
    Uuid::from_bytes(block.into())
}

fn cipher() -> Rc<Aes256> {
    cached::get_by(&KEY, "cipher", || spi::connect(read))
}

/// Raises 55000 when somebody has deleted the key.
fn read(session: &Session) -> Aes256 {
    let secret = |key: &Found| key.required::<Vec<u8>>(c"secret");
    let Some(secret) = KEY.first(session, &[Key::equals(true)], secret) else {
        ereport!(
            ERROR,
            PgSqlErrorCode::ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE,
            "the signing key for lease tokens is missing; run: insert into \
             devart_private.lease_key default values"
        );
    };
    Aes256::new_from_slice(&secret).expect("a constraint says how long it is")
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// What `devart.tasks.lease_token` holds while `token` is the token of the task's lease.
    #[pg_extern(stable, parallel_unsafe)]
    fn seal_lease_token(token: Uuid) -> Uuid {
        seal(token)
    }

    /// The token that an agent was given, for what `devart.tasks.lease_token` holds.
    #[pg_extern(stable, parallel_unsafe)]
    fn unseal_lease_token(sealed: Uuid) -> Uuid {
        unseal(sealed)
    }
}
