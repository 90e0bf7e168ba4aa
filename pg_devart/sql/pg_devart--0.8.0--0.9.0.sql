-- What 0.9.0 declares differently from 0.8.0; tests/upgrade/mod.rs compares with a fresh 0.9.0.

DROP FUNCTION devart_private."usual_costs";
DROP FUNCTION devart_private."judge_runs";
DROP FUNCTION devart_private."evaluate_policies";

CREATE  FUNCTION devart_private."judge_node_end"(
	"key" TEXT, /* & str */
	"when_unmet" TEXT, /* & str */
	"when_exhausted" TEXT, /* & str */
	"compensates_for" TEXT, /* Option < & str > */
	"outcome" TEXT, /* & str */
	"reason" TEXT /* Option < & str > */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'judge_node_end_wrapper';

CREATE  FUNCTION devart_private."judge_node_tasks"(
	"items" INT, /* Option < i32 > */
	"min_success" INT, /* Option < i32 > */
	"failed" INT, /* i32 */
	"has_unfinished" bool /* bool */
) RETURNS TEXT /* Option < String > */
IMMUTABLE PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'judge_node_tasks_wrapper';

CREATE  FUNCTION devart_private."judge_outliers"(
	"costs" double precision[], /* Vec < f64 > */
	"were_judged" bool[], /* Vec < bool > */
	"judges_all" bool, /* bool */
	"deviations" double precision, /* f64 */
	"method" TEXT /* & str */
) RETURNS TABLE (
	"center" double precision,  /* f64 */
	"spread" double precision,  /* f64 */
	"most" double precision,  /* f64 */
	"verdicts" TEXT[]  /* Vec < String > */
)
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'judge_outliers_wrapper';

CREATE  FUNCTION devart_private."judge_ready_node"(
	"compensates" bool, /* Option < bool > */
	"is_run_failing" bool /* bool */
) RETURNS TEXT /* String */
IMMUTABLE PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'judge_ready_node_wrapper';

CREATE  FUNCTION devart_private."judge_policies"(
	"policies" jsonb, /* RawJsonb */
	"facts" jsonb, /* RawJsonb */
	"arguments" TEXT, /* & str */
	"tools" TEXT[], /* :: std :: option :: Option < Vec < Option < String > > > */
	"outcomes" TEXT[], /* :: std :: option :: Option < Vec < Option < String > > > */
	"results" TEXT[], /* :: std :: option :: Option < Vec < Option < String > > > */
	"details" TEXT[], /* :: std :: option :: Option < Vec < Option < String > > > */
	"reached" bigint[], /* :: std :: option :: Option < Vec < Option < i64 > > > */
	"with_values" bool /* bool */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'judge_policies_wrapper';

CREATE  FUNCTION devart_private."judge_tool_call"(
	"facts" jsonb /* RawJsonb */
) RETURNS jsonb /* Result < RawJsonb, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'judge_tool_call_wrapper';

CREATE  FUNCTION devart_private."differs_only_in_time"(
	"recorded" TEXT, /* & str */
	"request" TEXT, /* & str */
	"periods" jsonb /* RawJsonb */
) RETURNS bool /* Result < bool, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'differs_only_in_time_wrapper';

CREATE  FUNCTION devart_private."pdf_pages"(
	"pdf" bytea /* & [u8] */
) RETURNS INT /* i32 */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'pdf_pages_wrapper';
