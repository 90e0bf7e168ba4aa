-- Reads the comments, reviews and conclusions in the results of a review's tasks.

-- Returns the JSON object that ends a text, or null. It must begin a line, and may be in a code
-- fence. An object with text after it is not read, because it may be a quotation.
create or replace function devart_private.final_json_object(p_text text)
returns jsonb language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
declare
    v_pieces text[] := string_to_array(e'\n' || btrim(p_text, e' \t\r\n`\uFEFF'), e'\n{');
    v_end text := '';
    v_object jsonb;
begin
    -- Each of a review's 300 comments may begin a line too.
    for v_at in reverse cardinality(v_pieces) .. greatest(2, cardinality(v_pieces) - 400) loop
        v_end := e'\n{' || v_pieces[v_at] || v_end;
        v_object := devart_private.jsonb_or_null(v_end);
        exit when v_object is not null;
    end loop;
    return v_object;
end
$$;

create or replace function devart_private.decoded_result(p_result jsonb)
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case jsonb_typeof(p_result)
        when 'string' then devart_private.final_json_object(p_result #>> '{}') else p_result end
$$;

-- Whether no other template of its workflow follows this one.
create or replace function devart_private.is_final_template(p_template_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select not exists (
        select from devart.task_templates f
        where f.workflow_id = e.workflow_id and f.position = any (e.successors))
    from devart.task_templates e where e.id = p_template_id
$$;

-- Reads a result. Returns an object with those of these members that apply:
-- - comment, review: the bridge's messages.
-- - check, summary: the content of the check run.
-- - error: why a part of the result is invalid. It begins with the field.
-- - unread: the same for a comment or review that may mean something else.
create or replace function devart_private.feedback_of_result(
    p_link devart_private.github_links, p_to devart_private.pull_requests, p_result jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_result jsonb := devart_private.decoded_result(p_result);
    v_summary jsonb := case when jsonb_typeof(v_result -> 'summary') = 'string'
        then jsonb_build_object('summary', left(v_result ->> 'summary', 200000)) else '{}' end;
    v_feedback jsonb := v_summary;
    v_is_text boolean := jsonb_typeof(p_result) = 'string';
    v_field text;
    v_part jsonb;
begin
    foreach v_field in array '{comment,review,check}'::text[] loop
        continue when v_result ->> v_field is null;
        begin
            v_part := devart_private.feedback_part(v_field, v_result -> v_field);
            if v_part ->> 'status' = 'in_progress' then
                perform devart_private.refuse_argument('check.status', 'must be completed');
            end if;
            v_feedback := v_feedback || jsonb_build_object(v_field, case v_field
                when 'check' then devart_private.feedback_check(v_summary || v_part)
                else devart_private.words_to_say(p_link, p_to, v_field, v_part) end);
        exception when invalid_parameter_value then
            v_feedback := v_feedback || jsonb_build_object(
                case when v_field = 'check' or v_result -> v_field ?| '{body,event}'
                        or jsonb_typeof(v_result #> array[v_field, 'comments']) = 'array'
                    then 'error' else 'unread' end, left(sqlerrm, 500));
        end;
    end loop;
    return v_feedback || case
        when v_is_text and v_result ? 'check' and not v_result ? 'review'
            and p_result #>> '{}' ~ '"review" *: *[{]'
            then '{"error": "review must be in the same JSON object as check"}'
        when v_result ->> 'check' is not null then '{}'
        when v_result ->> 'conclusion' in ('failure', 'action_required')
            or v_result ? 'conclusion' and v_feedback ? 'review'
            then '{"error": "conclusion must be inside check"}'
        when v_result ->> 'event' = 'REQUEST_CHANGES'
            then '{"error": "event must be inside review"}'
        -- A model that omits its verdict has not passed the pull request.
        when v_is_text and (p_result #>> '{}' ~ '"check" *: *[{]'
            or v_feedback #>> '{review,event}' = 'COMMENT')
            then '{"error": "check must be in a complete JSON object that ends the text"}'
        else '{}' end::jsonb;
end
$$;

-- Returns the feedback of the linked work in order of completion. For a run, it comes from the
-- tasks of its final templates, and from the task that finished last. Tasks that
-- returned nothing, or only that they succeeded, are left out. Each entry also has task_id, and
-- is_private if the task may post only approved text.
create or replace function devart_private.feedback_of_work(p_link devart_private.github_links)
returns jsonb[] language sql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    with done as (
        select t.id, t.finished_at, t.template_id from devart.tasks t
        where t.id = p_link.task_id or t.workflow_run_id = p_link.run_id and t.status = 'DONE'
    ), ends as (
        (select d.id from done d order by d.finished_at desc, d.id desc limit 1)
        union
        select d.id from done d where devart_private.is_final_template(d.template_id)
    )
    select coalesce(array_agg(
        devart_private.feedback_of_result(p_link, p, t.result) || jsonb_build_object(
            'task_id', t.id, 'is_private', devart_private.asks_before_speaking(t.id))
        order by t.finished_at, t.id), '{}')
    from ends e
    join devart.tasks t on t.id = e.id
    join devart_private.pull_requests p on p.id = p_link.pull_request_id
    where t.result not in ('null', '[]', '""')
      and not coalesce(devart_private.jsonb_or_null(t.result #>> '{}'), t.result)
          <@ '{"done": true, "ok": true, "success": true}'
$$;

-- Posts the comments and reviews of feedback_of_work, in order. A pull request has one comment per
-- kind, so only the last one is posted. Identical messages are not repeated. APPROVE is downgraded
-- to COMMENT, since only github_feedback can approve. Returns the number of messages queued.
create or replace function devart_private.post_feedback(
    p_link devart_private.github_links, p_feedback jsonb[]
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_to devart_private.pull_requests;
    v_what text;
    v_message jsonb;
    v_count int := 0;
begin
    select p.* into v_to from devart_private.pull_requests p where p.id = p_link.pull_request_id;
    for v_what, v_message in
        select w.what, w.message
        from (
            select f.place, m.what, m.message, m.what = 'comment' and f.place < max(f.place) over (
                partition by m.what, m.message ->> 'kind') as is_replaced
            from unnest(p_feedback) with ordinality f (entry, place)
            cross join lateral jsonb_each(f.entry) m (what, message)
            where m.what in ('comment', 'review') and f.entry -> 'is_private' = 'false'
        ) w
        where not w.is_replaced and not exists (
            select from devart_private.github_said s
            where s.link_id = p_link.id and s.what = w.what
              and s.digest = sha256(convert_to(w.message::text, 'UTF8')))
        order by w.place, w.what
    loop
        v_count := v_count + devart_private.say_on_github(
            p_link, v_to, v_what, v_message || case
                when v_message ->> 'event' = 'APPROVE' then '{"event": "COMMENT"}'
                else '{}' end::jsonb);
    end loop;
    return v_count;
end
$$;
