-- Votes from Telegram and Slack.

-- Votes as a linked user, in the approval's project. A chat cannot approve a request that it does
-- not show in full. Errors: 55000 for that, and those of decide_approval.
create or replace function devart_private.decide_from_chat(
    p_user_id uuid, p_approval devart.approvals, p_decision text, p_comment text,
    p_delegate_to uuid default null
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_decided jsonb;
begin
    if coalesce(devart_private.vote_of_answer(p_approval, p_decision), p_decision) = 'approve'
       and not (devart_private.approval_in_words(p_approval) ->> 'is_whole')::boolean then
        raise exception using errcode = '55000', message = format(
            'the request is not shown in full here: review it with devart inbox %s, and '
            'approve there', p_approval.id);
    end if;
    -- Set the project even if it is "default", since the user's home project may be another one.
    perform set_config('devart.project', p.name, true)
    from devart.projects p where p.id = p_approval.project_id;
    v_decided := devart_private.as_person(p_user_id, $sql$
        select jsonb_build_object(
            'status', d.status, 'quorum', d.quorum, 'decision', $1 ->> 'decision')
        from devart.decide_approval(
            ($1 ->> 'approval_id')::uuid, $1 ->> 'decision', $1 ->> 'comment',
            delegate_to => ($1 ->> 'delegate_to')::uuid) d
        $sql$, jsonb_build_object(
            'approval_id', p_approval.id, 'decision', p_decision, 'comment', p_comment,
            'delegate_to', p_delegate_to));
    -- A separate statement, so that its snapshot includes the vote.
    return v_decided || jsonb_build_object('votes', (
        select count(*) from devart_private.votes_for(p_approval.id)));
end
$$;
