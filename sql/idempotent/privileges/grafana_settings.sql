-- Session defaults for Grafana's login. The login can change its own defaults or clear them with
-- `alter role devart_grafana reset all`, so this restores any that are missing. It keeps a value
-- that an operator has changed.

do $$
declare
    v_setting record;
begin
    for v_setting in
        select d.name, d.value
        from (values
            -- Dashboard editors can write any SQL. Guard against accidental writes and endless
            -- queries.
            ('default_transaction_read_only', 'on'),
            ('statement_timeout', '30s'),
            -- For the reasons, see docs/design/authorization.md.
            ('enable_seqscan', 'off'),
            ('max_parallel_workers_per_gather', '0'),
            ('jit', 'off')) d (name, value)
        where not exists (
            select from pg_db_role_setting s, unnest(s.setconfig) c
            where s.setrole = 'devart_grafana'::regrole and s.setdatabase = 0
              and split_part(c, '=', 1) = d.name)
    loop
        execute format('alter role devart_grafana set %I = %L', v_setting.name, v_setting.value);
    end loop;
end
$$;
