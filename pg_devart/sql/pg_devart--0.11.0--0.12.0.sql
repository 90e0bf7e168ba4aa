-- What 0.12.0 declares differently from 0.11.0; tests/upgrade/mod.rs compares with a fresh 0.12.0.

CREATE  FUNCTION devart_private."intended_tool"(
	"pattern" TEXT, /* & str */
	"tools" TEXT[] /* Vec < String > */
) RETURNS TEXT /* Option < String > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'intended_tool_wrapper';
