//! A call's result does not depend on the other calls of its batch.

use super::*;

/// Two projects, each with an agent, a task and two keys. `requests` has a request of each caller
/// for each model, route and cap. Only the project `red` may use the model `private`.
const CALLERS: &str = "
    create table public.callers (project text, task_id uuid, key_id text, secret bytea);
    select devart.create_project('red'), devart.create_project('blue');
    do $$
    declare
        v_name text;
        v_agent jsonb;
    begin
        perform devart.add_model('claude-*', 'anthropic'),
            devart.add_model('smart', 'mock', null, 1, 4);
        perform devart.share_service(
            devart.add_model('private', 'mock', null, 2, 8, max_output_tokens => 500),
            projects => '{red}');
        perform devart.set_rate_limit('deployment', id, null, 1000000000)
        from devart.model_deployments where upstream = 'smart';
        foreach v_name in array '{red,blue}'::text[] loop
            perform set_config('devart.project', v_name, true);
            v_agent := devart.register_agent(v_name);
            perform devart.create_task('t'), devart.set_rate_limit('project', null, 1000);
            perform devart.claim_next_task((v_agent ->> 'id')::uuid);
            insert into devart.budgets (scope, scope_id, budget_usd)
            select 'task'::devart.budget_scope, id, 1000 from devart.tasks
            where project_id = devart.current_project()
            union all select 'project', devart.current_project(), 1000;
            insert into public.callers
            select v_name, id, null, devart_private.gateway_token_secret(lease_token)
            from devart.tasks where project_id = devart.current_project()
            union all
            select v_name, null, key_id, key_sha256 from devart_private.agent_api_keys
            where agent_id = (v_agent ->> 'id')::uuid
            union all
            select v_name, null, left(k ->> 'api_key', 16), sha256((k ->> 'api_key')::bytea)
            from unnest(array[
                devart.create_gateway_key('all', true, 1000),
                devart.create_gateway_key('one', true, models => '{smart}')]) k;
        end loop;
    end $$;
    create table public.requests as
    select row_number() over () as n, c.*, model, r.*, false as streamed,
        'input_token' as input_unit, 4000 as input_tokens, 16 as least_output, 1 as choices,
        jsonb_build_object('n', (row_number() over ())::text) as tags
    from public.callers c,
        unnest('{smart,private,unknown,claude-haiku-4-5,claude-sonnet-4-5}'::text[]) model,
        (values ('chat', 900), ('chat', null), ('messages', null)) r (route, most_output)";

const TOGETHER: &str = r#"
    select devart_private.begin_model_calls(
        jsonb_agg(r order by n), '{"mock": 1, "anthropic": 2}', 3600)
    from public.requests r"#;

const ONE_BY_ONE: &str = r#"
    select array_agg(devart_private.begin_model_call(
        task_id, key_id, secret, model, route, streamed, null, input_unit, input_tokens,
        least_output, most_output, choices, '{"mock": 1, "anthropic": 2}', '{}', true, 3600,
        jsonb_build_object('tags', tags)) order by n)
    from public.requests"#;

/// All that is stored for the admitted verdicts in `$1`, without ids and times. A pattern's hold is
/// compared in cents, since `hold_model_call` rounds it up to whole tokens.
const ADMITTED: &str = "
    select jsonb_build_array(
        v.n, v.verdict - '{call_id,admitted}'::text[], to_jsonb(c) - '{id,created_at}'::text[],
        to_jsonb(h) - '{id,created_at,expires_at,amount_usd}'::text[], round(h.amount_usd, 2),
        array(
            select to_jsonb(l) - '{call_id,counted_until}'::text[]
            from devart_private.rate_limit_calls l where l.call_id = c.id order by l.limit_id))
    from unnest($1) with ordinality v (verdict, n)
    join devart.model_calls c on c.id = (v.verdict ->> 'call_id')::uuid
    join devart.holds h on h.id = c.id
    order by v.n";

/// Ends all calls with 5,000 tokens each, in a later second than the one that admitted them.
const FINISH: &str = r#"
    update devart_private.rate_limit_usage set counted_until = counted_until + interval '1 hour';
    update devart_private.rate_limit_calls set counted_until = counted_until + interval '1 hour';
    select devart_private.finish_model_calls(
        array_agg(id), array_agg('{"input_token": 4900, "output_token": 100}'::jsonb),
        array_agg('{"outcome": "succeeded", "estimated": false, "cut_by_cap": false}'::jsonb),
        array_fill(0, array[2 * count(*)::int]), '{}', '{}', '{}', '{}',
        '{}', '{}', '{}', '{}', '{}')
    from devart.model_calls"#;

const COUNTED: &str = "
    select sum(requests)::bigint, sum(tokens)::bigint from devart_private.rate_limit_usage
    where limit_id in (select id from devart.projects)";

/// Three requests each: 8 callers of `smart`, 3 of `private`, and 6 of each of the pattern's models.
const ALLOWED: u8 = 69;

async fn with_callers() -> Result<Database> {
    let db = Database::create().await?;
    db.set("lease_seconds", json!(3600)).await?;
    sqlx::raw_sql(CALLERS).execute(&db.owner).await?;
    Ok(db)
}

async fn admit(db: &Database, begin: &'static str) -> Result<Vec<Value>> {
    let verdicts: Vec<Option<Value>> = sqlx::query_scalar(begin).fetch_one(&db.owner).await?;
    let admitted = sqlx::query_scalar(ADMITTED).bind(verdicts);
    let admitted: Vec<Value> = admitted.fetch_all(&db.owner).await?;
    assert_eq!(admitted.len(), usize::from(ALLOWED));
    Ok(admitted)
}

#[tokio::test]
async fn a_mixed_batch_admits_each_call_as_if_it_were_alone() -> Result<()> {
    let db = with_callers().await?;
    let together = admit(&db, TOGETHER).await?;
    let alone = admit(&db, ONE_BY_ONE).await?;
    for (together, alone) in together.iter().zip(&alone) {
        assert_eq!(together, alone);
    }
    Ok(())
}

#[tokio::test]
async fn rate_limits_count_the_usage_of_each_call_in_a_batch() -> Result<()> {
    let db = with_callers().await?;
    admit(&db, TOGETHER).await?;
    sqlx::raw_sql(FINISH).execute(&db.owner).await?;
    let counted: (i64, i64) = sqlx::query_as(COUNTED).fetch_one(&db.owner).await?;
    assert_eq!(counted, (i64::from(ALLOWED), 5000 * i64::from(ALLOWED)));
    Ok(())
}
