-- The tools of tool servers, and the rules that allow them, deny them or require approval.

-- The rule with the most specific tool part applies, then that with the most specific server part,
-- then the strictest. So "deny */delete_*" overrides "allow github/*".
-- The view runs with its reader's rights, so it cannot call the private star_to_like.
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
    v_tools text[];
    v_intended text;
begin
    perform devart_private.require_admin('people');
    perform devart_private.check_tool_pattern('pattern', set_tool_rule.pattern);
    if coalesce(set_tool_rule.action, '') not in ('allow', 'ask', 'deny') then
        perform devart_private.refuse_argument('action', 'must be allow, ask or deny');
    end if;
    -- A misspelled rule would leave the tool that it was meant for allowed.
    if set_tool_rule.action <> 'allow' and strpos(set_tool_rule.pattern, '*') = 0 then
        v_tools := array(
            select s.name || '/' || t.name
            from devart.server_tools t join devart.tool_servers s on s.id = t.server_id
            where devart_private.service_usable(s.id, devart.current_project()));
        v_intended := devart_private.intended_tool(set_tool_rule.pattern, v_tools);
        if v_intended is not null and set_tool_rule.pattern <> all (v_tools) then
            perform devart_private.refuse_argument('pattern', format(
                'No server offers %s. Did you mean %s? For a tool that does not exist yet, end the '
                'pattern with *.', set_tool_rule.pattern, v_intended));
        end if;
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
