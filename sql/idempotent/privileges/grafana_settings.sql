-- What sessions of Grafana's login begin with. The login may change that for itself, or lose it by
-- `alter role devart_grafana reset all`: what is missing comes back. What an operator has set to
-- another value stays.

do $$
declare
    v_setting record;
begin
    for v_setting in
        select d.name, d.value
        from (values
            -- Whoever may edit a dashboard may write any SQL: neither a change nor a query without
            -- end by mistake.
            ('default_transaction_read_only', 'on'),
            ('statement_timeout', '30s'),
            -- Why: docs/design/authorization.md.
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
