    -- The columns that a worker receives after changing task t. outcome.rs reads them in this
    -- order.
    t.status::text, t.run_at, t.lease_expires_at
