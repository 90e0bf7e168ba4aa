-- The tools of tool servers, and the rules that allow them, deny them or require approval.

-- The rule with the most specific tool part applies, then that with the most specific server part,
-- then the strictest. So "deny */delete_*" overrides "allow github/*".
create or replace view devart.tools with (security_invoker = true) as
select s.name as server, t.name, t.description, t.effect,
    coalesce(r.action, case t.effect when 'pure' then 'allow' else 'ask' end) as action,
    r.pattern as rule
from devart.tool_servers s
join devart.server_tools t on t.server_id = s.id
left join lateral (
    select u.action, u.pattern from devart.tool_rules u
    where u.project_id = (select devart.current_project()) and s.name || '/' || t.name
        like replace(replace(replace(u.pattern, '%', ' %'), '_', ' _'), '*', '%') escape ' '
    order by strpos(split_part(u.pattern, '/', 2), '*') = 0 desc,
        char_length(replace(split_part(u.pattern, '/', 2), '*', '')) desc,
        char_length(replace(u.pattern, '*', '')) desc,
        array_position('{deny,ask,allow}', u.action)
    limit 1
) r on true;

-- Errors: 22023.
create or replace function devart_private.check_tool_pattern(p_field text, p_pattern text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.check_length(p_field, p_pattern, 200);
    if coalesce(p_pattern, '') !~ '^[A-Za-z0-9_.*-]+/[^[:space:]]+$' then
        perform devart_private.refuse_argument(
            p_field, 'must have the form SERVER/TOOL, such as github/create_*');
    end if;
end
$$;

-- Adds a rule to the current project, or changes the action of the rule with this pattern.
-- Errors: 22023 an invalid pattern or action, 42501 not an admin.
create or replace function devart.set_tool_rule(pattern text, action text)
returns devart.tool_rules language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_rule devart.tool_rules;
begin
    perform devart_private.require_admin('people');
    perform devart_private.check_tool_pattern('pattern', set_tool_rule.pattern);
    if coalesce(set_tool_rule.action, '') not in ('allow', 'ask', 'deny') then
        perform devart_private.refuse_argument('action', 'must be allow, ask or deny');
    end if;
    insert into devart.tool_rules as r (pattern, action)
    values (set_tool_rule.pattern, set_tool_rule.action)
    on conflict on constraint tool_rules_pattern_key do update set action = excluded.action
    returning r.* into v_rule;
    return v_rule;
end
$$;

-- Errors: P0002 no such rule, 42501 not an admin.
create or replace function devart.delete_tool_rule(rule_id uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_admin('people');
    delete from devart.tool_rules r
    where r.id = delete_tool_rule.rule_id and devart_private.in_project(r.project_id);
    if not found then
        perform devart_private.refuse_argument(
            'rule_id', format('No tool rule has the id %s.', delete_tool_rule.rule_id), 'P0002');
    end if;
end
$$;

create or replace trigger tool_rules_audit after insert or update or delete on devart.tool_rules
    for each row execute function devart_private.audit();
