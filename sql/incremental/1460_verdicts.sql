-- A proposal's verdict is decided once, so that a later release's rules cannot rewrite its history.

set local role devart_owner;

alter table devart_private.proposals
    -- The core's Judgment. It is null until the bridge has derived the diff.
    -- stored_verdicts.sql fills it in for the proposals of earlier releases.
    add column judgment jsonb;
