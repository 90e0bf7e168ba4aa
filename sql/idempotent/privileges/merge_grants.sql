-- Privileges for following, merging and closing pull requests. It runs after grants.sql, which
-- revokes everything.

grant execute on function devart.act_on_assignment, devart.order_merges, devart.close_campaign
    to authenticated;
grant execute on function
    devart_private.report_pull_facts, devart_private.report_pull_checks,
    devart_private.pull_action_for_bridge, devart_private.begin_pull_action,
    devart_private.finish_pull_action
    to devart_bridge_github;

-- The git bridge answers through the same functions, and follows branches instead of pull requests.
grant execute on function
    devart.list_repositories, devart.add_repository, devart.remove_repository, devart.repository_at,
    devart.settle_assignment
    to authenticated;
grant execute on function
    devart_private.set_turn_commit, devart_private.git_source, devart_private.proposal_for_bridge,
    devart_private.store_proposal_diff, devart_private.keep_proposal_commit,
    devart_private.finish_proposal, devart_private.abandon_proposal,
    devart_private.confirm_repository, devart_private.pull_action_for_bridge,
    devart_private.finish_pull_action, devart_private.report_git_repository,
    devart_private.note_obstacle, devart_private.branches_to_check, devart_private.report_branch
    to devart_bridge_git;
