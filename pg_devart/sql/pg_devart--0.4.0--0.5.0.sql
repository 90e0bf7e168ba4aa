-- What 0.5.0 declares differently from 0.4.0; tests/upgrade/mod.rs compares with a fresh 0.5.0.

DROP FUNCTION devart_private."reserve_model_call";
CREATE  FUNCTION devart_private."reserve_model_call"(
	"service_id" uuid, /* Option < Uuid > */
	"asked_id" uuid, /* Option < Uuid > */
	"agent_id" uuid, /* Option < Uuid > */
	"task_id" uuid, /* Option < Uuid > */
	"attempt" INT, /* Option < i32 > */
	"input_unit" TEXT, /* Option < String > */
	"input_tokens" bigint, /* Option < i64 > */
	"least_output" INT, /* Option < i32 > */
	"most_output" INT, /* Option < i32 > */
	"choices" INT, /* Option < i32 > */
	"ttl_seconds" double precision, /* Option < f64 > */
	"key_id" uuid DEFAULT NULL, /* Option < Uuid > */
	"tags" jsonb DEFAULT NULL /* Option < JsonB > */
) RETURNS jsonb /* Result < JsonB, ErrorReport > */
VOLATILE PARALLEL UNSAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'reserve_model_call_wrapper';

CREATE  FUNCTION devart_private."settle_model_calls"(
	"hold_ids" uuid[], /* Vec < Uuid > */
	"usages" jsonb[] /* Vec < Option < RawJsonb > > */
) RETURNS jsonb[] /* Result < Vec < JsonB > , ErrorReport > */
STRICT VOLATILE PARALLEL UNSAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'settle_model_calls_wrapper';

CREATE  FUNCTION devart_private."take_for_model_calls"(
	"service_ids" uuid[], /* Vec < Uuid > */
	"project_ids" uuid[], /* Vec < Uuid > */
	"agent_ids" uuid[], /* Vec < Option < Uuid > > */
	"key_ids" uuid[], /* Vec < Option < Uuid > > */
	"task_ids" uuid[], /* Vec < Option < Uuid > > */
	"input_units" TEXT[], /* Vec < String > */
	"input_tokens" bigint[], /* Vec < i64 > */
	"output_caps" INT[], /* Vec < Option < i32 > > */
	"choices" INT[], /* Vec < i32 > */
	"call_prices" jsonb[] /* Vec < Option < JsonB > > */
) RETURNS TABLE (
	"place" INT,  /* i32 */
	"amount_usd" NUMERIC,  /* AnyNumeric */
	"usage" jsonb,  /* Option < JsonB > */
	"prices" jsonb,  /* JsonB */
	"window_id" uuid,  /* Uuid */
	"budget_ids" uuid[],  /* Vec < Uuid > */
	"budget_window_ids" uuid[]  /* Vec < Uuid > */
)
STRICT VOLATILE PARALLEL UNSAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'take_for_model_calls_wrapper';
