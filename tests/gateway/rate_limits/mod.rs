//! Rate limits of model calls.

mod counts;
mod races;
mod settings;
mod tasks;

use super::*;
use crate::support::api::Api;

const NO_WAIT: &[(&str, &str)] = &[("GATEWAY_WAIT_SECONDS", "0")];

impl World {
    /// Limits the agent's requests, tokens and calls in flight.
    async fn limit_agent(&self, limits: [Option<i64>; 3]) -> Result<()> {
        sqlx::query("select devart.set_rate_limit('agent', $1, $2[1], $2[2], $2[3])")
            .bind(self.agent.id)
            .bind(limits.to_vec())
            .execute(&self.db.owner)
            .await?;
        Ok(())
    }

    /// Keeps the calls so far in the window, however slow the test is.
    async fn freeze_window(&self) -> Result<()> {
        self.calls().await;
        self.sql(
            "update devart_private.rate_limit_usage
             set counted_until = counted_until + interval '1 day' * (1 + random())",
        )
        .await
    }

    /// Moves the calls so far out of the window.
    async fn pass_window(&self) -> Result<()> {
        self.calls().await;
        self.sql(
            "update devart_private.rate_limit_usage
             set counted_until = now() - interval '1 day' * random()",
        )
        .await
    }

    /// Limits the agent to one request per minute, and makes that request.
    async fn exhaust_limit(&self, client: &Http) -> Result<()> {
        self.limit_agent([Some(1), None, None]).await?;
        chat(client, "first").await?.expect(200);
        self.freeze_window().await
    }

    /// The requests, tokens and running calls that count against the one limit of this scope.
    async fn rate_usage(&self, scope: &str) -> Result<(i64, i64, i64)> {
        let usage = sqlx::query_as(
            "select requests_used, tokens_used, calls_running from devart.rate_limits()
             where scope = $1 and requests_used is not null",
        );
        Ok(usage.bind(scope).fetch_one(&self.db.owner).await?)
    }
}

async fn capped(client: &Http, text: &str, cap: u32) -> Result<Answer> {
    client
        .post(CHAT, with(request(CHAT, text), json!({"max_tokens": cap})))
        .await
}

#[track_caller]
fn assert_limited(answer: &Answer, limit: &str) {
    assert_eq!(answer.status, 429, "{}", answer.text);
    assert_eq!(answer.header("x-devart-rate-limit"), limit);
    let seconds: u32 = answer.header("retry-after").parse().expect("seconds");
    assert!((1..=60).contains(&seconds), "{seconds}");
}
