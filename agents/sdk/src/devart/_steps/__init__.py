"""Steps, waits and approvals: the state that outlives an attempt."""
