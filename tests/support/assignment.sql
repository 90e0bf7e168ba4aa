-- Makes an assignment in the current project, and returns its id. No agent can take its turn.
select (devart.assign('p', 'assigned/' || r.name) ->> 'id')::uuid
from (
    select p.name::text, devart_private.enable_topic('github.checkout'), devart.set_github_rule(
        'assigned/' || p.name, 'work', null, '{assigned}', assignable => true)
    from devart.projects p where p.id = devart.current_project() offset 0) r
