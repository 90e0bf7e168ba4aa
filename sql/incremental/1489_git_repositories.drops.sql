-- why_bridge_is_unavailable replaces it.

drop function if exists devart_private.why_github_is_unavailable();

-- It also takes the host now.
drop function if exists devart_private.report_github_bridge(text, boolean, boolean, timestamptz);
