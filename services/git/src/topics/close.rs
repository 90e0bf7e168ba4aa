//! `git.pull`: closes an assignment, by deleting its branch if that has only devart's commits.

use devart_changes::refusal::Refusal;
use serde::Deserialize;
use sqlx::types::Json;
use sqlx::{Row, query};

use super::{Stage, Work, deferral};
use crate::Bridge;
use crate::mirror::Pushed;

pub struct Close;

#[derive(Deserialize)]
struct Action {
    own_heads: Vec<String>,
    is_resumed: bool,
    awaits_publication: bool,
}

impl Stage for Close {
    const TOPIC: &'static str = "git.pull";

    async fn run(bridge: &Bridge, work: &Work) -> Result<(), Refusal> {
        let (store, id) = (&bridge.store, &work.id);
        let call = || query("select devart_private.pull_action_for_bridge($1::uuid)").bind(id);
        let row = store.call(&call).await?.ok_or(sqlx::Error::RowNotFound)?;
        let Some(Json::<Action>(action)) = row.try_get(0)? else {
            return Ok(());
        };
        if action.is_resumed {
            return store
                .finish_pull_action(id, "refused", Some("Its assignment was retried."), None)
                .await;
        } else if action.awaits_publication {
            return Err(deferral(
                "a publication in flight may still create its branch",
            ));
        }
        let mut mirror = bridge.mirrors.open(&work.source).await?;
        mirror.fetch(&[]).await?;
        let has_commit = "Its branch stays, because it has a user's commit.";
        let kept = match mirror.listed_head(&work.branch) {
            None => None,
            Some(head) if !action.own_heads.contains(head) => Some(has_commit),
            Some(head) => match mirror.push(&work.branch, Some(head), None).await? {
                Pushed::Done { .. } => None,
                Pushed::Moved => Some(has_commit),
                Pushed::CheckedOut => Some("Its branch stays, because it is checked out."),
            },
        };
        store.finish_pull_action(id, "done", kept, None).await
    }

    async fn report(bridge: &Bridge, work: &Work, problem: &str) -> Result<(), Refusal> {
        bridge
            .store
            .finish_pull_action(&work.id, "failed", Some(problem), None)
            .await
    }
}
