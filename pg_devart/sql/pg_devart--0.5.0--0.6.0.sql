-- What 0.6.0 declares differently from 0.5.0; tests/upgrade/mod.rs compares with a fresh 0.6.0.

CREATE  FUNCTION devart_private."inflate_text"(
	"deflated" bytea /* & [u8] */
) RETURNS TEXT /* Result < String, ErrorReport > */
IMMUTABLE STRICT PARALLEL SAFE
LANGUAGE c /* Rust */
AS 'MODULE_PATHNAME', 'inflate_text_wrapper';
