//! The quick lane: the main rules, and each service end to end.
//!
//! A file of tests is listed here or in its folder's `mod.rs`. Fixtures are listed in both, and
//! this program uses only a part of them.

use devart_tests::support;

mod api {
    mod behaviour;
    mod budgets;
    mod completions;
    mod input;
    mod kept_answers;
    mod sessions;
}

mod applications {
    mod confirmations;
    mod conversations;
    mod descendants;
    mod streams;
    mod transcripts;

    #[allow(dead_code)]
    mod reader;
    #[allow(dead_code)]
    mod world;
}

mod approvals {
    mod exact_actions;
    mod tasks;
}

mod cli {
    mod commands;
}

mod gateway {
    mod customers;
    mod outcomes;
    mod replay;
    mod requests;

    #[allow(dead_code)]
    mod fixtures;
    use fixtures::*;
}

mod github {
    mod docs;
}

mod knowledge {
    mod embedding;
    mod newcomer;

    #[allow(dead_code)]
    mod fixtures;
    use fixtures::*;
}

mod mcp {
    mod agents;
}

mod money {
    mod budget_scopes;
    mod charges;
    mod holds;
}

mod projects {
    mod gateway;
    mod http;
    mod keys_to_rotate;
    mod members;
    mod pending_roles;
}

mod rabbitmq {
    mod messages;

    #[allow(dead_code)]
    mod fixtures;
    use fixtures::*;
}

mod realtime {
    mod changes;

    #[allow(dead_code)]
    mod fixtures;
    use fixtures::*;
}

mod runner {
    mod workflow_run;
}

mod sandboxes {
    mod docs;
}

mod sdk {
    mod example_agent;
}

mod steps {
    mod once;
    mod over_http;
    mod saved;

    #[allow(dead_code)]
    mod fixtures;
    use fixtures::*;
}

mod surface;

mod tasks {
    mod claim_order;
    mod creation;
    mod dependencies;
    mod failure;
    mod lease;
}

mod telegram {
    mod delivery;

    #[allow(dead_code)]
    mod fixtures;
    use fixtures::*;
}

mod webhooks {
    mod events;

    #[allow(dead_code)]
    mod fixtures;
    #[allow(dead_code)]
    mod receiver;
    use fixtures::*;
}

mod workflows {
    mod documents;
}
