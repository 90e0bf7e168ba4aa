-- Starts one task for each agent, and returns their lease and gateway tokens in the agents' order.
-- One task in a hundred is a customer's, and says so.
create temporary table model as
select devart.add_model(
    'bench', 'mock', input_price => 1, output_price => 4, budget_usd => 1000000000)::text;
insert into devart.tasks (title, required_capabilities, customer)
select 'bench', capabilities, case when row_number() over () % 100 = 0 then id::text end
from devart.agents;
create temporary table leases (agent int, task_id uuid, lease_token uuid);
analyze devart.tasks, devart.agents;
insert into leases
select split_part(a.name, ' ', 3)::int, c.task_id, c.lease_token
from devart.agents a, devart.claim_tasks(a.id) c;
select l.lease_token || ' ' || devart.gateway_token(l.task_id, l.lease_token)
    || case when t.customer is null then '' else ' customer' end
from leases l join devart.tasks t on t.id = l.task_id order by l.agent;
