-- {count} members, each with a personal key and a budget. bare.gateway_key keeps one secret.
do $$
declare
    v_user_id uuid;
    v_key text;
begin
    perform devart.set_member_budget(1000000);
    for n in 1..{count} loop
        insert into auth.users (id, email) values (gen_random_uuid(), n || '@example.org')
        returning id into v_user_id;
        insert into devart.user_roles (user_id, role) values (v_user_id, 'viewer');
        v_key := devart.create_gateway_key(n::text, true, store_prompts => false) ->> 'api_key';
        update devart.gateway_keys k set user_id = v_user_id
        from devart_private.gateway_key_secrets s
        where s.prefix = left(v_key, 16) and k.id = s.key_id;
        perform devart_private.member_budget(devart.default_project(), v_user_id);
    end loop;
    create table bare.gateway_key as select v_key as secret;
end
$$;
