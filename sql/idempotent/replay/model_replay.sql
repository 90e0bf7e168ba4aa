-- Chooses the stored response to replay for a task's model request. model_calls.turn describes a
-- call's place in its conversation; services/gateway/src/turn/mod.rs defines its members.

-- The latest attempt whose failure a model's response may have caused, or 0. That is any attempt
-- that used a retry, unless one of its requests was never answered: the provider or the gateway
-- failed, or the call was refused. A request that the provider rejected as invalid does not count,
-- since it may have been built from a response.
create or replace function devart_private.last_suspect_attempt(p_task_id uuid, p_retry_count int)
returns int language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(max(failed.attempt), 0) from (
        select max(c.attempt) as attempt from devart.model_calls c
        where c.task_id = p_task_id and c.retry_count < p_retry_count
        group by c.retry_count) failed
    where not exists (
        select from devart.model_calls c
        where c.task_id = p_task_id and c.attempt = failed.attempt
          and c.outcome not in ('succeeded', 'disconnected') and c.request_digest is not null
          and coalesce(c.status_code not in (400, 413, 422), true)
          and not exists (
              select from devart.model_calls again
              where again.task_id = p_task_id and again.attempt = c.attempt
                and again.request_digest = c.request_digest and again.outcome = 'succeeded'
                and again.created_at > c.created_at))
$$;

-- Whether a task's request that is not a retry can have a response to replay.
create or replace function devart_private.may_replay(p_call devart.model_calls)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_call.attempt > 1 or exists (
        select from devart.model_calls c where c.task_id = p_call.task_id and c.client_left);
end
$$;

-- Whether a retry may be for a response that the client did not receive. False if an identical
-- request of this attempt has failed or was refused.
create or replace function devart_private.may_have_lost_response(p_call devart.model_calls)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select not exists (
        select from devart_private.rate_limited_requests r
        where r.task_id = p_call.task_id and r.attempt = p_call.attempt
          and r.digest = p_call.request_digest
    ) and not exists (
        select from devart.model_calls c
        where c.task_id = p_call.task_id and c.attempt = p_call.attempt
          and c.outcome not in ('running', 'succeeded')
          -- Some refusals are recorded without a digest.
          and coalesce(c.request_digest = p_call.request_digest, c.created_at > (
              select max(o.created_at) from devart.model_calls o
              where o.task_id = p_call.task_id and o.request_digest = p_call.request_digest))
          -- The client never saw a failure after which another deployment took over.
          and not exists (
              select from devart.model_calls o
              where o.task_id = c.task_id and o.attempt = c.attempt
                and o.request_digest = c.request_digest and o.service_id = c.service_id
                and o.deployment_id <> c.deployment_id and o.created_at > c.created_at
                and o.outcome in ('running', 'succeeded')))
$$;

-- Whether a call's response is stored or in flight, and this attempt has not replayed it yet.
create or replace function devart_private.is_replayable(p_call devart.model_calls, p_id uuid)
returns boolean language plpgsql stable cost 10000
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart.model_calls c left join devart_private.model_bodies b on b.call_id = c.id
        where c.id = p_id and (c.budget_cap is null or not devart_private.is_withheld(c))
          and (c.outcome = 'running' or c.outcome = 'succeeded'
              and (b.response is not null or b.deflated_response is not null))
    ) and not exists (
        select from devart.model_calls r
        where r.task_id = p_call.task_id and r.attempt = p_call.attempt and r.replay_of = p_id);
end
$$;

-- The n-th identical request of an attempt gets the n-th response that earlier attempts received.
-- Only committed ones count if the task has ended since, or failed in a way that a response may
-- have caused. A request also gets a response of its own attempt that the client did not receive.
create or replace function devart_private.identical_call(
    p_call devart.model_calls, p_is_retry boolean
)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_unseen boolean := p_is_retry and devart_private.may_have_lost_response(p_call);
    v_suspect int := case when p_call.retry_count = 0 then 0
        else devart_private.last_suspect_attempt(p_call.task_id, p_call.retry_count) end;
begin
    return (
        select o.id from (
            select coalesce(c.replay_of, c.id) as id, c.attempt, c.retry_count, c.created_at
            from devart.model_calls c
            where c.task_id = p_call.task_id and c.request_digest = p_call.request_digest
              and (c.attempt < p_call.attempt or c.client_left or v_is_unseen)
              and coalesce(c.replay_of, c.id) not in (
                  select r.replay_of from devart.model_calls r
                  where r.task_id = p_call.task_id and r.attempt = p_call.attempt and r.replayed)
            order by case when c.attempt < p_call.attempt or c.client_left
                then coalesce(c.replay_of, c.id) end, c.id desc
            offset 0) o
        where devart_private.is_replayable(p_call, o.id) and (
            o.attempt > v_suspect and o.retry_count <= p_call.retry_count
            and devart_private.has_not_finished_since(p_call.task_id, o.created_at)
            or o.id in (select k.response_id from devart_private.committed_calls(p_call.task_id) k))
        limit 1);
end
$$;

-- Whether this attempt may have skipped the call p_earlier, by reusing a saved step or resuming
-- from a checkpoint. If so, a request with that call's user message counts as a new call.
create or replace function devart_private.may_have_skipped(
    p_call devart.model_calls, p_earlier devart.model_calls
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid := coalesce(p_earlier.replay_of, p_earlier.id);
    v_resumed uuid[] := devart_private.resumed_responses(p_call.task_id, p_call.attempt);
    -- The saved steps that enclose the call, or that merely ran at the same time.
    v_saved text[] := array(
        select s.key from devart.task_steps s
        where s.task_id = p_call.task_id and s.status = 'DONE' and s.attempt = p_earlier.attempt
          and s.started_at < p_earlier.created_at and s.finished_at
              > p_earlier.created_at + p_earlier.duration_ms * interval '1 millisecond');
begin
    if p_earlier.turn -> 'calls' <> '[]' then
        return v_id = any (v_resumed) or (
            select bool_and((c.nested_in && v_saved) is true) from devart.tool_calls c
            where c.task_id = p_call.task_id and c.asked_by = v_id
        ) is true or coalesce((
            -- A step that is running again explains the request.
            select bool_or(s.key = any (v_saved))
                and not bool_or(s.status = 'RUNNING' and s.tries > 1)
            from devart_private.plain_steps(p_call.task_id) s), false);
    end if;
    -- A text response could belong to any agent, so any sign that the attempt is further along
    -- counts.
    return v_saved <> '{}' or v_resumed <> '{}' or exists (
        select from devart.tool_calls c
        where c.task_id = p_call.task_id and c.attempt in (p_earlier.attempt, p_call.attempt)
        group by c.digest, c.occurrence
        having max(c.attempt) = p_call.attempt and min(c.created_at) > p_earlier.created_at
            and bool_or(c.effect = 'once')
    ) or exists (
        select from devart.approvals a join devart.tasks t on t.id = a.subject_id
        where t.id = p_call.task_id and a.created_at > p_earlier.created_at
          and a.consumed_at > t.claimed_at);
end
$$;

-- The committed call at the same position of the same conversation. Null if there is any doubt.
create or replace function devart_private.corresponding_call(
    p_call devart.model_calls, p_offered jsonb
)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_candidates devart.model_calls[];
    v_found devart.model_calls;
begin
    if p_call.turn -> 'position' is null or devart_private.setting('replay_matching') = '"exact"'
    then
        return null;
    end if;
    -- A text response matches only if the request asks for the same format. If the user message
    -- occurs several times, as "yes" does, a call after the same copies excludes the other calls of
    -- its attempt.
    v_candidates := array(
        with fitting as materialized (
            select c as call, c.attempt, coalesce(c.replay_of, c.id) as response_id,
                c.turn -> 'after' is not distinct from p_call.turn -> 'after' as is_in_place
            from devart.model_calls c
            where c.task_id = p_call.task_id and c.attempt < p_call.attempt
              and c.route = p_call.route and c.turn -> 'position' = p_call.turn -> 'position'
              and coalesce(p_call.turn -> 'after' @> (c.turn #> '{after,-1}'), true)
              and (c.turn -> 'calls' <> '[]'
                   or c.turn -> 'format' is not distinct from p_call.turn -> 'format'))
        select f.call from fitting f
        where f.is_in_place or f.response_id not in (
            select o.response_id from fitting o
            where not o.is_in_place
              and o.attempt in (select e.attempt from fitting e where e.is_in_place)));
    if cardinality(v_candidates) = 0 or exists (
        select from unnest(v_candidates) c group by c.attempt
        having count(distinct c.request_digest) > 1 or count(distinct coalesce(c.replay_of, c.id))
            filter (where c.outcome in ('running', 'succeeded')) > 1
    ) then
        return null;
    end if;
    select c.* into v_found
    from unnest(v_candidates) c join devart_private.committed_calls(p_call.task_id) k on k.id = c.id
    where not k.is_exact order by c.attempt desc limit 1;
    if not found or not p_offered @> coalesce(v_found.turn -> 'calls', '[]') then
        return null;
    elsif not p_call.turn ? 'answers' and devart_private.may_have_skipped(p_call, v_found) then
        return null;
    end if;
    -- The answered response must be in the record. Some servers reuse the ids of tool calls, so
    -- this attempt must not have received another response with that id.
    if p_call.turn ? 'answers' and (
        select bool_and(r.is_same) from (
            select bool_or(c.attempt = v_found.attempt) or not bool_or(c.attempt = p_call.attempt)
                or coalesce(c.replay_of, c.id) = any (
                    devart_private.resumed_responses(p_call.task_id, v_found.attempt)) as is_same
            from devart.model_calls c
            where c.task_id = p_call.task_id and c.turn -> 'ids' ? (p_call.turn ->> 'answers')
            group by coalesce(c.replay_of, c.id)) r
    ) is not true then
        return null;
    end if;
    v_found.id := coalesce(v_found.replay_of, v_found.id);
    return case when devart_private.is_replayable(p_call, v_found.id) then v_found.id end;
end
$$;

create or replace function devart_private.request_changes(
    p_old devart.model_calls, p_new devart.model_calls
)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce(nullif(regexp_replace(concat_ws(', ',
        case when p_old.turn -> 'system' <> p_new.turn -> 'system' then 'the system prompt' end,
        case when p_old.turn -> 'tools' <> p_new.turn -> 'tools' then 'the tools' end,
        case when p_old.model_asked <> p_new.model_asked then 'the model' end,
        case when p_old.turn -> 'results' <> p_new.turn -> 'results' then 'a tool result' end
    ), '(.*),', e'\\1 and'), ''), 'an earlier message or a parameter');
end
$$;

-- The verdict for a model call that waits for a user's answer about these differences. Null if they
-- need no user.
create or replace function devart_private.ask_about_model_call(p_task_id uuid, p_changed jsonb)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_verdict jsonb;
begin
    if p_changed -> 0 ? 'grant' and devart_private.as_devart(
        'select to_jsonb(devart_private.answer_without_user(($1 ->> 0)::uuid, $1 -> 1))',
        jsonb_build_array(p_task_id, p_changed)
    ) = 'true' then
        return null;
    end if;
    v_verdict := devart_private.ask_about_changes_for_gateway(p_task_id, p_changed, true);
    return case when v_verdict ->> 'verdict' <> 'waiting' then '{"verdict": "wait_for_response"}'
        else v_verdict || '{"verdict": "refused", "code": "attempt_differs",
            "task_status": "AWAITING_APPROVAL"}' end;
end
$$;

-- Returns the difference to ask about if this attempt has already replayed this request's recorded
-- response for another, changed request.
create or replace function devart_private.claimed_response(p_call devart.model_calls)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select jsonb_build_array(
            jsonb_build_object('kind', 'claimed', 'key', k.key, 'call_id', o.id))
        from devart.model_calls o, concat('claimed:', o.id) k (key)
        where o.task_id = p_call.task_id and o.request_digest = p_call.request_digest
          and coalesce(o.replay_of, o.id) in (
              select r.replay_of from devart.model_calls r
              where r.task_id = p_call.task_id and r.attempt = p_call.attempt
                and r.request_changes is not null)
          and not devart_private.is_same_work(p_call.task_id, k.key)
        limit 1);
end
$$;

-- Replays a stored response, so that a call is paid for only once. p_options is as for
-- begin_model_call. Returns the verdict replay, wait_for_response, send_request or refused, or null
-- if the model must be called.
create or replace function devart_private.replay_model_call(
    p_call devart.model_calls, p_options jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    -- Null for a request that uses the tools of its thread, which then restrict nothing.
    v_offered constant jsonb := nullif(p_options -> 'offered', 'null');
    v_id uuid := devart_private.identical_call(p_call, p_options @> '{"is_retry": true}');
    v_original devart.model_calls;
    v_body devart_private.model_bodies;
    v_response text;
    v_difference jsonb;
    v_changed jsonb;
    v_verdict jsonb;
    v_redatable uuid[];
begin
    if v_id is null then
        v_changed := coalesce((
            select (devart_private.open_change_request(t)).detail -> 'changed'
            from devart.tasks t where t.id = p_call.task_id
        ), devart_private.claimed_response(p_call));
        -- A batch carries no request bodies, so it never suspends a task.
        if v_changed is not null and p_options ->> 'request' is null then
            return '{"verdict": "send_request"}';
        elsif v_changed is not null then
            v_verdict := devart_private.ask_about_model_call(p_call.task_id, v_changed);
        end if;
    end if;
    if v_verdict is not null then
        return v_verdict;
    end if;
    if v_id is null then
        v_id := devart_private.corresponding_call(p_call, v_offered);
        v_redatable := case when v_id is null then devart_private.calls_to_redate(p_call) end;
    end if;
    if v_redatable <> '{}' and p_options ->> 'request' is null then
        return '{"verdict": "send_request"}';
    elsif v_redatable <> '{}' then
        v_id := devart_private.redated_call(p_call, p_options ->> 'request', v_redatable);
    end if;
    select c.* into v_original from devart.model_calls c where c.id = v_id;
    if not found then
        return null;
    end if;
    select b.* into v_body from devart_private.model_bodies b where b.call_id = v_id;
    v_response := devart_private.read_response(v_body);
    -- Also wait if the original has failed since it was chosen. The next request chooses again.
    if v_original.outcome <> 'succeeded' or v_response is null
       or devart_private.is_withheld(v_original)
       or v_original.request_digest <> p_call.request_digest
          and not v_offered @> (v_original.turn -> 'calls') then
        return '{"verdict": "wait_for_response"}';
    elsif v_original.request_digest <> p_call.request_digest then
        if p_options ->> 'request' is null then
            return '{"verdict": "send_request"}';
        end if;
        v_difference := devart_private.compare_requests(
            v_original, v_response, p_call, p_options ->> 'request');
        v_changed := devart_private.unanswered_change(
            v_original, p_call, p_options ->> 'request', v_difference);
        v_difference := v_difference - 'edits';
        if v_changed is not null then
            -- Only readers of prompts may see this. It expires with the recorded request.
            update devart_private.model_bodies b
            set difference = v_difference || jsonb_build_object('task_id', p_call.task_id)
            where b.call_id = v_id and not v_changed -> 0 ? 'removed';
            v_verdict := devart_private.ask_about_model_call(p_call.task_id, v_changed);
        end if;
    end if;
    if v_verdict is not null then
        return v_verdict;
    end if;
    insert into devart.model_calls as c (
        task_id, attempt, retry_count, agent_id, service_id, model_asked, model_used, route,
        streamed, outcome, replay_of, replayed, cost_usd, cut_by_cap, status_code, first_byte_ms,
        duration_ms, project_id, tags, customer, finish_reason, turn, request_changes
    ) values (
        p_call.task_id, p_call.attempt, p_call.retry_count, p_call.agent_id, v_original.service_id,
        p_call.model_asked, v_original.model_used, p_call.route, p_call.streamed, 'succeeded',
        v_original.id, true, 0, v_original.cut_by_cap, v_original.status_code, 0, 0,
        p_call.project_id, p_call.tags, p_call.customer, v_original.finish_reason,
        case when v_original.turn ? 'ids' then p_call.turn || jsonb_build_object(
            'ids', v_original.turn -> 'ids', 'calls', v_original.turn -> 'calls') end,
        case when v_original.request_digest <> p_call.request_digest
            then devart_private.request_changes(v_original, p_call) end
    )
    returning c.id into v_id;
    insert into devart_private.model_bodies (
        call_id, day, known_messages, member_parts, message_parts, difference)
    select v_id, now() at time zone 'UTC', 0, '{}', '{}', v_difference
    where v_difference is not null and devart_private.setting('record_model_bodies') = 'true';
    return jsonb_build_object(
        'verdict', 'replay', 'call_id', v_id, 'model', v_original.model_used,
        'response', v_response,
        'stream', case when p_call.streamed then devart_private.read_stream(v_body) end);
end
$$;
