-- What 0.13.0 declares differently from 0.12.0; tests/upgrade/mod.rs compares with a fresh 0.13.0.

CREATE  FUNCTION devart_private."are_different_items"(
	"one" TEXT, /* & str */
	"other" TEXT, /* & str */
	"request" TEXT, /* & str */
	"other_request" TEXT /* & str */
) RETURNS bool /* bool */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'are_different_items_wrapper';

CREATE  FUNCTION "save_steps"(
	"task_ids" uuid[], /* :: std :: option :: Option < Vec < Option < Uuid > > > */
	"lease_tokens" uuid[], /* :: std :: option :: Option < Vec < Option < Uuid > > > */
	"keys" TEXT[], /* :: std :: option :: Option < Vec < Option < String > > > */
	"effects" TEXT[], /* :: std :: option :: Option < Vec < Option < String > > > */
	"results" TEXT[], /* :: std :: option :: Option < Vec < Option < String > > > */
	"seconds" double precision[] /* :: std :: option :: Option < Vec < Option < f64 > > > */
) RETURNS bool[] /* Result < Vec < bool > , ErrorReport > */
VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path TO pg_catalog, pg_temp
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'save_steps_wrapper';

DROP FUNCTION "complete_tasks"(uuid[], uuid[], jsonb[]);
CREATE  FUNCTION "complete_tasks"(
	"task_ids" uuid[], /* :: std :: option :: Option < Vec < Option < Uuid > > > */
	"lease_tokens" uuid[], /* :: std :: option :: Option < Vec < Option < Uuid > > > */
	"results" jsonb DEFAULT NULL /* Option < RawJsonb > */
) RETURNS TABLE (
	"task_id" uuid,  /* Uuid */
	"outcome" TEXT  /* String */
)
VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path TO pg_catalog, pg_temp
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'complete_tasks_wrapper';

CREATE  FUNCTION devart_private."is_no_worse"(
	"later" jsonb, /* RawJsonb */
	"earlier" jsonb /* RawJsonb */
) RETURNS bool /* Result < bool, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'is_no_worse_wrapper';

CREATE  FUNCTION devart_private."judge_conversation"(
	"facts" jsonb /* RawJsonb */
) RETURNS TEXT /* Result < & '_ str, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'judge_conversation_wrapper';

CREATE  FUNCTION devart_private."judge_view"(
	"facts" jsonb /* RawJsonb */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'judge_view_wrapper';

CREATE  FUNCTION devart_private."read_location"(
	"location" TEXT /* & str */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'read_location_wrapper';

CREATE  FUNCTION devart_private."repeats_a_twin"(
	"call" jsonb, /* RawJsonb */
	"twins" jsonb /* RawJsonb */
) RETURNS bool /* Result < bool, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'repeats_a_twin_wrapper';
