-- digest_of_diff replaces it.

drop function if exists devart_private.digest_of_changed_lines(jsonb);
