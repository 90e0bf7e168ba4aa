//! What Supabase's linter and docs/operations/access.md ask of every table, function, policy and
//! view.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};

use crate::support::Database;

/// What Supabase's linter finds.
const SUPABASE: &str = include_str!("schema_lints/supabase.sql");

/// What it finds and is meant so: the lint, what it names, and why.
const EXCEPTIONS: &[(&str, &str, &str)] = &[
    (
        "0004 no_primary_key",
        "devart.charges devart.task_events",
        "has one in each part: a key over all months would need the month in it",
    ),
    (
        "0011 function_search_path_mutable",
        "devart.create_task",
        "to pin it costs a twentieth of each task; every name in there is qualified instead",
    ),
    (
        "0011 function_search_path_mutable",
        "devart_private.outbox_key_lock devart_private.outbox_key_turn devart_private.price_json
         devart_private.webhook_subscribers devart_private.applicable_budgets devart_private.token_opens
         devart_private.serves devart.default_project devart_private.stops_in devart_private.lane_key",
        "becomes part of the statements that call it, whose functions have pinned theirs",
    ),
    (
        "0011 function_search_path_mutable",
        "devart.agents devart.approvals devart.charges devart.task_events devart.task_steps
         devart.tasks devart.workflow_runs",
        "is inlined into PostgREST's query; every name and operator in there is qualified instead",
    ),
    (
        "0014 extension_in_public",
        "pg_trgm vector",
        "goes to Supabase's schema extensions where there is one, which is not here",
    ),
    (
        "0027 pg_graphql_authenticated_table_exposed",
        "devart.agent_sandboxes devart.agent_status_summary devart.agents devart.alerts devart.approval_delegations
         devart.approval_grants devart.approval_votes devart.approvals devart.audit_log
         devart.budget_windows devart.budgets devart.charges devart.events
         devart.expected_hours devart.github_rules devart.holds devart.knowledge_backlog devart.knowledge_base
         devart.marketplace devart.marketplace_items devart.queue_depth devart.run_nodes devart.sandbox_uses devart.schedule_starts devart.schedules
         devart.model_deployments devart.deployment_status
         devart.model_calls devart.model_catalog devart.model_status devart.models
         devart.gateway_keys devart.gateways devart.model_health
         devart.service_accounts devart.service_prices devart.service_registry
         devart.service_status devart.service_usage devart.service_windows
         devart.spending_forecast devart.stops devart.stuck devart.system_settings
         devart.task_cost_summary devart.task_dependencies devart.task_events devart.task_flags
         devart.task_logs devart.task_steps devart.task_templates devart.task_waits devart.tasks devart.usage_days
         devart.server_tools devart.tool_calls devart.tool_rules devart.tool_servers devart.tools
         devart.usage_hours devart.user_roles devart.workflow_run_progress
         devart.policies devart.projects devart.workflow_runs devart.workflows",
        "is the API, and no secret; who has no role is shown no row by its policies",
    ),
    // Whoever is signed in may call these, and what they do takes the owner's rights.
    (
        DEFINER,
        "devart.get_my_role devart.may_write devart.is_supervisor devart.current_project
         devart.installation_role devart.may_administer devart.my_projects devart.reads_all_costs
         devart.reads_prompts",
        "tells callers about themselves; policies ask it, which must not read tables by policies",
    ),
    (
        DEFINER,
        "devart.find_agents devart.find_approvals devart.find_budgets devart.find_charges
         devart.find_by_short_id devart.find_model_calls devart.gateway_key_owner
         devart.search_model_calls devart.search_tasks
         devart.find_runs devart.find_sandboxes devart.find_tasks devart.inbox devart.name_of_budget devart.next_starts
         devart.preview_starts devart.run_cost devart.schedule_problem devart.search_marketplace
         devart.service_account_keys devart.stuck_tasks devart.task_messages
         devart.webhook_deliveries devart.list_issues devart.issue_totals devart.campaign
         devart.list_campaigns devart.campaign_status devart.campaign_changes
         devart.waiting_pull_requests",
        "gives only what the caller may see, by an index that policies would keep it from",
    ),
    (
        DEFINER,
        "devart.acts_to_approve devart.child_of_earlier_attempt devart.task_pull_request
         devart.task_activity devart.turn_texts devart.is_withheld
         devart.export_task devart.may_repeat_child devart.model_call_bodies devart.waits_for
         devart.is_replaced devart.why devart.task_issue devart.proposal devart.assignment",
        "answers only who may see the task, or works on it",
    ),
    (
        DEFINER,
        "devart.cancel_run devart.cancel_task devart.change_tasks devart.create_schedule
         devart.create_workflow devart.delete_schedule devart.delete_task devart.emit_event
         devart.fork_run devart.replay_task devart.retry_run devart.retry_task devart.set_workflow_activation devart.trigger_workflow
         devart.fork_task devart.update_schedule devart.update_task
         devart.assign devart.continue_assignment devart.assignment_problems
         devart.match_repositories devart.revise_campaign devart.redo_assignment
         devart.act_on_assignment devart.close_campaign devart.order_merges
         devart.settle_assignment devart.list_repositories devart.repository_at
         devart.add_repository devart.remove_repository",
        "refuses who may not manage work, and writes a history that nobody may write by hand",
    ),
    (
        DEFINER,
        "devart.delete_github_rule devart.github_feedback devart.redeliver_github
         devart.set_github_rule",
        "refuses who may not, and speaks on pull requests for who may, which nobody does by hand",
    ),
    (
        DEFINER,
        "devart.answer_question devart.create_access_token devart.equip_new_task
         devart.check_content_access devart.read_workspace_archive devart.task_workspaces
         devart.read_task_file devart.task_files devart.task_output devart.upload_file
         devart.conversation_transcripts",
        "checks the caller's access to the task; files and the tokens' key are in private tables",
    ),
    (
        DEFINER,
        "devart.emergency_stop devart.pause devart.resume devart.resume_work",
        "refuses who may not stop work; nobody may write stops by hand",
    ),
    (
        DEFINER,
        "devart.confirm_step devart.decide_approval devart.end_grant devart.request_grant
         devart.approve_budget devart.trust_task devart.edit_proposal",
        "refuses all but people who supervise; nobody may write decisions by hand",
    ),
    (
        DEFINER,
        "devart.register_agent devart.revoke_agent_key devart.rotate_agent_key
         devart.set_agent_activation",
        "refuses who may not manage agents; nobody may read or write their keys",
    ),
    (
        DEFINER,
        "devart.extend_sandbox devart.request_sandbox devart.terminate_sandbox devart.use_sandbox",
        "refuses whom a sandbox is not for; nobody may write what runs and what pays by hand",
    ),
    (
        DEFINER,
        "devart.sandbox_action",
        "puts its arguments into one text",
    ),
    (
        DEFINER,
        "devart.create_gateway_key devart.update_gateway_key devart.rotate_gateway_key
         devart.revoke_gateway_key devart.list_gateway_keys devart.my_allowance
         devart.request_allowance devart.store_personal_prompts",
        "acts only for a key's owner or an admin; nobody may read secrets or write keys by hand",
    ),
    (
        DEFINER,
        "devart.create_service_account devart.delete_service_account devart.revoke_service_key
         devart.rotate_service_key",
        "refuses who may not manage the account; nobody may read or write its keys",
    ),
    (
        DEFINER,
        "devart.correct_charge devart.correct_service_price devart.defer_service
         devart.add_model_deployment devart.remove_model_deployment
         devart.add_model devart.remove_model devart.test_model devart.update_model_prices
         devart.delete_budget devart.end_service_price devart.increase_budget
         devart.set_member_budget devart.share_service devart.update_budget_defaults
         devart.erase devart.erasures devart.preview_erasure devart.project_retention
         devart.set_project_retention
         devart.release_charge devart.set_service_price devart.update_budget devart.update_service",
        "refuses who may not manage this money; nobody may write charges and prices by hand",
    ),
    (
        DEFINER,
        "devart.list_tool_connections devart.authorize_tool devart.confirm_tool_consent
         devart.disconnect_tool",
        "acts only for a connection's owner, an application or an admin, and returns no token",
    ),
    (
        DEFINER,
        "devart.delete_tool_rule devart.reset_setting devart.set_setting devart.set_tool_rule",
        "refuses all but admins, and checks each value",
    ),
    (
        DEFINER,
        "devart.create_webhook_endpoint devart.delete_webhook_endpoint devart.resend_webhook
         devart.rotate_webhook_secret devart.test_webhook_endpoint devart.update_webhook_endpoint
         devart.webhook_endpoints devart.webhook_messages",
        "refuses all but the project's admins; the tables hold secrets and are private",
    ),
    (
        DEFINER,
        "devart.agent_activity devart.agent_keys devart.costs_by_kind devart.health
         devart.item_figures devart.overview devart.settings devart.task_costs devart.task_counts
         devart.cost_report devart.cost_report_project
         devart.reads_shared_costs devart.shared_services devart.usage_by",
        "adds up only for who may see it, from sums that policies would have read row by row",
    ),
    (
        DEFINER,
        "devart.rate_limits devart.set_rate_limit",
        "members read and admins set; the limits and their counts are in private tables",
    ),
    (
        DEFINER,
        "devart.set_policy devart.delete_policy devart.reset_policy_counts",
        "refuses all but admins; nobody may write unchecked policies or counts by hand",
    ),
    (
        DEFINER,
        "devart.approval_policies devart.policy_evidence devart.policy_totals \
         devart.policy_warnings devart.tool_activity",
        "refuses all but members, and hides the values that need the right to read prompts",
    ),
    (
        DEFINER,
        "devart.continue_policy_test devart.policy_facts devart.test_policies",
        "refuses who may not read prompts; the state of a test is in private tables",
    ),
    (DEFINER, "devart.search_terms", "reads no table; only calls a private function on its argument"),
    (
        DEFINER,
        "devart.knowledge_with_words devart.prepare_search devart.query_embeddings",
        "finds only documents that the caller may see, by indexes that policies would keep it from",
    ),
    (
        DEFINER,
        "devart.add_knowledge devart.delete_knowledge",
        "refuses who may not manage knowledge; nobody may write passages by hand",
    ),
    (
        DEFINER,
        "devart.flag_costly_tasks devart.install_item devart.publish_item devart.set_item_status
         devart.unflag_task devart.acknowledge_failure",
        "refuses all but people who supervise; nobody may write what it writes by hand",
    ),
    (
        DEFINER,
        "devart.create_slack_link_code devart.set_slack_channel devart.slack_status devart.unlink_slack",
        "Slack links and channels are in private tables",
    ),
    (
        DEFINER,
        "devart.create_telegram_link_code devart.has_telegram_link devart.unlink_telegram",
        "people link themselves; nobody may read or write links",
    ),
    (
        DEFINER,
        "devart.delete_view devart.save_view devart.saved_views devart.snooze",
        "people keep these for themselves; nobody may read or write those of others",
    ),
    (
        DEFINER,
        "devart.audit_report
         devart.audit_entries devart.invite_user devart.outbox_rows devart.purge_outbox
         devart.billing_users devart.create_project devart.list_project_members
         devart.set_billing_user devart.set_project_member devart.update_project
         devart.adopt_service_account devart.service_account_problem devart.delete_project
         devart.apply_config devart.config_schema devart.export_config
         devart.group_roles devart.set_group_role devart.set_user_suspended devart.suspended_users
         devart.user_projects devart.admins_to_ask devart.keys_to_rotate
         devart.remove_user devart.replay_outbox devart.set_user_role devart.users",
        "refuses who may not manage people or what goes outside; nobody may read or write either",
    ),
];

const DEFINER: &str = "0029 authenticated_security_definer_function_executable";

/// Queries that give the names of what breaks a rule of our own.
const LINTS: &[(&str, &str)] = &[
    (
        "row level security is on for every table",
        "select c.oid::regclass::text from pg_class c
         where c.relkind in ('r', 'p') and not c.relrowsecurity
           and c.relnamespace in ('devart'::regnamespace, 'devart_private'::regnamespace)
           and c.relname <> 'migrations'",
    ),
    (
        "policies name their role",
        "select policyname::text from pg_policies where schemaname = 'devart' and roles = '{public}'",
    ),
    (
        "what people may change is asked by its area, so that scripts change what they are for",
        "select policyname::text from pg_policies
         where schemaname = 'devart' and 'authenticated' = any (roles) and cmd <> 'SELECT'
           and permissive = 'PERMISSIVE' and concat(qual, with_check) not like '%may_write(%'",
    ),
    (
        "definer functions pin their path and belong to devart_owner",
        "select p.oid::regprocedure::text from pg_proc p
         where p.prosecdef and p.pronamespace in ('devart'::regnamespace, 'devart_private'::regnamespace)
           and (p.proowner <> 'devart_owner'::regrole
                or not coalesce(array_to_string(p.proconfig, ' ') like '%search_path=%', false))",
    ),
    (
        "no argument is an array of JSON, whose lists PostgREST would read as dimensions",
        "select p.oid::regprocedure::text from pg_proc p
         where p.pronamespace = 'devart'::regnamespace
           and p.proargtypes::oid[] && array['json[]'::regtype, 'jsonb[]'::regtype]::oid[]",
    ),
    (
        "a backslash in a text means the same whatever the caller has set",
        r"select p.oid::regprocedure::text from pg_proc p
         where p.pronamespace in ('devart'::regnamespace, 'devart_private'::regnamespace)
           and regexp_replace(p.prosrc, $$\m[eE]'[^']*'$$, '', 'g') ~ '\\'
           and not coalesce('standard_conforming_strings=on' = any (p.proconfig), false)",
    ),
    (
        "limits on columns that tasks and charges change are domains: constraints are parsed again",
        "select k.conname::text from pg_constraint k
         where k.contype = 'c' and cardinality(k.conkey) = 1 and k.conrelid in (
             'devart.tasks'::regclass, 'devart.task_events'::regclass,
             'devart.workflow_runs'::regclass, 'devart.run_nodes'::regclass,
             'devart_private.run_slots'::regclass, 'devart.service_registry'::regclass,
             'devart.budgets'::regclass, 'devart.budget_windows'::regclass,
             'devart.holds'::regclass, 'devart.charges'::regclass)
           -- Domains of enumerated types have no operators.
           and k.conname <> 'budgets_scope_check'",
    ),
    (
        "functions that go by indexes start no processes, which Postgres would take for cheaper",
        "select p.oid::regprocedure::text from pg_proc p
         where p.pronamespace in ('devart'::regnamespace, 'devart_private'::regnamespace)
           and 'enable_seqscan=off' = any (p.proconfig)
           and 'max_parallel_workers_per_gather=0' <> all (p.proconfig)",
    ),
    (
        "nobody in particular can execute nothing",
        "select p.oid::regprocedure::text from pg_proc p
         where p.pronamespace in ('devart'::regnamespace, 'devart_private'::regnamespace)
           and exists (select from aclexplode(coalesce(p.proacl, acldefault('f', p.proowner))) a where a.grantee = 0)",
    ),
];

#[tokio::test]
async fn the_schema_passes_the_lints() -> Result<()> {
    let db = Database::create().await?;
    for (rule, query) in LINTS {
        let broken: Vec<String> = sqlx::query_scalar(*query).fetch_all(&db.owner).await?;
        assert!(broken.is_empty(), "{rule}, but not: {broken:#?}");
    }
    Ok(())
}

#[tokio::test]
async fn supabases_linter_finds_what_is_listed_with_a_reason_and_nothing_else() -> Result<()> {
    let db = Database::create().await?;
    let found: Vec<(String, String)> = sqlx::query_as(SUPABASE)
        .fetch_all(&mut db.catalog().await?)
        .await?;
    let count = found.len();
    let found: BTreeSet<(String, String)> = found.into_iter().collect();
    ensure!(found.len() == count, "two findings have one name");
    let listed = EXCEPTIONS.iter().flat_map(|(lint, names, _)| {
        let names = names.split_whitespace();
        names.map(|name| ((*lint).to_owned(), name.to_owned()))
    });
    let listed: BTreeSet<(String, String)> = listed.collect();
    let new: Vec<_> = found.difference(&listed).collect();
    assert!(new.is_empty(), "findings: {new:#?}");
    let gone: Vec<_> = listed.difference(&found).collect();
    assert!(gone.is_empty(), "no exceptions any more: {gone:#?}");
    Ok(())
}
