-- The core's view of an assignment replaces these.

drop function if exists devart_private.state_of_issue(text, devart.task_status, text, devart.tasks);
drop function if exists devart_private.why_not_continued(devart.tasks);
drop function if exists devart_private.wait_json(text, text, text, timestamptz);
drop function if exists devart_private.wait_of_assignment(
    devart.tasks, devart_private.coding_conversations, uuid, text);
drop function if exists devart_private.why_no_further_turn(devart_private.coding_conversations);
drop function if exists devart_private.why_left_alone(devart_private.coding_conversations);
drop function if exists devart_private.why_action_is_refused(
    devart_private.coding_conversations, text, text);
drop function if exists devart_private.has_earlier_instructions(uuid);
drop function if exists devart_private.pull_status(devart_private.coding_conversations);
drop function if exists devart_private.step_of_assignment(devart.tasks);
drop function if exists devart_private.row_of_campaign(devart.tasks);

-- These have other parameters now.
drop function if exists devart_private.start_update(uuid);
drop function if exists devart_private.proposal_in_campaign(uuid);
drop function if exists devart_private.store_proposal_diff(uuid, jsonb, text[]);
drop function if exists devart_private.close_conversation(devart_private.coding_conversations);
drop function if exists devart_private.try_pull_action(
    devart_private.coding_conversations, text, text, boolean);
drop function if exists devart_private.change_to_merge(devart_private.coding_conversations);
drop function if exists devart_private.merge_step(
    devart_private.coding_conversations, text, uuid, boolean);
drop function if exists devart_private.queue_pull_action(
    devart_private.coding_conversations, text, text, devart_private.merge_orders);
