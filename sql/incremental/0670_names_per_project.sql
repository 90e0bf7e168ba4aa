-- Names and lists of approvals, workflows, runs, schedules, documents and sandboxes, per project.

set local role devart_owner;

create index approvals_project_idx on devart.approvals (project_id, status, uuid_send(id));

alter table devart.workflows drop constraint workflows_name_version_key,
    add constraint workflows_name_version_key unique (project_id, name, version);
alter table devart.schedules drop constraint schedules_name_key,
    add constraint schedules_name_key unique (project_id, name);

drop index devart.workflow_runs_idempotency_key_key, devart.workflow_runs_list_idx;
create unique index workflow_runs_idempotency_key_key on devart.workflow_runs (
    coalesce(started_by, '00000000-0000-0000-0000-000000000000'), idempotency_key, project_id
) where idempotency_key is not null;
create index workflow_runs_list_idx on devart.workflow_runs (status, project_id, uuid_send(id));
create index workflow_runs_project_idx on devart.workflow_runs (project_id, id);

drop index devart.knowledge_base_source_key, devart.knowledge_base_documents_idx;
create unique index knowledge_base_source_key on devart.knowledge_base (source, project_id)
    where chunk_of is null and source is not null;
create index knowledge_base_documents_idx on devart.knowledge_base (project_id, id)
    where chunk_of is null;
create index knowledge_base_project_idx on devart.knowledge_base (project_id, embedding_model);

drop index devart.agent_sandboxes_status_idx;
create index agent_sandboxes_status_idx on devart.agent_sandboxes (project_id, status, id);
create index agent_sandboxes_project_idx on devart.agent_sandboxes (project_id, id);
