-- consume_approval has the argument completes.

drop function if exists devart.consume_approval(uuid, bytea);
