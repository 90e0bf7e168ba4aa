-- Tasks that have ended, made by the real functions: as many of each kind as test.kinds has costs
-- of it. Their titles are kind and place.
do $$
declare
    v_agent constant uuid := current_setting('test.agent');
    v_service constant uuid := current_setting('test.service');
    v_one record;
    v_id uuid;
    v_task record;
begin
    for v_one in
        select k.key as kind, c.value::numeric as cost, c.ordinality - 1 as place
        from jsonb_each(current_setting('test.kinds')::jsonb) k,
            jsonb_array_elements_text(k.value) with ordinality c
    loop
        select t.id into v_id
        from devart.create_task(
            v_one.kind || ' ' || v_one.place, required_capabilities => array[v_one.kind]) t;
        select s.* into v_task from devart.start_task(v_id, v_agent) s;
        perform devart.charge_service(v_service, v_one.cost, v_task.task_id);
        perform devart.complete_task(v_task.task_id, v_task.lease_token);
    end loop;
end
$$;
