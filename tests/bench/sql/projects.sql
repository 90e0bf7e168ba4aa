-- $PROJECTS projects with 10 lanes each, and 200 agents and $TASKS waiting tasks spread over them.
-- With one project this also runs on versions that have none.
do $$
begin
    for v_project in 1..$PROJECTS loop
        if v_project > 1 then
            perform devart.create_project('team-' || v_project);
            perform set_config('devart.project', 'team-' || v_project, true);
        end if;
        insert into devart.agents (id, name, capabilities)
        select md5(n::text)::uuid, 'worker ' || n, '{triage}'
        from generate_series(v_project, 200, $PROJECTS) n;
        perform devart_private.lane_of(array['other-' || n]) from generate_series(1, 8) n;
        insert into devart.tasks (title) select 'bench' from generate_series(1, $TASKS / $PROJECTS);
    end loop;
end
$$;
