//! GitHub's Git Data API: blobs, trees, commits and refs.

use anyhow::{Context, Result, bail, ensure};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

use super::answers::answer;
use super::bare::{Bare, NO_OBJECT};
use super::world::{APP, Asked, Reply, author};

const URL: &str = "https://api.github.example/git";

/// GitHub documents no limit, but has been seen to fail near this size.
const LARGEST_TREE_REQUEST: usize = 2_500_000;

/// Whether a request needs the permission for workflows. GitHub compares a new branch with the
/// default branch.
pub fn changes_workflows(bare: &Bare, path: &[&str], asked: &Asked) -> bool {
    let entries = asked.body["tree"].as_array().into_iter().flatten();
    let mut paths = entries.filter_map(|it| it["path"].as_str());
    paths.any(|it| it.starts_with(".github/workflows/"))
        || matches!(path, ["git", "refs"]) && bare.differ_in_workflows("main", &asked.text("sha"))
}

pub fn respond(bare: &Bare, path: &[&str], asked: &Asked) -> Reply {
    let outcome = match (asked.method.as_str(), path) {
        ("GET", ["git", "ref", "heads", branch @ ..]) => reference(bare, &branch.join("/")),
        ("GET", ["git", "commits", id]) => commit(bare, id),
        ("GET", ["git", "trees", id]) => tree(bare, id),
        ("GET", ["git", "blobs", id]) => blob(bare, id),
        ("GET", ["compare", range]) => compare(bare, range),
        ("POST", ["git", "blobs"]) => create_blob(bare, asked),
        ("POST", ["git", "trees"]) => create_tree(bare, &asked.body),
        ("POST", ["git", "commits"]) => create_commit(bare, asked),
        ("POST", ["git", "refs"]) => create_ref(bare, asked),
        _ => return Reply::refusal(404, "Not Found"),
    };
    match (asked.method.as_str(), outcome) {
        ("POST", Ok(body)) => Reply::new(201, body),
        (_, Ok(body)) => Reply::new(200, body),
        ("GET", Err(_)) => Reply::refusal(404, "Not Found"),
        (_, Err(error)) => Reply::refusal(422, &error.to_string()),
    }
}

fn object(id: &str) -> Result<&str> {
    let is_id = id.len() == 40 && id.bytes().all(|it| it.is_ascii_hexdigit());
    ensure!(
        is_id,
        "The sha parameter must be exactly 40 characters and contain only [0-9a-f]."
    );
    Ok(id)
}

fn reference(bare: &Bare, branch: &str) -> Result<Value> {
    let head = bare.head(branch).context("Reference does not exist")?;
    Ok(json!({
        "ref": format!("refs/heads/{branch}"), "node_id": "REF_1", "url": URL,
        "object": {"type": "commit", "sha": head, "url": URL},
    }))
}

fn commit(bare: &Bare, id: &str) -> Result<Value> {
    let shown = bare.git(&["log", "-1", "--format=%T %P%n%B", object(id)?])?;
    let (ids, message) = shown.split_once('\n').unwrap_or((&shown, ""));
    let mut ids = ids
        .split_whitespace()
        .map(|it| json!({"sha": it, "url": URL, "html_url": URL}));
    let (tree, parents) = (ids.next(), ids.collect::<Value>());
    let known = json!({"sha": id, "tree": tree, "parents": parents, "message": message});
    Ok(answer("git_commit", "", known))
}

fn tree(bare: &Bare, id: &str) -> Result<Value> {
    let listed = bare.run(&["ls-tree", "-z", "--long", object(id)?], b"")?;
    let entry = |line: &str| {
        let (about, path) = line.split_once('\t')?;
        let about: Vec<&str> = about.split_whitespace().collect();
        let mut entry = json!({"path": path, "mode": about[0], "type": about[1], "sha": about[2]});
        if let Ok(size) = about[3].parse::<u64>() {
            entry["size"] = json!(size);
        }
        Some(entry)
    };
    let entries: Value = String::from_utf8_lossy(&listed)
        .split('\0')
        .filter_map(entry)
        .collect();
    Ok(json!({"sha": id, "url": URL, "tree": entries, "truncated": false}))
}

fn blob(bare: &Bare, id: &str) -> Result<Value> {
    let content = bare.run(&["cat-file", "blob", object(id)?], b"")?;
    let lines: String = content
        .chunks(45)
        .map(|it| BASE64_STANDARD.encode(it) + "\n")
        .collect();
    Ok(json!({
        "sha": id, "url": URL, "node_id": "B_1", "size": content.len(), "content": lines,
        "encoding": "base64",
    }))
}

fn compare(bare: &Bare, range: &str) -> Result<Value> {
    let (base, head) = range.split_once("...").context("not a range")?;
    let fork = bare.git(&["merge-base", object(base)?, object(head)?])?;
    let counts = bare.git(&["rev-list", "--count", "--left-right", range])?;
    let (behind, ahead) = counts.split_once('\t').context("two counts")?;
    let (behind, ahead): (u64, u64) = (behind.parse()?, ahead.parse()?);
    let status = match (behind, ahead) {
        (0, 0) => "identical",
        (0, _) => "ahead",
        (_, 0) => "behind",
        _ => "diverged",
    };
    let known = json!({
        "status": status, "ahead_by": ahead, "behind_by": behind, "merge_base_commit": {"sha": fork},
    });
    Ok(answer("comparison", "", known))
}

fn create_blob(bare: &Bare, asked: &Asked) -> Result<Value> {
    let content = match asked.text("encoding").as_str() {
        "base64" => BASE64_STANDARD.decode(asked.text("content"))?,
        _ => asked.text("content").into_bytes(),
    };
    Ok(json!({"sha": bare.write_blob(&content)?, "url": URL}))
}

fn create_tree(bare: &Bare, body: &Value) -> Result<Value> {
    let is_small = body.to_string().len() <= LARGEST_TREE_REQUEST;
    ensure!(is_small, "Sorry, your input was too large to process.");
    let mut entries = Vec::new();
    for it in body["tree"].as_array().into_iter().flatten() {
        let blob = match (it.get("sha"), it["content"].as_str()) {
            (Some(id), None) => id.as_str().map(str::to_owned),
            (None, Some(content)) => Some(bare.write_blob(content.as_bytes())?),
            _ => bail!("Must supply either tree.sha or tree.content."),
        };
        let mode = it["mode"]
            .as_str()
            .context("Must supply a valid tree.mode")?;
        entries.push((it["path"].as_str().unwrap_or_default(), mode, blob));
    }
    ensure!(!entries.is_empty(), "Invalid tree info");
    let base = body["base_tree"].as_str().map(object).transpose()?;
    tree(bare, &bare.write_tree(base, &entries)?)
}

fn create_commit(bare: &Bare, asked: &Asked) -> Result<Value> {
    let (tree, message) = (asked.text("tree"), asked.text("message"));
    let (name, email) = (
        author(),
        format!("{APP}+{}@users.noreply.github.example", author()),
    );
    let identity = [
        format!("author.name={name}"),
        format!("author.email={email}"),
    ];
    let mut arguments: Vec<&str> = vec!["-c", &identity[0], "-c", &identity[1]];
    arguments.extend(["commit-tree", object(&tree)?, "-m", message.as_str()]);
    for parent in asked.body["parents"].as_array().into_iter().flatten() {
        arguments.extend(["-p", object(parent.as_str().unwrap_or_default())?]);
    }
    let mut created = commit(bare, &bare.git(&arguments)?)?;
    created["author"] = answer("git_user", "", json!({"name": name, "email": email}));
    Ok(created)
}

fn create_ref(bare: &Bare, asked: &Asked) -> Result<Value> {
    let name = asked.text("ref");
    let branch = name
        .strip_prefix("refs/heads/")
        .context("Reference name is invalid")?;
    ensure!(bare.head(branch).is_none(), "Reference already exists");
    bare.git(&["update-ref", &name, object(&asked.text("sha"))?, NO_OBJECT])?;
    reference(bare, branch)
}
