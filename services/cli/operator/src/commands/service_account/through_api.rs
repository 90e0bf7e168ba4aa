//! `devart service-account` through the API.

use anyhow::{Context, Result, ensure};
use serde_json::json;
use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime};

use super::{Add, Scope, ServiceAccount, print_key};
use crate::remote::Remote;

const ACCOUNTS: &str = "/api/service-accounts";

pub(super) async fn run(remote: &Remote, command: ServiceAccount) -> Result<()> {
    match command {
        ServiceAccount::Add(it) => add(remote, &it).await?,
        ServiceAccount::Adopt(it) => {
            let account = path(remote, &it.name).await?;
            remote.post_empty(&format!("{account}/adopt")).await?;
            say!("Adopted {}. Its keys now depend on your role.", it.name);
            say!("Their issuer may have kept a copy: rotate and revoke them when you can.");
        }
        ServiceAccount::Rotate(it) => {
            let keys = format!("{}/keys", path(remote, &it.name).await?);
            print_key(&remote.post(&keys, &json!({})).await?)?;
        }
        ServiceAccount::Revoke(it) => {
            ensure!(
                it.key_id.chars().all(|it| it.is_ascii_alphanumeric()),
                "expected a key id, as shown by `devart service-account list`"
            );
            let account = path(remote, &it.name).await?;
            remote
                .delete(&format!("{account}/keys/{}", it.key_id))
                .await?;
            say!("Revoked.");
        }
        ServiceAccount::Remove(it) => {
            remote.delete(&path(remote, &it.name).await?).await?;
            say!("Removed.");
        }
        ServiceAccount::List(_) => unreachable!("the caller prints lists"),
    }
    Ok(())
}

async fn add(remote: &Remote, it: &Add) -> Result<()> {
    let scopes: Vec<&str> = it.scopes.iter().copied().map(Scope::as_str).collect();
    let mut body = json!({"name": it.name, "role": it.role.name(), "scopes": scopes});
    if let Some(days) = it.days {
        let expires_at = OffsetDateTime::now_utc() + Duration::days(days.into());
        body["expires_at"] = json!(expires_at.format(&Rfc3339)?);
    }
    print_key(&remote.post(ACCOUNTS, &body).await?)
}

async fn path(remote: &Remote, name: &str) -> Result<String> {
    let path = remote.path_of(ACCOUNTS, name).await?;
    path.with_context(|| format!("there is no service account {name}"))
}
