//! Repositories to which nothing could be published. Their turns fail before an agent starts.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::super::answer;
use super::{Work, assert_has};
use crate::support::github_bridge::ONLY_TOKEN;

impl Work {
    async fn refusal_of(&self, arguments: &str) -> Result<anyhow::Error> {
        let outcome = self.assign(&format!("'Greet', {arguments}")).await;
        outcome
            .err()
            .with_context(|| format!("{arguments} has a checkout"))
    }
}

fn ruleset(rule: &str, bypass: Option<&str>) -> Value {
    json!({"rulesets": [{"name": "Bots", "prefix": "devart/", "rules": [rule], "bypass": bypass}]})
}

#[tokio::test]
async fn an_assignment_that_could_not_be_published_fails_with_the_cause() -> Result<()> {
    let work = Work::for_assignments(&ONLY_TOKEN).await?;
    work.github
        .act(json!({"action": "settings", "repository": "acme/empty"}))?;
    for (settings, arguments, cause) in [
        (
            json!({}),
            "'acme/typo'",
            "cannot see it. Check the name. Check that the resource owner of \
             GITHUB_BRIDGE_TOKEN is acme",
        ),
        (json!({}), "'acme/empty'", "has no commit on main"),
        (
            json!({}),
            "'acme/app', base => 'next'",
            "has no branch next",
        ),
        (json!({"archived": true}), "'acme/app'", "is archived"),
        (
            json!({"read_only": true}),
            "'acme/app'",
            "Give the token's owner write access",
        ),
        (
            ruleset("creation", Some("never")),
            "'acme/app'",
            "\"Bots\" of acme/app forbids creating",
        ),
        (
            ruleset("required_signatures", Some("never")),
            "'acme/app'",
            "Or use an App",
        ),
        (
            ruleset("code_scanning", Some("never")),
            "'acme/app'",
            "by its rule code_scanning",
        ),
        (
            json!({"has_pull_requests": false}),
            "'acme/app'",
            "has pull requests turned off",
        ),
        (json!({"needs_sso": true}), "'acme/app'", "Configure SSO"),
        (
            json!({"outside_token": true}),
            "'acme/app'",
            "pending approval by an admin of acme",
        ),
    ] {
        work.act("settings", settings)?;
        assert_has(work.refusal_of(arguments).await?, cause);
    }
    work.act("settings", json!({}))?;
    work.git(&["branch", "devart", "main"])?;
    assert_has(
        work.refusal_of("'acme/app'").await?,
        "has a branch named devart",
    );
    work.act("permissions", json!({"permissions": {"contents": "read"}}))?;
    assert_has(
        work.refusal_of("'acme/app'").await?,
        "is read-only for the token",
    );
    work.github
        .plan("GET /repos", vec![answer(401, "Bad credentials"); 3]);
    assert_has(
        work.refusal_of("'acme/app'").await?,
        "Replace GITHUB_BRIDGE_TOKEN",
    );
    assert_eq!(work.writes(), 0);
    Ok(())
}

#[tokio::test]
async fn a_ruleset_stops_only_a_turn_that_it_is_known_to_forbid() -> Result<()> {
    let work = Work::create().await?;
    work.act("settings", ruleset("update", Some("pull_requests_only")))?;
    let turn = work.new_issue().await?;
    work.publish(&turn, &work.greeting(&turn)?).await?;
    assert_has(
        work.ask_on(2).await.err().context("a checkout")?,
        "forbids updating the branch",
    );

    work.act("settings", ruleset("required_signatures", Some("never")))?;
    let turn = work.new_issue().await?;
    work.publish(&turn, &work.greeting(&turn)?).await?;
    for bypass in [Some("always"), None] {
        work.act("settings", ruleset("creation", bypass))?;
        work.new_issue().await?;
    }
    work.act("settings", ruleset("creation", Some("never")))?;
    for (request, trouble) in [
        (
            "/rules/",
            answer(403, "Upgrade to GitHub Pro to enable this feature."),
        ),
        ("/rules/", answer(200, "Not a list")),
        ("/rulesets/", answer(404, "Not Found")),
    ] {
        work.github.plan(request, [trouble]);
        work.new_issue().await?;
    }
    Ok(())
}
