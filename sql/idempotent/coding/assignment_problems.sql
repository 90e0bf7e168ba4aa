-- What an assignment would lack, as far as the database can see, with the command for each.

create or replace function devart_private.shell_word(p_text text)
returns text language sql immutable strict
set search_path = pg_catalog, pg_temp as $$
    select case when p_text ~ '^[A-Za-z0-9._/:-]+$' then p_text
        else '''' || replace(p_text, '''', '''"''"''') || '''' end
$$;

-- The user is in a clone of their own, whose .env must not get the secret.
create or replace function devart_private.command_to_restart(p_setting text)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select '(cd CLONE_OF_DEVART && ' || coalesce('echo ' || p_setting || ' >>.env && ', '')
        || 'make up)'
$$;

-- Setting a rule replaces all of its options, so the command repeats them.
create or replace function devart_private.command_to_allow_assignments(
    p_repository text, p_rule devart.github_rules
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select concat(
        case when exists (
            select from devart_private.git_repositories g where lower(g.name) = lower(p_repository)
        ) or p_repository ^@ 'local/' then 'devart repo rules set '
            else 'devart github rules set ' end,
        devart_private.shell_word(coalesce(p_rule.repository, p_repository)), ' --event work',
        (select string_agg(' --capability ' || devart_private.shell_word(c), '')
         from unnest(coalesce(p_rule.required_capabilities, '{coding}')) c),
        ' --budget ' || case when p_rule.id is null then 5 else trim_scale(p_rule.budget_usd) end,
        ' --priority ' || lower(nullif(p_rule.priority, 'MEDIUM')::text),
        ' --label ' || devart_private.shell_word(nullif(p_rule.label, 'devart')),
        case when not p_rule.needs_approval then ' --no-approval' end,
        case when p_rule.ready then ' --ready' end,
        case when p_rule.mergeable then ' --mergeable' end,
        case when p_rule.allows_workflows then ' --allow-workflows' end,
        (select string_agg(' --submodule ' || s, '') from unnest(p_rule.submodules) s),
        ' --base ' || devart_private.shell_word(p_rule.base),
        ' --branch-prefix ' || p_rule.branch_prefix, ' --assignable')
$$;

-- A blocking problem makes devart.assign fail. With any other, the assignment is created, and may
-- wait or fail later. Errors: 22023 repository, 42501.
create or replace function devart.assignment_problems(
    repository text, needs_model boolean default true, changes_workflows boolean default false
)
returns table (code text, problem text, fix text, is_blocking boolean)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_project_id constant uuid := devart.current_project();
    v_any_rule constant devart.github_rules :=
        devart_private.rule_of_repository(repository, 'work');
    v_rule constant devart.github_rules :=
        case when v_any_rule.project_id = v_project_id then v_any_rule end;
    v_bridge constant devart_private.github_bridge :=
        (select b from devart_private.github_bridge b where not exists (
            select from devart_private.git_repositories g where lower(g.name) = lower(repository)));
    v_git constant devart_private.git_repositories :=
        (select g from devart_private.git_repositories g where lower(g.name) = lower(repository));
    v_add_token constant text :=
        devart_private.command_to_restart('GITHUB_BRIDGE_TOKEN=YOUR_TOKEN');
    v_in_project constant text := (
        select ' --project ' || devart_private.shell_word(p.name) from devart.projects p
        where p.id = v_project_id and p.id <> devart.default_project());
    v_needs constant text[] := coalesce(v_rule.required_capabilities, '{coding}');
    v_runners constant uuid[] := array(
        select a.id from devart.agents a
        where a.status in ('IDLE', 'BUSY') and a.project_id = v_project_id
          and a.capabilities @> v_needs and (a.takes_general_tasks or v_needs <> '{}'));
    -- The best model that is not the local stack's mock.
    v_model constant devart.model_status := (
        select m from devart.model_status m
        where m.provider <> 'mock' and devart_private.service_usable(m.id, v_project_id)
        order by m.health in ('no_gateway', 'no_provider'), m.is_pattern, m.created_at desc
        limit 1);
begin
    perform devart_private.require_supervisor('tasks');
    if devart_private.github_full_name(repository) is null or repository ~* '(^|/)[.]+(/|$)|[.]git$'
    then
        perform devart_private.refuse_argument(
            'repository', 'must be owner/name, such as acme/shop');
    end if;
    return query
    select p.code, p.problem,
        concat(p.fix, case when p.code in ('rule', 'runner', 'workflows') then v_in_project end),
            p.is_blocking
    from (values
        (v_rule.id is null, 'rule', true,
            format('No work rule of this project covers %s.', repository),
            devart_private.command_to_allow_assignments(repository, v_rule)),
        (not v_rule.assignable, 'rule', true,
            format('The work rule for %s does not allow assignments.', v_rule.repository),
            devart_private.command_to_allow_assignments(repository, v_rule)),
        (v_git.id is null and repository ilike 'local/%' and not exists (
                select from devart_private.listed_repositories h where h.name ilike 'local/%'
                  and h.host = 'github'), 'bridge', true,
            format('No folder was added as %s.', repository), 'devart repo add FOLDER'),
        (v_git.id is null and not devart_private.setting('outbox_topics') ? 'github.checkout',
            'bridge', true, 'The GitHub bridge has never run. Give it a token, and start it.',
            v_add_token),
        (v_rule.id is not null and v_git.id is not null
            and (v_git.problem is not null or v_git.base is null), 'bridge', true,
            coalesce(v_git.problem, 'The git bridge has not checked the repository yet.'),
            format('devart repo add %s --name %s',
                devart_private.shell_word(v_git.location), v_git.name)),
        (changes_workflows and v_rule.assignable and not v_rule.allows_workflows, 'workflows', true,
            format('The work names .github/workflows, which the work rule for %s does not allow '
                'changing.', v_rule.repository),
            devart_private.command_to_allow_assignments(repository, v_rule)
                || ' --allow-workflows'),
        (v_bridge.credential = 'none', 'credential', true,
            'The GitHub bridge has no token and no App.',
            v_add_token),
        (v_bridge.seen_at < now() - interval '15 minutes', 'bridge', false,
            'The GitHub bridge has not reported for 15 minutes, so it may have stopped.',
            'devart status'),
        (v_bridge.is_demo, 'credential', false,
            'The GitHub bridge has no token and no App, so it reaches only the demo''s mock.',
            v_add_token),
        (v_model.id is null and v_runners = '{}', 'model', false,
            'There is no model of a real provider.',
            'devart model add gpt-6.1-terra --provider openai --budget 20/day'),
        (v_model.health = 'no_gateway', 'model', false, 'No model gateway is running.',
            devart_private.command_to_restart(null)),
        (v_model.health = 'no_provider', 'model', false,
            format('The gateway has no key for the provider %s.', v_model.provider),
            devart_private.command_to_restart(case
                when v_model.provider in ('openai', 'anthropic')
                    then upper(v_model.provider) || '_API_KEY=YOUR_KEY'
                else 'GATEWAY_PROVIDER_' || upper(v_model.provider) || '_URL=YOUR_URL' end)),
        (v_needs = '{devart-assign}', 'runner', false,
            'In this folder, only devart assign runs the turns.', 'devart assign --resume ID'),
        (v_runners = '{}' and v_needs <> '{devart-assign}', 'runner', false,
            format('No runner with the capabilities %s is online.', array_to_string(v_needs, ', ')),
            concat('devart agent run',
                (select string_agg(' --capability ' || devart_private.shell_word(c), '')
                 from unnest(v_needs) c),
                case when needs_model is not false then concat(' --preset ', case
                    when v_model.provider = 'anthropic' or v_model.name ~* 'claude' then 'claude'
                    when v_model.name ~* 'gemini' then 'gemini' else 'codex' end, ' --model ',
                    devart_private.shell_word(coalesce(v_model.name, 'gpt-6.1-terra'))) end,
                ' --allow-untrusted')),
        (devart_private.setting('self_approval') <> 'true' and (v_runners = '{}' or exists (
                select from unnest(v_runners) r, devart_private.owners_of_agent(r) o
                where o = devart.my_user_id())) and devart.my_user_id()
            <> coalesce(devart_private.user_of('supervisor@devart.local'), devart.uuid_v7()),
            'self_approval', false,
            case when v_runners = '{}' then 'If you start the runner, you'
                else 'You started the runner, so you' end
                || ' cannot approve its diff. Ask another user, or allow self-approval.',
            'devart settings set self_approval true')
    ) p (applies, code, is_blocking, problem, fix)
    where p.applies and (p.code <> 'model' or needs_model is not false);
end
$$;
