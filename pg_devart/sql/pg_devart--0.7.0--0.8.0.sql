-- What 0.8.0 declares differently from 0.7.0; tests/upgrade/mod.rs compares with a fresh 0.8.0.

CREATE  FUNCTION devart_private."check_policy"(
	"definition" jsonb /* RawJsonb */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'check_policy_wrapper';

CREATE  FUNCTION devart_private."evaluate_policies"(
	"definitions" jsonb, /* RawJsonb */
	"facts" jsonb, /* RawJsonb */
	"arguments" TEXT, /* & str */
	"result_tools" TEXT[], /* Vec < Option < String > > */
	"results" TEXT[] /* Vec < Option < String > > */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'evaluate_policies_wrapper';

CREATE  FUNCTION devart_private."result_for_policies"(
	"tool" TEXT, /* & str */
	"result" TEXT /* & str */
) RETURNS TEXT /* Option < String > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'result_for_policies_wrapper';
