-- What 0.3.0 declares otherwise than 0.2.0 did; tests/upgrade/mod.rs compares with a fresh 0.3.0.

DROP FUNCTION "reserve_charge"(uuid, NUMERIC, jsonb, uuid, uuid, TEXT, interval);
CREATE  FUNCTION "reserve_charge"(
	"service_id" uuid,
	"estimate_usd" NUMERIC DEFAULT NULL,
	"usage" jsonb DEFAULT NULL,
	"task_id" uuid DEFAULT NULL,
	"lease_token" uuid DEFAULT NULL,
	"idempotency_key" TEXT DEFAULT NULL,
	"ttl" interval DEFAULT '10 minutes',
	"dispatched" bool DEFAULT true
) RETURNS jsonb
VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path TO pg_catalog, pg_temp
LANGUAGE c
AS 'MODULE_PATHNAME', 'reserve_charge_wrapper';

DROP FUNCTION "charge_service"(uuid, NUMERIC, uuid, TEXT);
CREATE  FUNCTION "charge_service"(
	"service_id" uuid,
	"amount_usd" NUMERIC,
	"task_id" uuid DEFAULT NULL,
	"idempotency_key" TEXT DEFAULT NULL,
	"spent" bool DEFAULT true
) RETURNS jsonb
VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path TO pg_catalog, pg_temp
LANGUAGE c
AS 'MODULE_PATHNAME', 'charge_service_wrapper';

CREATE  FUNCTION "mark_dispatched"(
	"hold_id" uuid,
	"lease_token" uuid DEFAULT NULL,
	"first" bool DEFAULT false
) RETURNS bool
VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path TO pg_catalog, pg_temp
LANGUAGE c
AS 'MODULE_PATHNAME', 'mark_dispatched_wrapper';

CREATE  FUNCTION "extend_charge"(
	"hold_id" uuid,
	"more_usd" NUMERIC DEFAULT NULL,
	"usage" jsonb DEFAULT NULL,
	"ttl_seconds" INT DEFAULT NULL,
	"idempotency_key" TEXT DEFAULT NULL
) RETURNS jsonb
VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path TO pg_catalog, pg_temp
LANGUAGE c
AS 'MODULE_PATHNAME', 'extend_charge_wrapper';

CREATE OR REPLACE FUNCTION devart_private."service_waits_until"(
	"service_id" uuid
) RETURNS timestamp with time zone
STRICT STABLE PARALLEL UNSAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'service_waits_until_wrapper';

CREATE  FUNCTION devart_private."as_person"(
	"person" uuid,
	"statement" TEXT,
	"arguments" jsonb
) RETURNS jsonb
STRICT VOLATILE PARALLEL UNSAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'as_person_wrapper';

DROP FUNCTION "claim_next_task"(uuid);
CREATE  FUNCTION "claim_next_task"(
	"agent_id" uuid DEFAULT NULL
) RETURNS TABLE (
	"task_id" uuid,
	"title" TEXT,
	"description" TEXT,
	"priority" TEXT,
	"payload" jsonb,
	"attempt" INT,
	"lease_token" uuid,
	"lease_expires_at" timestamp with time zone,
	"service_id" uuid,
	"workflow_run_id" uuid,
	"traceparent" TEXT,
	"hold_id" uuid,
	"trust" TEXT
)
VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path TO pg_catalog, pg_temp
LANGUAGE c
AS 'MODULE_PATHNAME', 'claim_next_task_wrapper';

DROP FUNCTION "claim_tasks"(uuid, INT, uuid);
CREATE  FUNCTION "claim_tasks"(
	"agent_id" uuid DEFAULT NULL,
	"max_tasks" INT DEFAULT 1,
	"claim_key" uuid DEFAULT NULL
) RETURNS TABLE (
	"task_id" uuid,
	"title" TEXT,
	"description" TEXT,
	"priority" TEXT,
	"payload" jsonb,
	"attempt" INT,
	"lease_token" uuid,
	"lease_expires_at" timestamp with time zone,
	"service_id" uuid,
	"workflow_run_id" uuid,
	"traceparent" TEXT,
	"hold_id" uuid,
	"trust" TEXT
)
VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path TO pg_catalog, pg_temp
LANGUAGE c
AS 'MODULE_PATHNAME', 'claim_tasks_wrapper';

DROP FUNCTION "start_task"(uuid, uuid, uuid);
CREATE  FUNCTION "start_task"(
	"task_id" uuid,
	"agent_id" uuid DEFAULT NULL,
	"claim_key" uuid DEFAULT NULL
) RETURNS TABLE (
	"task_id" uuid,
	"title" TEXT,
	"description" TEXT,
	"priority" TEXT,
	"payload" jsonb,
	"attempt" INT,
	"lease_token" uuid,
	"lease_expires_at" timestamp with time zone,
	"service_id" uuid,
	"workflow_run_id" uuid,
	"traceparent" TEXT,
	"hold_id" uuid,
	"trust" TEXT
)
VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path TO pg_catalog, pg_temp
LANGUAGE c
AS 'MODULE_PATHNAME', 'start_task_wrapper';

CREATE  FUNCTION "my_id"() RETURNS uuid
STRICT STABLE PARALLEL SAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'my_id_wrapper';

CREATE OR REPLACE FUNCTION "my_user_id"() RETURNS uuid
STRICT STABLE PARALLEL RESTRICTED
LANGUAGE c
AS 'MODULE_PATHNAME', 'my_user_id_wrapper';

CREATE  FUNCTION "my_account_id"() RETURNS uuid
STRICT STABLE PARALLEL RESTRICTED
LANGUAGE c
AS 'MODULE_PATHNAME', 'my_account_id_wrapper';

CREATE  FUNCTION "my_task_id"() RETURNS uuid
STRICT STABLE PARALLEL RESTRICTED
LANGUAGE c
AS 'MODULE_PATHNAME', 'my_task_id_wrapper';

CREATE  FUNCTION "generate_service_key"() RETURNS TEXT
STRICT VOLATILE PARALLEL SAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'generate_service_key_wrapper';

CREATE  FUNCTION "begin_step"(
	"task_id" uuid,
	"lease_token" uuid,
	"key" TEXT,
	"effect" TEXT DEFAULT 'idempotent'
) RETURNS TABLE (
	"status" TEXT,
	"result" jsonb,
	"tries" INT,
	"cost_usd" NUMERIC,
	"approval_id" uuid
)
VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path TO pg_catalog, pg_temp
LANGUAGE c
AS 'MODULE_PATHNAME', 'begin_step_wrapper';

CREATE  FUNCTION "complete_step"(
	"task_id" uuid,
	"lease_token" uuid,
	"key" TEXT,
	"result" jsonb DEFAULT NULL,
	"hold_id" uuid DEFAULT NULL,
	"usage" jsonb DEFAULT NULL,
	"amount_usd" NUMERIC DEFAULT NULL
) RETURNS TABLE (
	"status" TEXT,
	"lease_expires_at" timestamp with time zone,
	"settlement" jsonb
)
VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path TO pg_catalog, pg_temp
LANGUAGE c
AS 'MODULE_PATHNAME', 'complete_step_wrapper';

CREATE  FUNCTION "fail_step"(
	"task_id" uuid,
	"lease_token" uuid,
	"key" TEXT,
	"error" TEXT
) RETURNS TEXT
VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path TO pg_catalog, pg_temp
LANGUAGE c
AS 'MODULE_PATHNAME', 'fail_step_wrapper';

CREATE  FUNCTION devart_private."lock_lease"(
	"task_id" uuid,
	"lease_token" uuid
) RETURNS INT
VOLATILE PARALLEL UNSAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'lock_lease_wrapper';

CREATE  FUNCTION devart_private."begin_action"(
	"agent_id" uuid,
	"task_id" uuid
) RETURNS void
VOLATILE PARALLEL UNSAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'begin_action_wrapper';

CREATE  FUNCTION devart_private."begin_work"(
	"agent_id" uuid,
	"service_id" uuid,
	"run_id" uuid,
	"task_id" uuid
) RETURNS void
VOLATILE PARALLEL UNSAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'begin_work_wrapper';

CREATE  FUNCTION devart_private."begun_work"() RETURNS TABLE (
	"agent_id" uuid,
	"service_id" uuid,
	"run_id" uuid,
	"task_id" uuid
)
STRICT VOLATILE PARALLEL UNSAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'begun_work_wrapper';

CREATE  FUNCTION devart_private."check_precondition"(
	"condition" TEXT
) RETURNS void
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'check_precondition_wrapper';

CREATE  FUNCTION devart_private."precondition_problem"(
	"condition" TEXT,
	"facts" jsonb
) RETURNS TEXT
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'precondition_problem_wrapper';

CREATE  FUNCTION devart_private."check_workflow"(
	"definition" jsonb
) RETURNS jsonb
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'check_workflow_wrapper';

CREATE  FUNCTION devart_private."fill_variables"(
	"schema" jsonb,
	"variables" jsonb
) RETURNS jsonb
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'fill_variables_wrapper';

CREATE  FUNCTION devart_private."next_cron"(
	"cron" TEXT,
	"after" timestamp
) RETURNS timestamp
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'next_cron_wrapper';

CREATE  FUNCTION devart_private."plan_tasks"(
	"template" jsonb,
	"context" jsonb
) RETURNS TABLE (
	"outcome" TEXT,
	"reason" TEXT,
	"item_index" INT,
	"title" TEXT,
	"description" TEXT,
	"payload" jsonb
)
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'plan_tasks_wrapper';

CREATE  FUNCTION devart_private."misfit"(
	"schema" jsonb,
	"value" jsonb
) RETURNS jsonb
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'misfit_wrapper';

CREATE  FUNCTION devart_private."version_precedence"(
	"version" TEXT
) RETURNS bytea
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'version_precedence_wrapper';

CREATE  FUNCTION devart_private."check_agent_manifest"(
	"manifest" jsonb
) RETURNS void
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'check_agent_manifest_wrapper';

CREATE  FUNCTION devart_private."fill_configuration"(
	"schema" jsonb,
	"configuration" jsonb
) RETURNS jsonb
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'fill_configuration_wrapper';

CREATE  FUNCTION devart_private."usual_costs"(
	"costs" double precision[],
	"deviations" double precision,
	"method" TEXT
) RETURNS TABLE (
	"center" double precision,
	"spread" double precision,
	"most" double precision
)
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'usual_costs_wrapper';

CREATE  FUNCTION devart_private."as_devart"(
	"statement" TEXT,
	"arguments" jsonb
) RETURNS jsonb
STRICT VOLATILE PARALLEL UNSAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'as_devart_wrapper';

CREATE  FUNCTION devart_private."split_document"(
	"content" TEXT
) RETURNS TABLE (
	"headings" TEXT,
	"content" TEXT
)
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'split_document_wrapper';

CREATE  FUNCTION devart_private."visible_knowledge"(
	"ids" uuid[]
) RETURNS uuid[]
STABLE STRICT PARALLEL UNSAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'visible_knowledge_wrapper';

CREATE  FUNCTION devart_private."reserve_for_agent"(
	"service_id" uuid,
	"usage" jsonb,
	"agent_id" uuid,
	"task_id" uuid,
	"ttl" interval
) RETURNS jsonb
VOLATILE PARALLEL UNSAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'reserve_for_agent_wrapper';

CREATE  FUNCTION devart_private."seal_lease_token"(
	"token" uuid
) RETURNS uuid
STRICT STABLE PARALLEL UNSAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'seal_lease_token_wrapper';

CREATE  FUNCTION devart_private."unseal_lease_token"(
	"sealed" uuid
) RETURNS uuid
STRICT STABLE PARALLEL UNSAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'unseal_lease_token_wrapper';

CREATE  FUNCTION devart_private."require_same_by_now"(
	"question" TEXT,
	"first" uuid DEFAULT NULL,
	"second" uuid DEFAULT NULL
) RETURNS void
STABLE PARALLEL UNSAFE
LANGUAGE c
AS 'MODULE_PATHNAME', 'require_same_by_now_wrapper';

CREATE FUNCTION devart_private."check_row_by_hand"()
	RETURNS TRIGGER
	LANGUAGE c
	AS 'MODULE_PATHNAME', 'check_row_by_hand_wrapper';
