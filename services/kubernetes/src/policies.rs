//! Inspects the network policies that operators have created in the namespace. The bridge creates
//! the policies of individual sandboxes (`manifest`).

use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;

use crate::cluster::COMPONENT;

/// The maximum number of policy names to report.
const MOST: usize = 5;

/// Whether a policy selects all pods and denies all ingress and egress.
pub fn denies_all(policy: &NetworkPolicy) -> bool {
    let Some(spec) = &policy.spec else {
        return false;
    };
    let is_for_all = spec.pod_selector.as_ref().is_none_or(|it| {
        it.match_labels.as_ref().is_none_or(|it| it.is_empty())
            && it.match_expressions.as_ref().is_none_or(|it| it.is_empty())
    });
    let types = spec.policy_types.iter().flatten();
    let types: Vec<_> = types.map(String::as_str).collect();
    is_for_all && types.contains(&"Ingress") && types.contains(&"Egress") && !allows(policy)
}

/// The names of policies that may allow sandboxes more traffic than their egress lists. Network
/// policies are additive.
pub fn openings(policies: &[NetworkPolicy]) -> Vec<String> {
    let opening = policies.iter().filter(|it| allows(it));
    let opening = opening.filter(|it| {
        let selector = it.spec.as_ref().and_then(|it| it.pod_selector.as_ref());
        selector.is_none_or(may_choose_sandboxes)
    });
    let names = opening.filter_map(|it| it.metadata.name.clone());
    names.take(MOST).collect()
}

/// Whether a policy allows any traffic.
fn allows(policy: &NetworkPolicy) -> bool {
    policy.spec.as_ref().is_some_and(|it| {
        it.ingress.iter().flatten().next().is_some() || it.egress.iter().flatten().next().is_some()
    })
}

/// True unless the selector requires another component label.
fn may_choose_sandboxes(selector: &LabelSelector) -> bool {
    let component = selector.match_labels.as_ref();
    let component = component.and_then(|it| it.get(COMPONENT));
    component.is_none_or(|it| it == "sandbox")
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn policy(spec: Value) -> NetworkPolicy {
        let policy = json!({"metadata": {"name": "it"}, "spec": spec});
        serde_json::from_value(policy).expect("a policy")
    }

    #[test]
    fn only_a_policy_for_all_pods_that_allows_nothing_denies_all() {
        let both = ["Ingress", "Egress"];
        assert!(denies_all(&policy(
            json!({"podSelector": {}, "policyTypes": both})
        )));
        for spec in [
            json!({"podSelector": {}, "policyTypes": ["Ingress"]}),
            json!({"podSelector": {"matchLabels": {"a": "b"}}, "policyTypes": both}),
            json!({"podSelector": {}, "policyTypes": both, "egress": [{}]}),
        ] {
            assert!(!denies_all(&policy(spec.clone())), "{spec}");
        }
    }

    #[test]
    fn policies_that_widen_sandbox_access_are_named() {
        let of = |spec: Value| openings(&[policy(spec)]);
        let way = json!([{}]);
        assert_eq!(of(json!({"podSelector": {}, "egress": way})), ["it"]);
        assert_eq!(of(json!({"podSelector": {}, "ingress": way})), ["it"]);
        let others = json!({"matchLabels": {COMPONENT: "network-probe"}});
        assert!(of(json!({"podSelector": others, "egress": way})).is_empty());
        assert!(of(json!({"podSelector": {}, "policyTypes": ["Egress"]})).is_empty());
    }
}
