//! GitHub's GraphQL API, and its mutation `updateRefs` for one branch.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use super::bare::{Bare, NO_OBJECT};
use super::world::{Asked, Reply, World};

impl World {
    pub fn answer_graphql(&mut self, asked: &Asked) -> Reply {
        match asked.text("query") {
            it if it.starts_with("query Pulls(") => self.query_pulls(asked),
            it if it.contains("markPullRequestReadyForReview(") => self.mark_ready(asked),
            it if it.contains("updateRefs(input: $input)") => self.update_refs(asked),
            _ => failure(None, "The mock does not support this query."),
        }
    }

    fn update_refs(&mut self, asked: &Asked) -> Reply {
        let input = &asked.body["variables"]["input"];
        let mut all = self.hosted.values();
        let Some(hosted) = all.find(|it| it.json()["node_id"] == input["repositoryId"]) else {
            return failure(Some("NOT_FOUND"), "Could not resolve to a node.");
        };
        if !self
            .grants
            .allows(&asked.token, &hosted.name, "contents", true)
        {
            return failure(Some("FORBIDDEN"), "Resource not accessible by integration");
        }
        let text = |name: &str| input["refUpdates"][0][name].as_str().unwrap_or_default();
        if !self
            .grants
            .allows(&asked.token, &hosted.name, "workflows", true)
            && hosted
                .bare
                .differ_in_workflows(text("name"), text("afterOid"))
        {
            let message = "refusing to allow a GitHub App to create or update workflow without \
                           `workflows` permission";
            return failure(None, message);
        }
        if hosted.forbids(text("name"), true, asked) {
            return failure(Some("UNPROCESSABLE"), "Repository rule violations found");
        }
        let respond = || match update_ref(&hosted.bare, &input["refUpdates"][0]) {
            Ok(()) => Reply::new(
                200,
                json!({"data": {"updateRefs": {"clientMutationId": null}}}),
            ),
            Err(_) => failure(None, "Something went wrong while executing your query."),
        };
        self.grants.throttle().unwrap_or_else(respond)
    }
}

fn update_ref(bare: &Bare, update: &Value) -> Result<()> {
    let text = |name: &str| update[name].as_str().context("a field is missing");
    let (name, after) = (text("name")?, text("afterOid")?);
    ensure!(name.starts_with("refs/heads/"));
    ensure!(update["force"] == true || after == NO_OBJECT || bare.is_ancestor(name, after));
    bare.git(&["update-ref", name, after, text("beforeOid").unwrap_or(name)])?;
    Ok(())
}

pub fn failure(kind: Option<&str>, message: &str) -> Reply {
    let errors = json!([{"type": kind, "message": message}]);
    Reply::new(200, json!({"data": null, "errors": errors}))
}
