-- Descriptions: Knowledge and marketplace.

comment on function devart.add_knowledge is
    'Adds a document of text or Markdown, or replaces the one with the same source. It is '
    'searchable by keyword at once, and by meaning once it is embedded.';
comment on function devart.delete_knowledge is
    'Deletes a document with its passages and vectors. Returns false if there is none.';
comment on function devart.search_knowledge is
    'Returns the passages that best match a query by keyword and by meaning. filter is JSON that '
    'their metadata must contain. Uses only keywords until prepare_search returns true.';
comment on function devart.prepare_search is
    'Requests the embedding of a query. Returns true when it is ready, or when none can be made '
    'at present.';
comment on function devart.match_knowledge is
    'Returns the passages nearest to a vector that the caller supplies.';
comment on function devart.search_terms is
    'Returns the terms that a keyword search for this query looks up, 32 at most.';
comment on function devart.knowledge_with_words is
    'Returns the passages that best match a query by keyword alone.';
comment on function devart.publish_item is
    'Publishes a version of a workflow or an agent in the marketplace.';
comment on function devart.install_item is
    'Installs a marketplace item, by default its newest release. For an agent, returns its API '
    'key, which is shown only once.';
comment on function devart.set_item_status is
    'Sets a marketplace version to active, deprecated or yanked. Existing installs keep working.';
comment on function devart.search_marketplace is
    'Searches the names, descriptions and tags of marketplace items. by_use orders them by use in '
    'the last 30 days.';
comment on function devart.item_figures is
    'Reports the uses, failure rate, median cost and p95 cost of a marketplace item over the last '
    '30 days.';
comment on function devart.agent_card is
    'Returns the A2A 1.0 agent card of a marketplace agent that is served at url.';
