-- What 0.12.0 declares differently from 0.11.0; tests/upgrade/mod.rs compares with a fresh 0.12.0.

CREATE  FUNCTION devart_private."intended_tool"(
	"pattern" TEXT, /* & str */
	"tools" TEXT[] /* Vec < String > */
) RETURNS TEXT /* Option < String > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'intended_tool_wrapper';

DROP FUNCTION devart_private."difference_of_requests"(TEXT, TEXT, TEXT, TEXT, jsonb);

CREATE  FUNCTION devart_private."arguments_share_value"(
	"one" TEXT, /* & str */
	"other" TEXT /* & str */
) RETURNS bool /* bool */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'arguments_share_value_wrapper';

CREATE  FUNCTION devart_private."change_of_request"(
	"recorded" TEXT, /* & str */
	"response" TEXT, /* & str */
	"request" TEXT, /* & str */
	"periods" jsonb /* RawJsonb */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'change_of_request_wrapper';

CREATE  FUNCTION devart_private."contains_user_message"(
	"request" TEXT, /* & str */
	"earlier" TEXT /* & str */
) RETURNS bool /* bool */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'contains_user_message_wrapper';

CREATE  FUNCTION devart_private."check_instructions"(
	"given" jsonb /* RawJsonb */
) RETURNS VOID /* Result < (), ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'check_instructions_wrapper';

CREATE  FUNCTION devart_private."compose_turn_report"(
	"facts" jsonb /* RawJsonb */
) RETURNS TEXT /* Result < Option < String >, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'compose_turn_report_wrapper';

DROP FUNCTION "report_task_failure"(uuid, uuid, TEXT, bool, interval);
CREATE  FUNCTION "report_task_failure"(
	"task_id" uuid, /* Option < Uuid > */
	"lease_token" uuid, /* Option < Uuid > */
	"error" TEXT, /* Option < & str > */
	"retryable" bool DEFAULT true, /* Option < bool > */
	"retry_after" interval DEFAULT NULL, /* Option < Interval > */
	"cause" TEXT DEFAULT NULL /* Option < & str > */
) RETURNS TABLE (
	"status" TEXT,  /* String */
	"run_at" timestamp with time zone,  /* Option < TimestampWithTimeZone > */
	"lease_expires_at" timestamp with time zone  /* Option < TimestampWithTimeZone > */
)
VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path TO pg_catalog, pg_temp
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'report_task_failure_wrapper';

CREATE  FUNCTION devart_private."judge_merge"(
	"facts" jsonb /* RawJsonb */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'judge_merge_wrapper';

CREATE  FUNCTION devart_private."judge_pull"(
	"facts" jsonb /* RawJsonb */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'judge_pull_wrapper';

-- The schema's triggers still use these. sql/incremental/1300_obsolete.drops.sql drops them.
ALTER EXTENSION pg_devart DROP FUNCTION devart_private."tasks_before_edit"();
ALTER EXTENSION pg_devart DROP FUNCTION devart_private."tasks_before_insert"();
ALTER EXTENSION pg_devart DROP FUNCTION devart_private."tasks_before_requeue"();

CREATE FUNCTION devart_private."after_task_update"()
	RETURNS TRIGGER
	LANGUAGE c
	AS 'MODULE_PATHNAME', 'after_task_update_wrapper';

CREATE FUNCTION devart_private."before_task_insert"()
	RETURNS TRIGGER
	LANGUAGE c
	AS 'MODULE_PATHNAME', 'before_task_insert_wrapper';

CREATE FUNCTION devart_private."before_task_update"()
	RETURNS TRIGGER
	LANGUAGE c
	AS 'MODULE_PATHNAME', 'before_task_update_wrapper';
