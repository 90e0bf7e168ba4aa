-- The format of the configuration file (docs/guides/config.md), and the check of a file against it.

-- The JSON Schema of the file, without the individual settings, which set_setting validates.
create or replace function devart_private.config_format()
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
select jsonb '{
  "$schema": "http://json-schema.org/draft-07/schema#", "title": "devart configuration",
  "type": "object", "additionalProperties": false, "required": ["version"],
  "patternProperties": {"^x-": {"description": "Ignored. A place for YAML anchors."}},
  "properties": {
    "version": {"const": 1},
    "settings": {"type": "object"},
    "budget": {"$ref": "#/definitions/budget"},
    "models": {"type": "object", "additionalProperties": {"$ref": "#/definitions/model"}},
    "tool_servers": {"type": "object", "additionalProperties": {
      "type": "object", "additionalProperties": false, "properties": {
        "budget": {"$ref": "#/definitions/budget"}, "limits": {"$ref": "#/definitions/limits"},
        "shared_with": {"$ref": "#/definitions/shared_with"}}}},
    "repositories": {"type": "object",
        "description": "Folders and remotes. Each key is OWNER/NAME.",
      "additionalProperties": {
        "type": "object", "additionalProperties": false, "required": ["location"], "properties": {
          "location": {"type": "string"}, "base": {"type": "string"},
          "push_options": {"type": "array", "items": {"type": "string"}}}}},
    "projects": {"type": "object", "additionalProperties": {"$ref": "#/definitions/project"}}},
  "definitions": {
    "usd": {"type": "number", "minimum": 0, "exclusiveMaximum": 1000000000000},
    "price": {"type": "number", "minimum": 0, "exclusiveMaximum": 1000000,
      "description": "US dollars per million tokens, or per thousand searches."},
    "count": {"type": "integer", "minimum": 1},
    "role": {"enum": ["viewer", "supervisor", "admin"]},
    "period": {"enum": ["day", "week", "month", "none"]},
    "shared_with": {"type": "array", "items": {"type": "string"},
      "description": "The projects that may use it. By default, all."},
    "budget": {"type": "object", "additionalProperties": false, "required": ["usd"], "properties": {
      "usd": {"$ref": "#/definitions/usd"}, "period": {"$ref": "#/definitions/period"},
      "time_zone": {"type": "string"},
      "hard_limit": {"type": "boolean", "description": "With false, the budget only alerts."},
      "alert_thresholds": {"type": "array", "maxItems": 20,
        "items": {"type": "integer", "minimum": 1, "maximum": 1000}}}},
    "limits": {"type": "object", "additionalProperties": false, "properties": {
      "requests_per_minute": {"$ref": "#/definitions/count"},
      "tokens_per_minute": {"$ref": "#/definitions/count"},
      "calls_in_flight": {"$ref": "#/definitions/count"}}},
    "callers": {"type": "object", "additionalProperties": {
      "type": "object", "additionalProperties": false, "properties": {
        "budget": {"$ref": "#/definitions/budget"}, "limits": {"$ref": "#/definitions/limits"}}}},
    "model": {"type": "object", "additionalProperties": false, "required": ["provider"],
      "properties": {
        "provider": {"type": "string", "pattern": "^[a-z0-9][a-z0-9_]{0,63}$"},
        "upstream": {"type": "string",
          "description": "The name at the provider. By default, the name of the model."},
        "input_price": {"$ref": "#/definitions/price"},
        "output_price": {"$ref": "#/definitions/price"},
        "cached_input_price": {"$ref": "#/definitions/price"},
        "cache_write_price": {"$ref": "#/definitions/price"},
        "cache_write_1h_price": {"$ref": "#/definitions/price"},
        "web_search_price": {"$ref": "#/definitions/price"},
        "max_output_tokens": {"$ref": "#/definitions/count"},
        "renamed_from": {"type": "string",
          "description": "The previous name. The model keeps its spending and its keys."},
        "fallback": {"type": "string"},
        "shared_with": {"$ref": "#/definitions/shared_with"},
        "budget": {"$ref": "#/definitions/budget"},
        "deployments": {"type": "object", "description": "Each key is PROVIDER/UPSTREAM.",
          "additionalProperties": {"type": "object", "additionalProperties": false, "properties": {
            "weight": {"$ref": "#/definitions/count"},
            "limits": {"$ref": "#/definitions/limits"}}}}}},
    "expression": {"type": ["string", "number", "boolean"]},
    "policy": {"type": "object", "additionalProperties": false, "required": ["tools", "else"],
      "properties": {
        "tools": {"type": "array", "items": {"type": "string"},
          "description": "Function tools as NAME and those of servers as SERVER/TOOL, with *."},
        "new_tools": {"type": "array", "items": {"type": "string"},
          "description": "Those of `tools` that resemble a known tool, but are not misspelled."},
        "require": {"$ref": "#/definitions/expression"},
        "with": {"type": "object", "additionalProperties": {"$ref": "#/definitions/expression"}},
        "total": {"type": "object", "additionalProperties": false, "required": ["max"],
          "properties": {
            "sum": {"$ref": "#/definitions/expression"},
            "per": {"$ref": "#/definitions/expression"},
            "max": {"$ref": "#/definitions/expression"},
            "period": {"$ref": "#/definitions/period"}, "time_zone": {"type": "string"}}},
        "else": {"enum": ["ask", "deny"]},
        "message": {"type": "string", "description": "What the model is told of a denial."},
        "quorum": {"$ref": "#/definitions/count"}}},
    "project": {"type": "object", "additionalProperties": false, "properties": {
      "prompt_role": {"$ref": "#/definitions/role"},
      "archived": {"type": "boolean"},
      "budget": {"$ref": "#/definitions/budget"},
      "limits": {"$ref": "#/definitions/limits"},
      "budget_defaults": {"type": "object", "additionalProperties": false, "properties": {
        "member_budget_usd": {"$ref": "#/definitions/usd"},
        "member_budget_period": {"$ref": "#/definitions/period"},
        "customer_budget_usd": {"$ref": "#/definitions/usd"},
        "customer_budget_period": {"$ref": "#/definitions/period"},
        "task_budget_usd": {"$ref": "#/definitions/usd"},
        "task_call_limit": {"$ref": "#/definitions/count"}}},
      "retention": {"type": "object", "additionalProperties": false, "properties": {
        "task_days": {"$ref": "#/definitions/count"},
        "failed_task_days": {"$ref": "#/definitions/count"},
        "model_body_days": {"$ref": "#/definitions/count"}}},
      "groups": {"type": "object", "additionalProperties": {"$ref": "#/definitions/role"}},
      "tool_rules": {"type": "object", "description": "Each key is SERVER/TOOL, and may contain *.",
        "additionalProperties": {"enum": ["allow", "ask", "deny"]}},
      "policies": {"type": "object", "additionalProperties": {"$ref": "#/definitions/policy"}},
      "agents": {"$ref": "#/definitions/callers"},
      "keys": {"$ref": "#/definitions/callers"},
      "services": {"type": "object", "additionalProperties": {
        "type": "object", "additionalProperties": false, "required": ["budget"],
        "properties": {"budget": {"$ref": "#/definitions/budget"}}}},
      "webhooks": {"type": "object", "additionalProperties": {
        "type": "object", "additionalProperties": false, "required": ["url"], "properties": {
          "url": {"type": "string"},
          "secret": {"type": "string", "description": "The signing secret, as a variable."},
          "events": {"type": "array", "items": {"type": "string"}},
          "format": {"enum": ["json", "slack"]},
          "enabled": {"type": "boolean"}}}}}}}}'
$$;

-- The settings that a file can change. outbox_topics is excluded because bridges maintain it.
create or replace function devart_private.config_settings()
returns setof devart_private.setting_defaults language sql stable
set search_path = pg_catalog, pg_temp as $$
    select * from devart_private.setting_defaults d where d.key <> 'outbox_topics'
$$;

-- Returns the file's JSON Schema, including the settings. Errors: 42501.
create or replace function devart.config_schema()
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.sees_project(devart.current_project()) then
        raise exception 'only users with a role may see this' using errcode = '42501';
    end if;
    return jsonb_set(devart_private.config_format(), '{properties,settings}', jsonb_build_object(
        'type', 'object', 'additionalProperties', false, 'properties', (
            select jsonb_object_agg(d.key, d.schema - 'unit'
                || jsonb_build_object('description', d.description, 'default', d.value))
            from devart_private.config_settings() d)));
end
$$;

-- Raises an error whose field is an entry's path, from which the CLI finds the line.
create or replace function devart_private.refuse_config(
    p_path text[], p_message text, p_errcode text default '22023'
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    raise exception '%', p_message using errcode = p_errcode,
        detail = jsonb_build_object('field', array_to_string('{config}' || p_path, '.'))::text;
end
$$;

-- Every member of a file, at any depth.
create or replace function devart_private.config_members(p_config jsonb)
returns table (path text[], value jsonb) language sql immutable rows 100
set search_path = pg_catalog, pg_temp set jit = off as $$
    with recursive member (path, value) as (
        select array[e.key], e.value from jsonb_each(p_config) e where e.key not like 'x-%'
        union all
        select m.path || e.key, e.value
        from member m, jsonb_each(case jsonb_typeof(m.value) when 'object' then m.value end) e
    )
    select * from member
$$;

-- Validates a file. Errors: 22023.
create or replace function devart_private.check_config(p_config jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_misfit jsonb := devart_private.misfit(devart_private.config_format(), p_config);
    v_problem text := v_misfit ->> 'problem';
    v_unknown text := substring(v_problem from '^has an unknown field "([^"]*)');
    -- The type of a value that is wrong as a whole.
    v_found text := case when v_problem ~ '^(must be|has none of) ' then v_misfit ->> 'found' end;
begin
    if p_config -> 'version' is null then
        perform devart_private.refuse_config('{}', 'a configuration begins with `version: 1`');
    elsif v_misfit is not null then
        perform devart_private.refuse_config(
            array[replace(replace(substring(v_misfit ->> 'path' from '^[.](.*)'), '~1', '/'),
                '~0', '~'), v_unknown],
            case
                when v_unknown is not null
                    then 'unknown field. `devart config schema` lists the fields'
                when v_found = 'null'
                    then 'the value is missing. Remove the key, or give it a value'
                        || case when v_problem like '%an object' then ' such as {}' else '' end
                when v_misfit ->> 'path' like '%.policies.%' and v_found in ('array', 'object')
                     and v_problem like '%true or false%'
                    then 'must be one expression. Join conditions with `and`, and in YAML quote '
                        'an expression that begins with [ or {'
                when v_found = 'array' then 'must not be a list. Write entries as NAME: VALUE'
                when v_found = 'object' then 'must not be a mapping'
                when v_problem = 'must be an object' then 'must be a mapping'
                    || case when v_misfit ->> 'path' like '%.budget'
                        then ', such as {usd: 500, period: month}' else '' end
                when v_misfit ->> 'path' like '%period' then 'must be day, week, month or none'
                else v_problem
            end);
    end if;
    perform devart_private.refuse_config(m.path, p.problem)
    from devart_private.config_members(p_config) m, lateral (select case
        when strpos(array_to_string(m.path, '.'), '${') > 0
            or jsonb_typeof(m.value) <> 'object' and strpos(m.value::text, '${') > 0
                and m.path[5:] not in ('{url}', '{secret}')
            then 'variables are allowed only in the url and the secret of a webhook'
        when m.path[1] = 'settings'
            and m.path[2] not in (select d.key from devart_private.config_settings() d)
            then 'not a setting that a file can change. `devart settings` lists the settings'
        when m.path[3] = 'deployments' and m.path[4] !~ '^[a-z0-9][a-z0-9_]*/.'
            then 'name a deployment as PROVIDER/UPSTREAM, such as azure_eu/gpt-6.1-terra'
    end) p (problem)
    where p.problem is not null;
end
$$;
