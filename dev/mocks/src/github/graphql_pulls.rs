//! The bridge's GraphQL query for pull requests, and the mutation that marks one ready.

use serde_json::{Map, Value, json};

use super::answers::now;
use super::grants::forbidden;
use super::graphql::failure;
use super::hosted::Hosted;
use super::world::{Asked, Reply, World};

impl World {
    /// The variables `owner0`, `name0` and `number0` select the result `pull0`, and so on.
    pub fn query_pulls(&mut self, asked: &Asked) -> Reply {
        let variables = &asked.body["variables"];
        let (mut data, mut errors) = (Map::new(), Vec::new());
        for at in 0.. {
            let text = |name: &str| variables[format!("{name}{at}")].as_str();
            let (Some(owner), Some(name)) = (text("owner"), text("name")) else {
                break;
            };
            let (alias, name) = (format!("pull{at}"), format!("{owner}/{name}"));
            let number = variables[format!("number{at}")].as_u64();
            let mut found = self.find_pull(&name, number.unwrap_or_default(), asked);
            let most = self
                .hosted
                .get(&name)
                .and_then(|it| it.protection.pulls_in_query);
            if let Ok(found) = &mut found
                && most.is_some_and(|it| at >= it)
            {
                found["pullRequest"]["reviewDecision"].take();
                let message = "Resource limits for this query exceeded.";
                errors.push(json!({"type": "RESOURCE_LIMITS_EXCEEDED", "message": message}));
            }
            if let Err((kind, message)) = &found {
                errors.push(json!({"type": kind, "path": [alias], "message": message}));
            }
            data.insert(alias, found.unwrap_or_default());
        }
        let mut response = json!({"data": data});
        if !errors.is_empty() {
            response["errors"] = json!(errors);
        }
        Reply::new(200, response)
    }

    fn find_pull(
        &mut self,
        name: &str,
        number: u64,
        asked: &Asked,
    ) -> Result<Value, (&'static str, Value)> {
        let missing = || ("NOT_FOUND", json!("Could not resolve to a node."));
        let renamed = || self.by_id(*self.old_names.get(name)?);
        let hosted = self.hosted.get(name).or_else(renamed).ok_or_else(missing)?;
        let (name, token) = (hosted.name.clone(), &asked.token);
        let needs_checks = asked.text("query").contains("statusCheckRollup");
        if hosted.is_disabled
            || hosted.needs_sso && asked.has_personal_token()
            || needs_checks && token.starts_with("github_pat_")
            || !self.grants.allows(token, &name, "pull_requests", false)
        {
            return Err(("FORBIDDEN", forbidden(asked).body["message"].take()));
        }
        let hosted = self.hosted.get_mut(&name).ok_or_else(missing)?;
        let pull = hosted.pull_node(number, &self.readers, &asked.text("query"));
        let protection = &hosted.protection;
        Ok(json!({
            "id": format!("R_{}", hosted.id), "databaseId": hosted.id, "nameWithOwner": name,
            "isArchived": hosted.is_archived, "squashMergeAllowed": protection.allows("squash"),
            "mergeCommitAllowed": protection.allows("merge"),
            "rebaseMergeAllowed": protection.allows("rebase"),
            "pullRequest": pull.ok_or_else(missing)?,
        }))
    }

    pub fn mark_ready(&mut self, asked: &Asked) -> Reply {
        let node = &asked.body["variables"]["input"]["pullRequestId"];
        for hosted in self.hosted.values_mut() {
            let mut pulls = hosted.issues.iter_mut();
            let Some((_, pull)) = pulls.find(|it| *node == node_id(hosted.id, *it.0)) else {
                continue;
            };
            let allows = |it| self.grants.allows(&asked.token, &hosted.name, it, true);
            if !allows("contents") || !allows("pull_requests") {
                return failure(Some("FORBIDDEN"), "Resource not accessible by integration");
            }
            if let Some(refusal) = self.grants.throttle() {
                return refusal;
            }
            if pull.draft {
                (pull.draft, pull.ready_at, pull.updated_at) = (false, Some(now()), now());
            }
            let data = json!({"markPullRequestReadyForReview": {"clientMutationId": null}});
            return Reply::new(200, json!({"data": data}));
        }
        failure(Some("NOT_FOUND"), "Could not resolve to a node.")
    }
}

fn node_id(repository: u32, number: u64) -> String {
    format!("PR_{repository}_{number}")
}

impl Hosted {
    fn pull_node(&mut self, number: u64, readers: &[String], query: &str) -> Option<Value> {
        let is_computed = self.merge_delay == 0;
        self.merge_delay = self.merge_delay.saturating_sub(1);
        let pull = self.issues.get(&number).filter(|it| !it.is_hidden)?;
        let (head, is_open) = (self.head_of(number)?, pull.state == "open");
        let range = format!("{}..{head}", pull.base);
        let commits = self.bare.git(&["rev-list", "--count", &range]).ok()?;
        let range = format!("{}...{head}", pull.base);
        let files = self.bare.git(&["diff", "--numstat", &range]).ok()?;
        let lines = |column| -> u64 {
            let counts = files
                .lines()
                .filter_map(|it| it.split('\t').nth(column)?.parse::<u64>().ok());
            counts.sum()
        };
        let merge_state = (is_open && is_computed).then(|| self.merge_state(number));
        let opinions = self.opinions(number, readers);
        let has_reviewed =
            |login: &&String| opinions.iter().any(|it| it["user"]["login"] == **login);
        let requests = pull.reviewers.iter().filter(|it| !has_reviewed(it));
        // A member of a union has only the fields that the query asks of its type.
        let requests = requests.map(|it| match it.strip_suffix("[bot]") {
            Some(_) if !query.contains("on Bot { login }") => json!({"requestedReviewer": {}}),
            bot => json!({"requestedReviewer": {"login": bot.unwrap_or(it)}}),
        });
        let reviews = opinions.iter().map(|it| {
            json!({
                "fullDatabaseId": it["id"].to_string(), "state": it["state"], "body": it["body"],
                "submittedAt": it["submitted_at"],
                "author": {"__typename": it["user"]["type"], "login": it["user"]["login"]},
            })
        });
        let events = pull.ready_at.iter().map(|it| json!({"createdAt": it}));
        Some(json!({
            "id": node_id(self.id, number), "updatedAt": pull.updated_at, "isDraft": pull.draft,
            "state": if pull.merged { "MERGED".to_owned() } else { pull.state.to_uppercase() },
            "headRefOid": head, "baseRefName": pull.base,
            "mergeStateStatus": merge_state.flatten().unwrap_or("UNKNOWN"),
            "reviewDecision": self.review_decision(number),
            "isInMergeQueue": pull.queued.is_some(),
            "isMergeQueueEnabled": self.protection.merge_queue,
            "mergeCommit": pull.merge_commit.as_ref().map(|it| json!({"oid": it})),
            "commits": {"totalCount": commits.parse::<u32>().ok()},
            "changedFiles": files.lines().count(), "additions": lines(0), "deletions": lines(1),
            "baseRef": self.bare.head(&pull.base).map(|it| json!({"target": {"oid": it}})),
            "reviewRequests": {"nodes": Value::from_iter(requests)},
            "latestOpinionatedReviews": {"nodes": Value::from_iter(reviews)},
            "timelineItems": {"nodes": Value::from_iter(events)},
        }))
    }
}
