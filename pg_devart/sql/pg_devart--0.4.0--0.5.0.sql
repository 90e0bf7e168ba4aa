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
