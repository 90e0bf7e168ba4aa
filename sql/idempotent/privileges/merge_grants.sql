-- Privileges for following, merging and closing pull requests. It runs after grants.sql, which
-- revokes everything.

grant execute on function devart.act_on_assignment, devart.order_merges, devart.close_campaign
    to authenticated;
grant execute on function
    devart_private.report_pull_facts, devart_private.report_pull_checks,
    devart_private.pull_action_for_bridge, devart_private.begin_pull_action,
    devart_private.finish_pull_action
    to devart_bridge_github;
