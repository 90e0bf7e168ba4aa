//! The policies that ask in an approval request.

use anyhow::{Context, Result};
use serde::Deserialize;
use serde_json::{Number, Value};
use sqlx::PgConnection;
use uuid::Uuid;

use super::shown;
use crate::remote::Remote;

const OF_APPROVAL: &str = "
    select coalesce(jsonb_agg(to_jsonb(p) || jsonb_build_object('used', trim_scale(p.used))), '[]')
    from devart.approval_policies($1) p";

/// A row of `devart.approval_policies`.
#[derive(Deserialize)]
pub(super) struct AskingPolicy {
    name: String,
    reason: String,
    is_uncounted: bool,
    value: Option<String>,
    amount: Option<Number>,
    used: Option<Number>,
    max: Option<Number>,
}

pub(super) async fn from_api(remote: &Remote, id: Uuid) -> Result<Vec<AskingPolicy>> {
    let mut list = remote.get(&format!("/api/approvals/{id}/policies")).await?;
    Ok(serde_json::from_value(list["items"].take())?)
}

pub(super) async fn from_database(db: &mut PgConnection, id: Uuid) -> Result<Vec<AskingPolicy>> {
    let items = sqlx::query_scalar(OF_APPROVAL).bind(id).fetch_one(db).await;
    let items: Value = items.context("reading the request's policies")?;
    Ok(serde_json::from_value(items)?)
}

impl AskingPolicy {
    pub(super) fn print(&self) {
        let reason = shown(self.reason.as_bytes()).replace('\n', " ");
        say!("    the policy {} asks: {reason}", self.name);
        let figures = [
            ("amount", &self.amount),
            ("used", &self.used),
            ("max", &self.max),
        ];
        let mut words: Vec<String> = figures
            .iter()
            .filter_map(|(name, figure)| Some(format!("{name} {}", figure.as_ref()?)))
            .collect();
        let value = self.value.as_ref().map(|it| shown(it.as_bytes()));
        words.extend(value.map(|it| format!("for {}", it.replace('\n', " "))));
        if self.is_uncounted {
            words.push("the call will not be counted if you approve it".to_owned());
        }
        if !words.is_empty() {
            say!("        {}", words.join(", "));
        }
    }
}
