-- What 0.11.0 declares differently from 0.10.0; tests/upgrade/mod.rs compares with a fresh 0.11.0.

CREATE  FUNCTION devart_private."arguments_resemble"(
	"one" TEXT, /* & str */
	"other" TEXT /* & str */
) RETURNS bool /* bool */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'arguments_resemble_wrapper';

CREATE  FUNCTION devart_private."judge_assignment"(
	"facts" jsonb /* RawJsonb */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'judge_assignment_wrapper';

CREATE  FUNCTION devart_private."judge_goal"(
	"facts" jsonb /* RawJsonb */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'judge_goal_wrapper';

CREATE  FUNCTION devart_private."judge_verification"(
	"facts" jsonb /* RawJsonb */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'judge_verification_wrapper';
