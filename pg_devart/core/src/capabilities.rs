//! Matches an agent's capabilities against a task's required capabilities.

/// Whether `capabilities` includes all of `required`. A general task is one that requires none.
pub fn serves(capabilities: &[String], takes_general_tasks: bool, required: &[String]) -> bool {
    (takes_general_tasks || !required.is_empty())
        && required.iter().all(|one| capabilities.contains(one))
}

#[cfg(test)]
mod tests {
    fn serves(capabilities: &[&str], required: &[&str]) -> bool {
        let owned = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
        let (capabilities, required): (Vec<_>, Vec<_>) = (owned(capabilities), owned(required));
        super::serves(&capabilities, true, &required)
    }

    #[test]
    fn agent_needs_every_required_capability_and_may_have_more() {
        assert!(serves(&["rust", "python", "review"], &["python", "rust"]));
        assert!(!serves(&["rust"], &["python", "rust"]));
    }

    #[test]
    fn task_without_required_capabilities_matches_any_agent_that_takes_general_tasks() {
        assert!(serves(&[], &[]));
        let own = ["translate".to_owned()];
        assert!(!super::serves(&own, false, &[]));
        assert!(super::serves(&own, false, &own));
    }

    #[test]
    fn capabilities_are_compared_exactly() {
        assert!(!serves(&["Rust"], &["rust"]));
    }
}
