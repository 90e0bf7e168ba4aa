-- role_of_domain replaces it.

drop function if exists devart_private.role_of_newcomer(text);
