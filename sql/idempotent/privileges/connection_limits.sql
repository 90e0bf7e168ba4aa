-- Limits each login to a share of max_connections, so that one service cannot starve the others. An
-- operator can change a limit (alter role ... connection limit n). An existing limit is never
-- overwritten, so set a high one to lift it.

do $$
declare
    v_all int := current_setting('max_connections')::int;
    v_login record;
begin
    for v_login in
        select r.rolname as name,
            case when r.rolname = 'authenticator' then v_all * 6 / 10
                 when r.rolname in ('devart_grafana', 'devart_scaler') then greatest(v_all / 10, 5)
                 else greatest(v_all / 4, 20) end as most
        from pg_roles r
        where (r.rolname in ('authenticator', 'devart_grafana', 'devart_realtime', 'devart_gateway',
                             'devart_scaler')
               or r.rolname ^@ 'devart_bridge_')
          and r.rolconnlimit = -1
    loop
        begin
            execute format('alter role %I connection limit %s', v_login.name, v_login.most);
        exception when insufficient_privilege then
            -- The platform reserves this role, as Supabase does.
            raise notice 'the login % keeps its connection limit', v_login.name;
        end;
    end loop;
end
$$;
