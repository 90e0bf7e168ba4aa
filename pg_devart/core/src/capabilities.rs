//! Matches an agent's capabilities against a task's required capabilities.

/// Whether `capabilities` includes all of `required`.
pub fn serves(capabilities: &[String], required: &[String]) -> bool {
    required.iter().all(|one| capabilities.contains(one))
}

#[cfg(test)]
mod tests {
    fn serves(capabilities: &[&str], required: &[&str]) -> bool {
        let owned = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
        let (capabilities, required): (Vec<_>, Vec<_>) = (owned(capabilities), owned(required));
        super::serves(&capabilities, &required)
    }

    #[test]
    fn agent_needs_every_required_capability_and_may_have_more() {
        assert!(serves(&["rust", "python", "review"], &["python", "rust"]));
        assert!(!serves(&["rust"], &["python", "rust"]));
    }

    #[test]
    fn task_without_required_capabilities_matches_any_agent() {
        assert!(serves(&[], &[]));
    }

    #[test]
    fn capabilities_are_compared_exactly() {
        assert!(!serves(&["Rust"], &["rust"]));
    }
}
