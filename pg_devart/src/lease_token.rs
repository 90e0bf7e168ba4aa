//! Lease tokens are stored encrypted (sealed), so reading a task does not reveal its agent's token
//! (docs/design/claiming.md).
//!
//! A token is 128 bits, exactly one AES block (FIPS 197). The row stores that block encrypted with
//! the installation's key. Statements compare `t.lease_token =
//! devart_private.seal_lease_token($n)`.

use std::rc::Rc;

use aes::Aes256;
use aes::cipher::{BlockCipherDecrypt, BlockCipherEncrypt, KeyInit};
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

/// Encrypts a token to the value stored in the task's row.
pub fn seal(token: Uuid) -> Uuid {
    let mut block = (*token.as_bytes()).into();
    cipher().encrypt_block(&mut block);
    Uuid::from_bytes(block.into())
}

/// Decrypts a stored value to the lease token.
pub fn unseal(sealed: Uuid) -> Uuid {
    let mut block = (*sealed.as_bytes()).into();
    cipher().decrypt_block(&mut block);
    Uuid::from_bytes(block.into())
}

fn cipher() -> Rc<Aes256> {
    cached::get_by(&KEY, "cipher", || spi::connect(read))
}

/// Loads the key. Raises 55000 if it was deleted.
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

    /// Encrypts `token` to the value stored in `devart.tasks.lease_token`.
    #[pg_extern(stable, parallel_unsafe)]
    fn seal_lease_token(token: Uuid) -> Uuid {
        seal(token)
    }

    /// Decrypts a value of `devart.tasks.lease_token` to the token that the agent received.
    #[pg_extern(stable, parallel_unsafe)]
    fn unseal_lease_token(sealed: Uuid) -> Uuid {
        unseal(sealed)
    }
}
