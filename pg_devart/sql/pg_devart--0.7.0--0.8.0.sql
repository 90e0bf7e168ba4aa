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

CREATE  FUNCTION devart_private."difference_of_requests"(
	"recorded" TEXT, /* & str */
	"response" TEXT, /* & str */
	"turn_of_bare_call" TEXT, /* & str */
	"request" TEXT, /* & str */
	"periods" jsonb /* RawJsonb */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'difference_of_requests_wrapper';

CREATE  FUNCTION devart_private."cause_of_miss"(
	"recorded" TEXT, /* & str */
	"request" TEXT, /* & str */
	"list" TEXT /* & str */
) RETURNS jsonb /* RawJsonb */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'cause_of_miss_wrapper';

CREATE  FUNCTION devart_private."user_message_in"(
	"request" TEXT /* & str */
) RETURNS TEXT /* Option < String > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'user_message_in_wrapper';

CREATE  FUNCTION devart_private."tools_offered_in"(
	"request" TEXT /* & str */
) RETURNS TEXT[] /* Vec < String > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'tools_offered_in_wrapper';

CREATE  FUNCTION devart_private."differing_excerpt"(
	"own" TEXT, /* & str */
	"other" TEXT /* & str */
) RETURNS TEXT /* String */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'differing_excerpt_wrapper';

CREATE  FUNCTION devart_private."shared_arguments"(
	"one" TEXT, /* & str */
	"other" TEXT /* & str */
) RETURNS INT /* i32 */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'shared_arguments_wrapper';

CREATE  FUNCTION devart_private."differing_arguments"(
	"earlier" TEXT, /* & str */
	"later" TEXT /* & str */
) RETURNS jsonb /* RawJsonb */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'differing_arguments_wrapper';

CREATE  FUNCTION devart_private."difference_of_contexts"(
	"recorded" jsonb, /* RawJsonb */
	"context" jsonb /* RawJsonb */
) RETURNS TEXT[] /* Result < Vec < String > , ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'difference_of_contexts_wrapper';

CREATE  FUNCTION devart_private."compare_tool_calls"(
	"recorded" jsonb, /* RawJsonb */
	"call" jsonb /* RawJsonb */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'compare_tool_calls_wrapper';

CREATE  FUNCTION devart_private."number_after_skipped"(
	"number" INT, /* i32 */
	"skipped" INT[] /* Vec < Option < i32 > > */
) RETURNS INT /* i32 */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'number_after_skipped_wrapper';

CREATE  FUNCTION devart_private."judge_runs"(
	"runs" jsonb /* RawJsonb */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'judge_runs_wrapper';
