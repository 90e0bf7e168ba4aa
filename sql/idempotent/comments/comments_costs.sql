-- Descriptions: Models and cost reports.

comment on function devart.add_model is
    'Adds a model to the gateway, or updates the one with this name. Prices are US dollars per '
    'million tokens. The provider, prices and output limit default to devart.model_catalog. For '
    'admins.';
comment on function devart.test_model is
    'Asks a gateway to make one small call to a model. The result appears in '
    'devart.model_health.test_result. For admins.';
comment on function devart.update_model_prices is
    'Copies the catalog''s prices to all models, keeps overrides, and returns the differences. '
    'catalog has newer entries, or the JSON of genai-prices, to load first. For admins.';
comment on function devart.remove_model is
    'Removes a model from the gateway. Its service is disabled and keeps its ledger. For admins.';
comment on function devart.add_model_deployment is
    'Adds a provider that serves a model, or changes its weight. It shares the model''s name, '
    'prices and budget. For admins.';
comment on function devart.remove_model_deployment is
    'Removes a deployment, unless it is its model''s only one. For admins.';
comment on function devart.gateway_token is
    'Returns the key with which a task calls the gateway. It is valid until the lease ends. '
    'Without provider_fetch, its requests cannot make the provider reach other hosts.';
comment on function devart.find_model_calls is
    'Returns the ids of visible model calls that match all non-null filters, newest first. owner '
    'is the email address or id of a personal key''s user, and tag is NAME=VALUE.';
comment on function devart.search_model_calls is
    'Returns the calls among ids whose error, or readable request or response, contains text, '
    'newest first. After max_ms it stops, and adds the last id it read with a null excerpt.';
comment on function devart.gateway_key_owner is
    'Returns the email address of a personal key''s owner, to that user and to admins.';
comment on function devart.model_call_bodies is
    'Returns the stored request and response of a model call. Returns no row while the call runs, '
    'or if they were not stored or have expired.';
comment on function devart.cost_report is
    'Returns spending by project, user, key, model, month, day or tag.';
comment on function devart.cost_report_project is
    'Returns the one project that cost_report covers with these arguments, or null for all.';
comment on function devart.usage_by is
    'Sums spending between two UTC days, inclusive, grouped by any of day, service, agent, '
    'workflow, kind and unit.';
comment on function devart.costs_by_kind is
    'Reports count, total, mean, median, p95, failure rate and waste for each kind of task first '
    'charged between two UTC days.';
comment on function devart.task_costs is
    'Reports what a task and its descendants have cost, how much was wasted, and the cost of each '
    'attempt.';
comment on function devart.task_presumed_cost is
    'Returns the part of the cost of a task and its descendants that is presumed, because a hold '
    'expired before its cost was reported.';
comment on function devart.flag_costly_tasks is
    'Checks the last 30 days for tasks that cost far more than others of their kind, and flags '
    'them.';
comment on function devart.unflag_task is
    'Accepts a flagged task''s cost as expected, with a reason. For supervisors.';
comment on function devart.overview is
    'Returns the figures of the console''s overview: spending, budgets, tasks, agents and inbox '
    'counts.';
