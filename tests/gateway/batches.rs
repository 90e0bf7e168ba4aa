//! Admitting and settling many calls in one transaction. Most tests call the database as the gateway
//! does, so that they decide which calls share a batch.

use futures::future::try_join_all;
use sqlx::AssertSqlSafe;

use super::*;

impl World {
    /// With a hard budget of $10 for the model, the project, the agent and the total.
    async fn with_budgets() -> Result<Self> {
        let world = Self::start().await?;
        world.model("smart", json!({"budget_usd": 10})).await?;
        let budgets = "insert into devart.budgets (scope, scope_id, budget_usd)
            select 'agent'::devart.budget_scope, id, 10 from devart.agents
            union all select 'project', devart.default_project(), 10
            union all select 'total', null, 10";
        world.sql(budgets).await?;
        Ok(world)
    }

    /// A request by the agent that holds $1.
    async fn dollar(&self) -> Result<Value> {
        let key = "select jsonb_build_object('key_id', key_id, 'secret', key_sha256)
                   from devart_private.agent_api_keys";
        let request = json!({
            "model": "smart", "route": "chat", "streamed": false, "input_unit": "input_token",
            "input_tokens": 996_000, "least_output": 16, "most_output": 1000, "choices": 1,
        });
        Ok(with(request, self.value(key).await?))
    }

    async fn value(&self, query: &str) -> Result<Value> {
        let query = AssertSqlSafe(format!("select to_jsonb(({query}))"));
        Ok(sqlx::query_scalar(query).fetch_one(&self.db.owner).await?)
    }

    /// The id of each call that the batch admits.
    async fn begin_batch(&self, requests: &[Value]) -> Result<Vec<Option<Uuid>>> {
        let begin = r#"select (v ->> 'call_id')::uuid
                       from unnest(devart_private.begin_model_calls($1, '{"mock": 1}', 3600)) v"#;
        let begin = sqlx::query_scalar(begin).bind(json!(requests));
        Ok(begin.fetch_all(&self.db.owner).await?)
    }

    async fn admitted(&self, requests: &[Value]) -> Result<Vec<bool>> {
        let ids = self.begin_batch(requests).await?;
        Ok(ids.iter().map(Option::is_some).collect())
    }

    /// Ends calls that cost these cents, or that failed. Returns the cents that were charged.
    async fn finish_batch(&self, ids: &[Option<Uuid>], cents: &[Option<i32>]) -> Result<Vec<i32>> {
        let finish = "select (100 * unnest(devart_private.finish_model_calls($1,
                array_agg(case when c > 0 then jsonb_build_object('input_token', c * 10000) end),
                array_agg(jsonb_build_object('estimated', false, 'cut_by_cap', false, 'outcome',
                    case when c > 0 then 'succeeded' else 'provider_error' end)),
                array_fill(0, array[2 * cardinality($1)]), '{}', '{}', '{}', '{}',
        '{}', '{}', '{}', '{}', '{}')))::int
            from unnest($2) c";
        let finish = sqlx::query_scalar(finish).bind(ids).bind(cents);
        Ok(finish.fetch_all(&self.db.owner).await?)
    }

    async fn assert_balanced(&self) -> Result<()> {
        let mismatches = "select count(*) from devart_private.audit_budgets()";
        assert_eq!(self.value(mismatches).await?, 0);
        Ok(())
    }
}

#[tokio::test]
async fn a_batch_stops_at_each_kind_of_budget() -> Result<()> {
    let world = World::with_budgets().await?;
    let requests = vec![world.dollar().await?; 3];
    for scope in ["agent", "project", "total", "service"] {
        let limits = format!(
            "update devart.budgets set budget_usd = case scope when '{scope}' then 2 else 10 end;
             update devart.service_registry set budget_usd = 2 where '{scope}' = 'service'"
        );
        let limits = sqlx::raw_sql(AssertSqlSafe(limits));
        limits.execute(&world.db.owner).await?;
        let ids = world.begin_batch(&requests).await?;
        assert!(matches!(ids[..], [Some(_), Some(_), None]), "{scope}");
        world.assert_balanced().await?;
        assert_eq!(world.finish_batch(&ids[..2], &[None; 2]).await?, [0, 0]);
    }
    assert_eq!(world.spent().await?, Decimal::ZERO);
    Ok(())
}

#[tokio::test]
async fn a_batch_skips_bad_calls_and_admits_their_neighbors() -> Result<()> {
    let world = World::with_budgets().await?;
    let good = world.dollar().await?;
    let mut requests = vec![good.clone()];
    for bad in [
        json!({"secret": "\\x00"}),
        json!({"secret": format!("\\x{}", "ff".repeat(32))}),
        json!({"model": "unknown"}),
        json!({"task_id": Uuid::new_v4()}),
        json!({"most_output": i32::MAX, "choices": i32::MAX}),
    ] {
        requests.extend([with(good.clone(), bad), good.clone()]);
    }
    let expected: Vec<bool> = requests.iter().map(|it| *it == good).collect();
    assert_eq!(world.admitted(&requests).await?, expected);
    world.assert_balanced().await
}

#[tokio::test]
async fn a_locked_task_does_not_delay_its_batch() -> Result<()> {
    let world = World::with_budgets().await?;
    world.task().await?;
    let token = "select jsonb_build_object(
        'task_id', id, 'secret', devart_private.gateway_token_secret(lease_token)) from devart.tasks";
    let other = world.dollar().await?;
    let requests = [with(other.clone(), world.value(token).await?), other];
    let mut locker = world.db.owner.begin().await?;
    let lock = sqlx::query("select from devart.tasks for update");
    lock.execute(&mut *locker).await?;
    assert_eq!(world.admitted(&requests).await?, [false, true]);
    locker.rollback().await?;
    assert_eq!(world.admitted(&requests).await?, [true, true]);
    Ok(())
}

#[tokio::test]
async fn a_rate_limit_counts_a_whole_batch() -> Result<()> {
    let world = World::with_budgets().await?;
    let limit = "select devart.set_rate_limit('agent', id, null, null, 3) from devart.agents";
    world.sql(limit).await?;
    let pair = vec![world.dollar().await?; 2];
    let ids = world.begin_batch(&pair).await?;
    assert_eq!(world.admitted(&pair).await?, [false, false]);
    assert_eq!(world.finish_batch(&ids, &[Some(1), Some(2)]).await?, [1, 2]);
    let usage = "select array[sum(requests), sum(tokens)] from devart_private.rate_limit_usage";
    assert_eq!(world.value(usage).await?, json!([2, 30_000]));
    assert_eq!(world.admitted(&pair).await?, [true, true]);
    Ok(())
}

#[tokio::test]
async fn a_batch_settles_failed_late_and_excessive_calls_once() -> Result<()> {
    let world = World::with_budgets().await?;
    let ids = world.begin_batch(&vec![world.dollar().await?; 5]).await?;
    let expire = "update devart.holds set expires_at = now() - interval '1 hour' where id = $1";
    let expire = sqlx::query(expire).bind(ids[2]);
    expire.execute(&world.db.owner).await?;
    world.db.maintain().await?;
    let presumed = "select count(*) from devart.holds where presumed";
    assert_eq!(world.value(presumed).await?, 1);

    // The fourth call reaches the alert at 50%.
    let cents = [Some(10), None, Some(30), Some(500), Some(150)];
    for _ in 0..2 {
        let charged = world.finish_batch(&ids, &cents).await?;
        assert_eq!(charged, [10, 0, 30, 500, 150]);
        assert_eq!(world.spent().await?, Decimal::new(690, 2));
    }
    let alerted = "select array_agg(alerted_percent) from devart.budgets where spent_usd = 6.9";
    assert_eq!(world.value(alerted).await?, json!([50, 50, 50]));
    world.assert_balanced().await
}

#[tokio::test]
async fn concurrent_calls_keep_their_own_records_beside_one_that_raises() -> Result<()> {
    let world = World::with_budgets().await?;
    let refuse = "alter table devart.model_calls add check (output_cap <> 1013)";
    world.sql(refuse).await?;
    let body = |n: usize| {
        let turn = |it: usize| json!({"role": "user", "content": format!("turn {it}")});
        let messages: Vec<Value> = (0..n % 4).chain([n]).map(turn).collect();
        json!({"model": "smart", "messages": messages, "max_tokens": 1000 + n})
    };
    let answers = try_join_all((0..24).map(|n| world.client.post(CHAT, body(n)))).await?;
    assert_eq!(world.calls().await.len(), 23);
    for (n, answer) in answers.iter().enumerate() {
        assert_eq!(answer.status, if n == 13 { 503 } else { 200 }, "{n}");
        if n != 13 {
            let id = answer.header("x-devart-call-id");
            let stored = format!("select request from devart.model_call_bodies('{id}')");
            assert_eq!(world.value(&stored).await?, body(n));
        }
    }
    assert_eq!(world.spent().await?, world.served_usd());
    world.assert_balanced().await
}
