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
