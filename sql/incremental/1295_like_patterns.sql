-- star_to_like translates the patterns of sandbox images too.

set local role devart_owner;

drop function if exists devart_private.fits_pattern(text, text);
