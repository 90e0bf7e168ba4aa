//! Reads the state of many pull requests with one GraphQL query.
//!
//! The query asks for nothing that needs more than read access to pull requests and contents. A
//! fine-grained token cannot read `statusCheckRollup`, and a team's name needs another scope.

use hyper::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use time::OffsetDateTime;
use time::serde::rfc3339;

use crate::access::Access;
use crate::graphql;
use crate::hidden_text::printable;
use crate::refusal::{OfGithub, Refusal};
use crate::repository::Repository;
use crate::transport::GRAPHQL;

pub const MOST_IN_QUERY: usize = 50;

const FRAGMENTS: &str = "
fragment repository on Repository {
  id databaseId nameWithOwner isArchived squashMergeAllowed mergeCommitAllowed rebaseMergeAllowed
}
fragment pull on PullRequest {
  id state updatedAt isDraft headRefOid baseRefName mergeStateStatus reviewDecision
  isInMergeQueue isMergeQueueEnabled mergeCommit { oid } commits { totalCount }
  changedFiles additions deletions baseRef { target { oid } }
  reviewRequests(first: 10) {
    nodes { requestedReviewer { ... on User { login } ... on Bot { login } } }
  }
  latestOpinionatedReviews(first: 100, writersOnly: true) {
    nodes { fullDatabaseId state submittedAt body author { __typename login } }
  }
  timelineItems(last: 1, itemTypes: [READY_FOR_REVIEW_EVENT]) {
    nodes { ... on ReadyForReviewEvent { createdAt } }
  }
}";

/// The database reads the checks again whenever a serialized member changes.
#[derive(Serialize)]
pub struct Facts {
    /// The repository's current name.
    pub repository: String,
    /// Open, closed or merged.
    pub state: String,
    pub head: String,
    pub base: String,
    /// GitHub's `baseRefOid` does not follow the branch, so this comes from the branch itself.
    base_head: Option<String>,
    commits: u32,
    changed_files: u32,
    additions: u32,
    deletions: u32,
    pub is_draft: bool,
    ready_at: Option<String>,
    pub is_queued: bool,
    pub merge_state: String,
    review_decision: Option<String>,
    reviewers: Vec<String>,
    objectors: Vec<String>,
    /// In the form of a webhook's review.
    requests_for_changes: Vec<Value>,
    pub methods: Vec<&'static str>,
    merge_commit: Option<String>,
    #[serde(with = "rfc3339")]
    pub updated_at: OffsetDateTime,
    #[serde(skip)]
    pub is_archived: bool,
    pub needs_queue: bool,
    #[serde(skip)]
    pub node_id: String,
}

/// A pull request to read.
pub struct Place<'a> {
    pub repository: &'a Repository,
    /// The repository's id. Another repository may have taken its name.
    pub repository_key: &'a str,
    pub number: i32,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
#[expect(clippy::struct_excessive_bools, reason = "GitHub's fields")]
struct Found {
    database_id: u64,
    name_with_owner: String,
    is_archived: bool,
    squash_merge_allowed: bool,
    merge_commit_allowed: bool,
    rebase_merge_allowed: bool,
    pull_request: Pull,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Pull {
    id: String,
    state: String,
    #[serde(with = "rfc3339")]
    updated_at: OffsetDateTime,
    is_draft: bool,
    head_ref_oid: String,
    base_ref_name: String,
    base_ref: Value,
    merge_state_status: String,
    review_decision: Option<String>,
    is_in_merge_queue: bool,
    is_merge_queue_enabled: bool,
    merge_commit: Value,
    commits: Count,
    changed_files: u32,
    additions: u32,
    deletions: u32,
    review_requests: Value,
    latest_opinionated_reviews: Nodes<Review>,
    timeline_items: Nodes<Value>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Count {
    total_count: u32,
}

#[derive(Deserialize)]
struct Nodes<T> {
    nodes: Vec<T>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Review {
    full_database_id: Option<String>,
    state: String,
    submitted_at: Option<String>,
    body: String,
    /// Null if the account was deleted.
    author: Value,
}

/// Returns a result for each place. A permanent error means that GitHub does not show it.
pub async fn read(
    access: &Access,
    places: &[Place<'_>],
) -> Result<Vec<Result<Facts, Refusal>>, Refusal> {
    let body = query(places);
    let response = access.send(Method::POST, GRAPHQL, Some(&body)).await?;
    let response: Value = response.json()?;
    if !response["data"].is_object() {
        return Err(graphql::refusal(&response["errors"][0]));
    }
    // Such an error can leave fields null in any part of the result.
    let mut errors = response["errors"].as_array().into_iter().flatten();
    if let Some(error) =
        errors.find(|it| it["type"] == "RESOURCE_LIMITS_EXCEEDED" || it["path"].is_null())
    {
        return Err(Refusal::temporary(graphql::refusal(error).words));
    }
    let each = places.iter().enumerate();
    Ok(each.map(|(at, it)| facts(&response, at, it)).collect())
}

pub async fn read_one(access: &Access, place: Place<'_>) -> Result<Facts, Refusal> {
    read(access, &[place]).await?.remove(0)
}

fn query(places: &[Place<'_>]) -> Value {
    let (mut declared, mut fields, mut variables) = (Vec::new(), Vec::new(), Map::new());
    for (at, it) in places.iter().enumerate() {
        declared.push(format!(
            "$owner{at}: String!, $name{at}: String!, $number{at}: Int!"
        ));
        fields.push(format!(
            "pull{at}: repository(owner: $owner{at}, name: $name{at}) \
             {{ ...repository pullRequest(number: $number{at}) {{ ...pull }} }}"
        ));
        variables.insert(format!("owner{at}"), json!(it.repository.owner()));
        variables.insert(format!("name{at}"), json!(it.repository.name()));
        variables.insert(format!("number{at}"), json!(it.number));
    }
    let (declared, fields) = (declared.join(", "), fields.join("\n"));
    let query = format!("query Pulls({declared}) {{\n{fields}\n}}{FRAGMENTS}");
    json!({"query": query, "variables": variables})
}

fn facts(response: &Value, at: usize, place: &Place<'_>) -> Result<Facts, Refusal> {
    let alias = format!("pull{at}");
    let mut errors = response["errors"].as_array().into_iter().flatten();
    // A field with an error is null, which for a review decision would mean that none is needed.
    let error = errors.find(|it| it["path"][0] == alias && it["path"][2] != "reviewRequests");
    if let Some(error) = error {
        return Err(graphql::refusal(error));
    }
    let found = Found::deserialize(&response["data"][alias]).map_err(Refusal::unreadable)?;
    if found.database_id.to_string() != place.repository_key {
        return Err(Refusal::invalid(format!(
            "{} is no longer the repository in which this work began.",
            place.repository
        )));
    }
    Ok(found.into())
}

impl From<Found> for Facts {
    fn from(found: Found) -> Self {
        let pull = found.pull_request;
        let text = |it: &Value| it.as_str().map(str::to_owned);
        let name = |it: &Value, otherwise: &str| text(it).unwrap_or_else(|| otherwise.to_owned());
        let requested = pull.review_requests["nodes"].as_array().into_iter();
        let mut reviews = pull.latest_opinionated_reviews.nodes;
        reviews.retain(|it| it.state == "CHANGES_REQUESTED");
        let methods = [
            ("squash", found.squash_merge_allowed),
            ("merge", found.merge_commit_allowed),
            ("rebase", found.rebase_merge_allowed),
        ];
        let ready = pull.timeline_items.nodes.last();
        Self {
            repository: found.name_with_owner,
            state: pull.state.to_lowercase(),
            head: pull.head_ref_oid,
            base: pull.base_ref_name,
            base_head: text(&pull.base_ref["target"]["oid"]),
            commits: pull.commits.total_count,
            changed_files: pull.changed_files,
            additions: pull.additions,
            deletions: pull.deletions,
            is_draft: pull.is_draft,
            ready_at: ready.and_then(|it| text(&it["createdAt"])),
            is_queued: pull.is_in_merge_queue,
            merge_state: pull.merge_state_status,
            review_decision: pull.review_decision,
            reviewers: requested
                .flatten()
                .map(|it| name(&it["requestedReviewer"]["login"], "a team"))
                .collect(),
            objectors: reviews
                .iter()
                .map(|it| name(&it.author["login"], "ghost"))
                .collect(),
            requests_for_changes: reviews.iter().filter_map(Review::as_in_webhook).collect(),
            methods: methods.iter().filter(|it| it.1).map(|it| it.0).collect(),
            merge_commit: text(&pull.merge_commit["oid"]),
            updated_at: pull.updated_at,
            is_archived: found.is_archived,
            needs_queue: pull.is_merge_queue_enabled,
            node_id: pull.id,
        }
    }
}

impl Review {
    fn as_in_webhook(&self) -> Option<Value> {
        let id: u64 = self.full_database_id.as_ref()?.parse().ok()?;
        let user = json!({"login": self.author["login"], "type": self.author["__typename"]});
        Some(json!({
            "id": id, "body": printable(&self.body), "submitted_at": self.submitted_at,
            "user": user,
        }))
    }
}
