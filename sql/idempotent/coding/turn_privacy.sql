-- Keeps a turn's code from members who may not read proposals (docs/design/proposals.md). Every
-- member reads tasks and approvals, so a text that can quote code is stored with the turn instead.

create or replace function devart_private.withholds_code(p_project_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p.prompt_role <> 'viewer' from devart.projects p where p.id = p_project_id
$$;

-- Takes the place of a withheld text. Stored tasks contain it, so it must not change.
create or replace function devart_private.withheld_mark()
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select '[Withheld, because it can quote code. Roles that may read prompts can see it.]'
$$;

-- A task with its withheld texts in their places.
create or replace function devart_private.whole_turn(p_task devart.tasks)
returns devart.tasks language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_mark constant text := devart_private.withheld_mark();
    v_turn constant devart_private.coding_turns :=
        (select u from devart_private.coding_turns u where u.task_id = p_task.id);
begin
    p_task.description :=
        replace(p_task.description, v_mark, coalesce(v_turn.withheld_message, v_mark));
    if v_turn.is_afresh and v_turn.kind <> 'screening' then
        select devart_private.prompt_with_notes(case
            when v_turn.kind = 'redo' then concat_ws(e'\n\n', 'The instructions were revised. The '
                'earlier ones no longer hold, so undo any work that does not fit these:',
                g ->> 'prompt')
            -- An assignment that continues another has a user's message as its prompt.
            when g ? 'revised' then concat_ws(e'\n\n', g ->> 'prompt', (
                select nullif(p_task.description, g ->> 'prompt') from devart_private.assignments a
                where a.issue_id = v_turn.issue_id and a.task_id < p_task.parent_task_id limit 1))
            else p_task.description end, g)
        into p_task.description from devart_private.instructions_of_turn(v_turn) g;
    end if;
    p_task.result := coalesce(v_turn.withheld_result, p_task.result);
    p_task.last_error := coalesce((
        select e.value from jsonb_each_text(v_turn.withheld_errors) e
        where strpos(p_task.last_error, v_mark) > 0 order by e.key::bigint desc limit 1
    ), p_task.last_error);
    return p_task;
end
$$;

-- An attempt's error keeps its first line, which names the cause. A result keeps the reply that is
-- posted on GitHub, or the commit and the pull request.
create or replace function devart_private.withhold_outcome()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_mark constant text := devart_private.withheld_mark();
    v_cause constant text := left(split_part(new.last_error, e'\n', 1), 300);
begin
    if not devart_private.withholds_code(new.project_id) then
        return new;
    end if;
    if old.status = 'IN_PROGRESS' and new.last_error <> v_cause
       and new.last_error is distinct from old.last_error then
        update devart_private.coding_turns u
        set withheld_errors = coalesce(u.withheld_errors, '{}')
            || jsonb_build_object(old.attempt, new.last_error)
        where u.task_id = new.id;
        new.last_error := v_cause || e'\n' || v_mark;
    end if;
    if new.status = 'DONE' and old.status <> 'DONE' and new.result is not null then
        update devart_private.coding_turns u set withheld_result = new.result
        where u.task_id = new.id;
        new.result := case
            when old.status <> 'IN_PROGRESS'
                then new.result || jsonb_build_object('summary', v_mark)
            when devart_private.reply_in(new.result) is null or exists (
                select from devart_private.coding_turns u
                where u.task_id = new.id and devart_private.answers_prompt(u)) then to_jsonb(v_mark)
            else jsonb_build_object(
                'comment', jsonb_build_object('body', devart_private.reply_in(new.result))) end;
    end if;
    return new;
end
$$;

-- A request for changes has the code of each line that it comments on.
create or replace function devart_private.withhold_note()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    update devart_private.coding_turns u set withheld_note = new.comment
    from devart.approvals a
    where new.is_revision and a.id = new.approval_id and u.task_id = a.subject_id
      and a.detail ? 'proposal_id' and devart_private.withholds_code(a.project_id);
    if found then
        perform devart_private.check_length('comment', new.comment, 20000);
        new.comment := devart_private.withheld_mark();
    end if;
    return new;
end
$$;
create or replace trigger approval_votes_withhold_note before insert on devart.approval_votes
    for each row execute function devart_private.withhold_note();

create or replace function devart_private.whole_note(p_approval devart.approvals)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce((
        select u.withheld_note from devart_private.coding_turns u
        where u.task_id = p_approval.subject_id and p_approval.note = devart_private.withheld_mark()
    ), p_approval.note)
$$;

-- An approver who may not read prompts gets no output of commands, as in devart.proposal.
-- Errors: those of visible_task, 42501.
create or replace function devart.turn_texts(task_id uuid)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_task constant devart.tasks := devart_private.visible_task(task_id);
    v_whole constant devart.tasks := devart_private.whole_turn(v_task);
    v_has_output constant boolean := not devart.is_withheld(task_id);
begin
    if (v_has_output or devart.may_write('people')) is not true then
        raise exception 'Your role may not read prompts in this project, so it may not read the '
            'texts of an issue''s turn either.' using errcode = '42501';
    end if;
    return (
        select jsonb_build_object(
            'description', v_whole.description, 'result', devart.readable_json(v_whole.result),
            'last_error', (case when v_has_output then v_whole else v_task end).last_error,
            'errors', coalesce(case when v_has_output then u.withheld_errors end, '{}'),
            'summary', p.body)
        from devart_private.coding_turns u cross join devart_private.last_proposal(u.task_id) l
        left join devart_private.proposals p on p.id = l.id
        where u.task_id = v_task.id);
end
$$;
