-- An approver's edit of a pending proposal's texts. It replaces the approval request, so that no
-- vote counts for a text that its voter has not seen.

-- A null leaves its text unchanged. The reply may be a copy of the body, and the commit's subject a
-- copy of the title. Such a copy follows the edit, or else the removed words would be published.
create or replace function devart_private.with_edited_texts(
    p_old devart_private.proposals, p_title text, p_body text, p_reply text, p_commit_message text
)
returns devart_private.proposals language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
declare
    v_new devart_private.proposals := p_old;
begin
    if p_old.pull_request_title is null then
        v_new.title := coalesce(p_title, p_old.title);
    else
        v_new.pull_request_title := coalesce(p_title, p_old.pull_request_title);
    end if;
    v_new.commit_message := coalesce(p_commit_message, p_old.commit_message);
    if split_part(v_new.commit_message, e'\n', 1) = p_old.title then
        v_new.commit_message :=
            v_new.title || substr(v_new.commit_message, char_length(p_old.title) + 1);
    end if;
    v_new.body := coalesce(p_body, p_old.body);
    v_new.reply := coalesce(p_reply, p_old.reply);
    v_new.reply := case when v_new.reply = p_old.body and v_new.reply = p_old.reply then v_new.body
        else v_new.reply end;
    v_new.reply := case when v_new.reply ~ '[^[:space:]]' then v_new.reply end;
    return v_new;
end
$$;

-- Errors: those of lock_pending_approval and check_voter.
create or replace function devart_private.store_proposal_edit(p_new devart_private.proposals)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    -- Every edit ends the approval, so this also proves that p_new is based on the current texts.
    v_approval constant devart.approvals := devart_private.lock_pending_approval(p_new.approval_id);
    v_digest constant text := devart_private.digest_of_proposal(p_new);
begin
    perform devart_private.check_voter(v_approval, 'approve');
    update devart_private.proposals p
    set title = p_new.title, pull_request_title = p_new.pull_request_title, body = p_new.body,
        reply = p_new.reply, commit_message = p_new.commit_message, digest = v_digest,
        edited_by = coalesce(devart.my_user_id(), '00000000-0000-0000-0000-000000000000')
    where p.id = p_new.id;
    update devart.approvals a set status = 'EXPIRED', decided_at = now() where a.id = v_approval.id;
    -- The log is permanent, so it gets no texts.
    insert into devart.audit_log (actor, action, table_name, row_id, before, after, project_id)
    select devart_private.actor(), 'update', 'proposals', p_new.id,
        e || jsonb_build_object('digest', p_new.digest),
        e || jsonb_build_object('digest', v_digest), v_approval.project_id
    from devart_private.issue_of_task(p_new.task_id) i,
        jsonb_build_object('name', concat(i.name, '#' || i.number), 'task_id', p_new.task_id) e;
    perform devart_private.decide_proposal(p_new.id, null);
end
$$;

-- Errors: P0002, 22023 a text, 42501 the caller may not approve it, 55000 the digest is stale or
-- the proposal is not pending.
create or replace function devart.edit_proposal(
    id uuid, digest text, title text default null, body text default null, reply text default null,
    commit_message text default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_old devart_private.proposals;
    v_new devart_private.proposals;
begin
    perform devart_private.require_supervisor('people');
    perform devart_private.task_of_visible_proposal(id);
    perform devart_private.check_proposed_texts(title, null, commit_message);
    perform devart_private.refuse_argument(t.field, 'must have at most 20000 characters')
    from (values ('body', body), ('reply', reply)) t (field, text)
    where char_length(t.text) > 20000;
    select p.* into v_old from devart_private.proposals p where p.id = id;
    v_new := devart_private.with_edited_texts(v_old, title, body, reply, commit_message);
    if digest is distinct from v_old.digest then
        perform devart_private.refuse_argument(
            'digest', 'The proposal has changed. Read it again before you edit it.', '55000');
    elsif v_new is distinct from v_old then
        perform devart_private.refuse_argument(
            'id', 'Only a proposal that is waiting for approval can be edited.', '55000')
        where v_old.state <> 'pending';
        perform devart_private.store_proposal_edit(v_new);
    end if;
    return devart.proposal(id);
end
$$;
