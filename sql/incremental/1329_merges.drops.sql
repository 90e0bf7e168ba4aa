-- Functions that have another signature or result since pull requests can be merged.

drop function if exists devart.set_github_rule(
    text, text, text, text[], devart.task_priority, devart.task_trust, text, numeric, boolean,
    boolean, text[], boolean, boolean, text, text);
drop function if exists devart_private.pulls_to_check(float8, int);
drop function if exists devart_private.report_pull(uuid, text, timestamptz, text);
