-- The search column is set by a trigger (505_search_terms.sql), so that its definition can change
-- without a rewrite of the table and its vector index.

set local role devart_owner;

alter table devart.knowledge_base alter column search drop expression;
