//! Creates a proposal's tree on GitHub with few writes, of which GitHub allows 80 a minute.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use hyper::StatusCode;
use serde::de::IgnoredAny;
use serde_json::{Value, json};

use crate::proposal::trees::ancestors;
use crate::proposal::{Change, Verified};
use crate::refusal::{Kind, OfGithub, Refusal};
use crate::remote::{Object, Remote};

/// GitHub has failed on tree requests near 2.5 MB, and times out on those with many entries.
const LARGEST_REQUEST: usize = 1 << 20;
const MOST_ENTRIES: usize = 100;

/// Returns the id that GitHub gives the tree.
pub async fn tree(
    remote: &Remote<'_>,
    verified: &Verified<'_>,
    has_workflows: bool,
) -> Result<String, Refusal> {
    let changes = &verified.changes;
    // GitHub does not document the order in which it applies the entries of one request.
    let (last, first): (Vec<_>, Vec<_>) =
        changes.iter().partition(|it| needs_deletion(it, changes));
    let mut requests: Vec<Vec<Value>> = Vec::new();
    for group in [first, last] {
        let mut room = 0;
        for change in group {
            let entry = entry(remote, change).await?;
            let size = entry.to_string().len();
            match requests.last_mut() {
                Some(entries) if size <= room && entries.len() < MOST_ENTRIES => {
                    entries.push(entry)
                }
                _ => {
                    requests.push(vec![entry]);
                    room = LARGEST_REQUEST;
                }
            }
            room = room.saturating_sub(size);
        }
    }
    let mut tree = verified.trees.root.clone();
    for entries in requests {
        let body = json!({"base_tree": tree, "tree": entries});
        let created: Object = match has_workflows {
            true => {
                let _writing = remote.access.lock_writes().await;
                let created = remote
                    .access
                    .move_ref(&remote.path("/git/trees"), &body)
                    .await;
                created
                    .map_err(|it| it.needs("Workflows", "write"))?
                    .json()?
            }
            false => remote.post("/git/trees", &body).await?,
        };
        tree = created.sha;
    }
    Ok(tree)
}

/// Whether a new file replaces a folder, or is in a folder that replaces a file.
fn needs_deletion(change: &Change, all: &[Change]) -> bool {
    let is_below = |path: &str, folder: &str| ancestors(path).any(|it| it == folder);
    let mut deleted = all.iter().filter(|it| it.new.is_none());
    change.old.is_none()
        && deleted.any(|it| is_below(it.path, change.path) || is_below(change.path, it.path))
}

async fn entry(remote: &Remote<'_>, change: &Change<'_>) -> Result<Value, Refusal> {
    let mode = change
        .new
        .as_ref()
        .or(change.old.as_ref())
        .map(|it| &it.mode);
    let mut entry = json!({"path": change.path, "mode": mode, "type": "blob"});
    match (&change.new, inline(change.content)) {
        (None, _) => entry["sha"] = Value::Null,
        (Some(_), Some(text)) => entry["content"] = text,
        (Some(new), None) => {
            blob(remote, &new.id, change.content).await?;
            entry["sha"] = json!(new.id);
        }
    }
    Ok(entry)
}

fn inline(content: &[u8]) -> Option<Value> {
    let text = str::from_utf8(content).ok()?;
    let is_plain = (1..LARGEST_REQUEST).contains(&text.len()) && !text.contains('\0');
    is_plain
        .then(|| json!(text))
        .filter(|it| it.to_string().len() < LARGEST_REQUEST)
}

/// Skips a blob that GitHub has, so that a rate-limited upload continues where it stopped.
async fn blob(remote: &Remote<'_>, id: &str, content: &[u8]) -> Result<(), Refusal> {
    match remote.get::<IgnoredAny>(&format!("/git/blobs/{id}")).await {
        Err(refusal) if refusal.is_missing() => {
            let body = json!({"content": BASE64_STANDARD.encode(content), "encoding": "base64"});
            remote
                .post::<IgnoredAny>("/git/blobs", &body)
                .await
                .map(drop)
        }
        Err(refusal) if refusal.kind == Kind::Permanent(StatusCode::PAYLOAD_TOO_LARGE) => Ok(()),
        outcome => outcome.map(drop),
    }
}
