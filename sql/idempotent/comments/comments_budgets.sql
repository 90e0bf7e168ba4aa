-- Descriptions: Budgets and prices.

comment on function devart.reserve_charge is
    'Creates a hold for estimate_usd, or for the price of usage. With both, the dollars are held '
    'and usage is the call''s maximum. With neither, recent costs decide. A refusal is a result '
    'with admitted = false, not an error.';
comment on function devart.dispatch_task is
    'Reserves like reserve_charge. With ask, a refusal for lack of budget also ends the lease and '
    'makes the task await approval.';
comment on function devart.mark_dispatched is
    'Records that the hold''s call is being sent, so that it counts as spent if the hold expires. '
    'If it returns false, do not make the call. With first, only the first caller gets true.';
comment on function devart.extend_charge is
    'Adds more_usd, or the price of more usage, to an open hold, and makes it last at least '
    'ttl_seconds more. A refusal leaves the hold unchanged.';
comment on function devart.settle_charge is
    'Replaces a hold by the real cost, in dollars or as usage at the hold''s prices. A cost above '
    'the hold is charged in full. After expiry, it replaces the presumed amount once.';
comment on function devart.release_charge is
    'Releases a hold whose call cost nothing. Returns false if the hold was already closed.';
comment on function devart.charge_service is
    'Records money spent without a hold, even over budget. With spent = false, it checks budgets '
    'and stops first and can be refused.';
comment on function devart.correct_charge is
    'Corrects a charge to amount_usd by adding an adjustment to the ledger. For admins; audited.';
comment on function devart.find_charges is
    'Returns the ids of a service''s visible charges in a time range, newest first.';
comment on function devart.increase_budget is
    'Raises a service''s budget by amount_usd or to budget_usd. If that makes room, the '
    'suspension ends and waiting tasks continue. For supervisors.';
comment on function devart.update_service is
    'Edits a service. changes maps columns to new values. A new period or time zone starts a new '
    'budget period. For admins.';
comment on function devart.defer_service is
    'Defers a rate-limited service: until the given time its tasks are not claimed and no holds '
    'are made. Agents can only lengthen a deferral.';
comment on function devart.update_budget is
    'Edits a budget. changes maps columns to new values. For admins.';
comment on function devart.delete_budget is
    'Deletes a budget. Its past spending stays in devart.budget_windows. For admins.';
comment on function devart.find_budgets is
    'Returns the ids of visible budgets with a scope, a scope id or both, newest first.';
comment on function devart.name_of_budget is
    'Returns the name of the agent, task, workflow or user that a budget limits.';
comment on function devart.set_service_price is
    'Sets the price of a unit in US dollars, from effective_from or now. A call that uses more '
    'than above_units pays usd_per_unit_above for each unit. Open holds keep their prices. For '
    'admins.';
comment on function devart.correct_service_price is
    'Corrects a price, its start or its threshold. Null arguments stay unchanged. For admins.';
comment on function devart.end_service_price is
    'Ends a price at effective_to or now, after which its unit is refused. A price that has not '
    'started is withdrawn. For admins.';
comment on function devart.round_up_usd is
    'Rounds an amount up to a millionth of a dollar.';
comment on function devart.my_budgets is
    'Returns the budgets that apply to the calling agent, with what remains of each.';
comment on function devart.reads_shared_costs is
    'Returns whether the caller may read the combined spending of all projects.';
comment on function devart.set_member_budget is
    'Sets the default budget of each member of the current project. For admins.';
comment on function devart.share_service is
    'Shares a service with all projects or with some. For admins of the installation.';
comment on function devart.shared_services is
    'Returns shared services with the spending of the current project. Used by service_status.';

comment on function devart.set_rate_limit is
    'Replaces the rate limits of a key, agent, project, deployment or tool_server. Null is '
    'unlimited. For admins.';
comment on function devart.rate_limits is
    'Lists rate limits with their usage in the last minute. Deployments and tool servers are '
    'listed even without a limit.';
comment on function devart.update_budget_defaults is
    'Changes the project''s customer_budget_usd, customer_budget_period, task_budget_usd and '
    'task_call_limit. Null removes a limit. For admins.';
comment on column devart.budgets.with_task is
    'The budget was created with its task, and is deleted with it.';
comment on column devart.model_calls.ticket is
    'Identifies the gateway''s request for admission, in case its response is lost.';
comment on column devart.model_calls.prompt_prefix is
    'A digest of most of the prompt. With input_estimate, it prices an interrupted later turn.';
