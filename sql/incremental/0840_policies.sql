-- Policies: conditions on tool calls, and the counts of their totals.

set local role devart_owner;

create table devart.policies (
    id uuid primary key default devart.uuid_v7(),
    project_id uuid not null,
    name text not null,
    definition jsonb not null,
    -- Derived from the definition: its tools as LIKE patterns, and the facts that it reads.
    patterns text[] not null constraint policies_patterns_check
        check (array_ndims(patterns) = 1 and array_lower(patterns, 1) = 1),
    reads jsonb not null,
    created_at timestamptz not null default now(),
    updated_at timestamptz not null default now(),
    constraint policies_name_key unique (project_id, name)
);

alter table devart.tool_calls
    add column policies jsonb,
    add column denied boolean,
    add column had_untrusted_input boolean;

-- One row for each value of a total's `per` and each period. It refers to its policy by name,
-- because it outlasts the policy.
create table devart_private.policy_counts (
    id uuid primary key default devart.uuid_v7(),
    project_id uuid not null,
    policy text not null,
    per_digest uuid not null,
    window_end timestamptz not null,
    -- The fields of the total that decide which calls share this row.
    basis jsonb not null,
    -- Set if the value of `per` is this customer, whose erasure deletes the row.
    customer text,
    used numeric not null default 0
        constraint policy_counts_used_check check (used >= 0 and used < 'Infinity'),
    -- The limit that applied to the latest call.
    max numeric constraint policy_counts_max_check check (max >= 0 and max < 'Infinity'),
    constraint policy_counts_key unique (project_id, policy, per_digest, window_end)
) with (fillfactor = 85);
create index policy_counts_customer_idx on devart_private.policy_counts (project_id, customer, id)
    where customer is not null;
create index policy_counts_window_idx on devart_private.policy_counts (window_end)
    where window_end < 'infinity';

-- What a call added to a count. Deleting the call deletes the value of `per`, and leaves the count.
create table devart_private.policy_entries (
    call_id uuid not null constraint policy_entries_call_id_fkey
        references devart.tool_calls (id) on delete cascade,
    count_id uuid not null constraint policy_entries_count_id_fkey
        references devart_private.policy_counts (id) on delete cascade,
    amount numeric not null
        constraint policy_entries_amount_check check (amount >= 0 and amount < 'Infinity'),
    per text,
    primary key (call_id, count_id)
);
create index policy_entries_count_idx on devart_private.policy_entries (count_id);

-- An unfinished run of devart.test_policies. It stores nothing from a call but ids and digests.
create table devart_private.policy_tests (
    id uuid primary key default gen_random_uuid(),
    project_id uuid not null,
    actor text not null,
    policies jsonb not null,
    -- The calls that are left have ids after the first of these, and before the second.
    after_id uuid not null,
    before_id uuid not null,
    recorded bigint not null,
    counters jsonb not null default '{}',
    examples jsonb not null default '[]',
    created_at timestamptz not null default now()
);

create table devart_private.policy_test_counts (
    test_id uuid not null constraint policy_test_counts_test_id_fkey
        references devart_private.policy_tests (id) on delete cascade,
    policy text not null,
    per_digest uuid not null,
    window_end timestamptz not null,
    used numeric not null
        constraint policy_test_counts_used_check check (used >= 0 and used < 'Infinity'),
    primary key (test_id, policy, per_digest, window_end)
);
