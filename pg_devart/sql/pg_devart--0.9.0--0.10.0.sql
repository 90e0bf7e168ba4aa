-- What 0.10.0 declares differently from 0.9.0; tests/upgrade/mod.rs compares with a fresh 0.10.0.

DROP FUNCTION devart_private."judge_tool_call";

CREATE  FUNCTION devart_private."arguments_are_variant"(
	"run" TEXT, /* & str */
	"shown" TEXT, /* & str */
	"call" TEXT, /* & str */
	"is_approved" bool /* bool */
) RETURNS bool /* bool */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'arguments_are_variant_wrapper';

CREATE  FUNCTION devart_private."arguments_differ_at"(
	"one" TEXT, /* & str */
	"other" TEXT, /* & str */
	"paths" jsonb /* RawJsonb */
) RETURNS bool /* Result < bool, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'arguments_differ_at_wrapper';

CREATE  FUNCTION devart_private."judge_tool_facts"(
	"facts" jsonb /* RawJsonb */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'judge_tool_facts_wrapper';
