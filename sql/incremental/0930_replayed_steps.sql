-- The steps with tool calls, and the latest waits, that each attempt has replayed. Policies count
-- the calls inside or before them as reached.
create table devart_private.replayed_steps (
    task_id uuid not null,
    key text not null,
    attempt int not null
        constraint replayed_steps_attempt_check check (attempt between 0 and 1000000000),
    replayed_at timestamptz not null default clock_timestamp(),
    primary key (task_id, key, attempt),
    constraint replayed_steps_step_fkey foreign key (task_id, key)
        references devart.task_steps (task_id, key) on delete cascade
);

-- Earlier releases did not record replays, so their attempts are assumed to have made them.
insert into devart_private.replayed_steps (task_id, key, attempt, replayed_at)
select s.task_id, s.key, generate_series(s.attempt + 1,
    case s.effect::text when 'wait' then s.attempt + 1 else t.attempt end), s.started_at
from devart.task_steps s join devart.tasks t on t.id = s.task_id and t.attempt > s.attempt
where s.status = 'DONE' and s.key not like 'tool:%' and exists (
    select from devart.tool_calls c
    where c.task_id = s.task_id
      and (s.effect::text = 'wait' or c.created_at between s.started_at and s.finished_at));

-- The attempts that came back to an approval request, and received its decision.
create table devart_private.replayed_approvals (
    approval_id uuid not null constraint replayed_approvals_approval_id_fkey
        references devart.approvals (id) on delete cascade,
    attempt int not null
        constraint replayed_approvals_attempt_check check (attempt between 0 and 1000000000),
    replayed_at timestamptz not null default clock_timestamp(),
    primary key (approval_id, attempt)
);

insert into devart_private.replayed_approvals (approval_id, attempt, replayed_at)
select a.id, generate_series(2, t.attempt), a.decided_at
from devart.approvals a join devart.tasks t on t.id = a.subject_id
where a.action is not null and a.decided_at is not null
  and exists (select from devart.tool_calls c where c.task_id = t.id);
