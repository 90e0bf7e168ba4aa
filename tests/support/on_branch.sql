-- Makes the folder local/unused, and an assignment in another folder that waits on its branch.
select devart_private.enable_topic('git.check'), devart_private.enable_topic('git.checkout');
insert into devart_private.git_repositories (name, location, location_key, base, push_options)
select 'local/' || n, '/src/' || n, '/src/' || n, 'main', '{}' from unnest('{shop,unused}'::text[]) n
on conflict do nothing;
select devart.set_github_rule('local/shop', 'work', null, '{assigned}', assignable => true);
select devart.assign('p', 'local/shop');
update devart_private.coding_conversations set pull_state = 'open'
where host = 'git' and pull_state is null;
