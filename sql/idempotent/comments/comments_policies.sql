-- Descriptions: Policies.

comment on table devart.policies is 'Conditions and totals for the tool calls of a project.';
comment on column devart.policies.definition is
    'The fields tools, require, with, total, else, message and quorum, as they were given.';
comment on column devart.policies.patterns is 'The tools of the definition, in an internal format.';
comment on column devart.policies.reads is 'The facts that the expressions read.';
comment on column devart.tool_calls.policies is
    'The policies that asked about the call or denied it, each with its name, action and reason.';
comment on column devart.tool_calls.denied is 'A policy denied the call.';
comment on column devart.tool_calls.had_untrusted_input is
    'Whether the task had untrusted input when the call was made. Null unless a policy read this.';

comment on function devart.set_policy is
    'Adds a policy, or replaces the whole policy with this name. For admins.';
comment on function devart.delete_policy is 'Deletes a policy. Its counts remain. For admins.';
comment on function devart.reset_policy_counts is
    'Resets the count with this value of per or this id, or with every all counts of the policy. '
    'Returns their number. For admins.';
comment on function devart.policy_totals is
    'Lists the highest counts of each policy''s total in its current period. counts is how many '
    'the policy has. value, and amounts that depend on results, require the right to read prompts.';
comment on function devart.approval_policies is
    'Lists the policies that ask in an approval request, with their reasons. While the request is '
    'pending, a total also has the call''s amount and the current count.';
comment on function devart.policy_evidence is
    'Returns, for a pending request of policies, the customer''s last messages, the values of '
    'with, and the other totals that cover the call. The first two require the right to read '
    'prompts.';
comment on function devart.tool_activity is
    'Lists function tools and the tools of servers, with their runs, approvals, rejections and '
    'denials of the last seven days, and the policies that cover them.';
comment on function devart.policy_warnings is
    'Lists patterns and results that match no known tool, and totals over tools whose effect is '
    'not once.';
comment on function devart.policy_facts is
    'Returns the values that a policy could read for the latest call of a tool, or null. Requires '
    'the right to read prompts.';
comment on function devart.test_policies is
    'Starts a test of policies, given as an object by name, on the calls since a time, by default '
    '30 days ago. Until the report is done, pass its id to continue_policy_test. Requires the '
    'right to read prompts.';
comment on function devart.continue_policy_test is
    'Tests further calls for about a second, and returns the report so far.';
