//! Encrypts OAuth data for the database. A value is a key id, a nonce, and JSON encrypted with
//! AES-256-GCM.

use anyhow::{Context, Result, anyhow, ensure};
use devart_kit::config::comma_separated;
use devart_kit::strong_secret::require_secret;
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hmac;
use serde::Serialize;
use serde::de::DeserializeOwned;
use uuid::Uuid;

const SETTING: &str = "GATEWAY_OAUTH_KEY";
const ID_LEN: usize = 8;

/// The first key encrypts, and all decrypt.
#[derive(Default)]
pub struct Keys(Vec<(Vec<u8>, LessSafeKey)>);

impl Keys {
    pub fn new(setting: &str) -> Result<Self> {
        let secrets = comma_separated(setting);
        ensure!(
            !secrets.is_empty(),
            "it uses OAuth, and the gateway has no {SETTING}. Set it to the output of `openssl rand \
             -hex 32`"
        );
        let derive = |secret: &String| {
            require_secret(SETTING, secret)?;
            let secret = hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes());
            let id = hmac::sign(&secret, b"id").as_ref()[..ID_LEN].to_vec();
            let key = UnboundKey::new(&AES_256_GCM, hmac::sign(&secret, b"key").as_ref());
            Ok((
                id,
                LessSafeKey::new(key.expect("SHA-256 has the size of the key")),
            ))
        };
        secrets.iter().map(derive).collect::<Result<_>>().map(Self)
    }

    /// The id of the key that encrypts.
    pub fn current_id(&self) -> &[u8] {
        self.0.first().map_or(&[], |(id, _)| id)
    }

    /// Encrypts a value. It can be decrypted only with the same `grant_id`.
    pub fn seal(&self, grant_id: Uuid, value: &impl Serialize) -> Result<Vec<u8>> {
        let (id, key) = self.0.first().context("the gateway has no key")?;
        let (nonce, mut text) = (
            rand::random::<[u8; NONCE_LEN]>(),
            serde_json::to_vec(value)?,
        );
        let unique = Nonce::assume_unique_for_key(nonce);
        key.seal_in_place_append_tag(unique, Aad::from(grant_id), &mut text)
            .map_err(|_| anyhow!("the tokens cannot be encrypted"))?;
        Ok([id, &nonce[..], &text].concat())
    }

    pub fn open<T: DeserializeOwned>(&self, grant_id: Uuid, sealed: &[u8]) -> Result<T> {
        let open = |(id, key): &(Vec<u8>, LessSafeKey)| {
            let (nonce, text) = sealed.strip_prefix(&id[..])?.split_first_chunk()?;
            let (nonce, mut text) = (Nonce::assume_unique_for_key(*nonce), text.to_vec());
            let json = key
                .open_in_place(nonce, Aad::from(grant_id), &mut text)
                .ok()?;
            serde_json::from_slice(json).ok()
        };
        self.0.iter().find_map(open).with_context(|| {
            format!(
                "{SETTING} cannot decrypt the account's tokens. Add the earlier key to it, or \
                 disconnect the account"
            )
        })
    }
}
