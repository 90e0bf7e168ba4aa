//! What the bridge may do is what it does: `services/deploy/kubernetes/rights.yaml`.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use devart_test_kubernetes::node::{DIGEST, UNCREATED_IMAGE};
use k8s_openapi::api::core::v1::Service;
use k8s_openapi::api::rbac::v1::{
    ClusterRole, ClusterRoleBinding, PolicyRule, Role, RoleBinding, RoleRef, Subject,
};
use kube::{Api, Client};
use serde_json::{Value, json};

use super::{ACCOUNT, HOME, World};
use crate::support::run_sql;

/// What this server does not ask for, and later ones do.
const OF_LATER_SERVERS: &str = "sandboxes: create pods/exec";

/// Where something may be done: in the namespace of the sandboxes, in that of the bridge, or in all of
/// the cluster.
const PLACES: [&str; 3] = ["sandboxes", HOME, "everywhere"];

/// A place, a verb, a resource with its group, and the only object that is meant, if it is only one:
/// `sandboxes: patch configmaps devart`.
type Rights = BTreeSet<String>;

fn right(place: &str, verb: &str, resource: &str, group: &str) -> String {
    let point = if group.is_empty() { "" } else { "." };
    format!("{place}: {verb} {resource}{point}{group}")
}

/// What the account was given.
async fn granted(client: &Client, namespace: &str) -> Result<Rights> {
    let mut rights = Rights::new();
    for (place, namespace) in PLACES.into_iter().zip([namespace, HOME]) {
        let bindings: Api<RoleBinding> = Api::namespaced(client.clone(), namespace);
        for binding in bindings.list(&Default::default()).await?.items {
            if is_for_the_account(binding.subjects) {
                let rules = rules(client, namespace, &binding.role_ref).await?;
                rights.extend(in_words(place, rules));
            }
        }
    }
    let bindings: Api<ClusterRoleBinding> = Api::all(client.clone());
    for binding in bindings.list(&Default::default()).await?.items {
        if is_for_the_account(binding.subjects) {
            let rules = rules(client, "", &binding.role_ref).await?;
            rights.extend(in_words(PLACES[2], rules));
        }
    }
    Ok(rights)
}

fn is_for_the_account(subjects: Option<Vec<Subject>>) -> bool {
    let mut subjects = subjects.into_iter().flatten();
    subjects.any(|it| it.name == ACCOUNT && it.namespace.as_deref() == Some(HOME))
}

async fn rules(client: &Client, namespace: &str, role: &RoleRef) -> Result<Vec<PolicyRule>> {
    let rules = match &*role.kind {
        "ClusterRole" => {
            let roles: Api<ClusterRole> = Api::all(client.clone());
            roles.get(&role.name).await?.rules
        }
        _ => {
            let roles: Api<Role> = Api::namespaced(client.clone(), namespace);
            roles.get(&role.name).await?.rules
        }
    };
    Ok(rules.unwrap_or_default())
}

fn in_words(place: &str, rules: Vec<PolicyRule>) -> Rights {
    let mut rights = Rights::new();
    for rule in rules {
        let (groups, resources) = (rule.api_groups, rule.resources);
        let names = rule.resource_names.unwrap_or_default();
        for group in groups.iter().flatten() {
            for resource in resources.iter().flatten() {
                for verb in &rule.verbs {
                    let right = right(place, verb, resource, group);
                    rights.extend(names.iter().map(|name| format!("{right} {name}")));
                    rights.extend(names.is_empty().then_some(right));
                }
            }
        }
    }
    rights
}

/// What the account asked for in this test, by the server's own notes. `wished`: names that somebody
/// else has chosen, so that no role can have them.
fn used(audit: &[Value], namespace: &str, wished: &[&str]) -> Rights {
    let account = format!("system:serviceaccount:{HOME}:{ACCOUNT}");
    let mut names: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
    let events = audit.iter();
    for event in events.filter(|it| it["user"]["username"] == account.as_str()) {
        let object = &event["objectRef"];
        let text = |name: &str| object[name].as_str().unwrap_or_default();
        let place = match text("namespace") {
            place if place == namespace => PLACES[0],
            // Other tests ask for other services.
            HOME if wished.contains(&text("name")) => PLACES[1],
            "" | "default" => PLACES[2],
            _ => continue,
        };
        let resource = match text("subresource") {
            "" => text("resource").to_owned(),
            part => format!("{}/{part}", text("resource")),
        };
        let verb = event["verb"].as_str().unwrap_or_default();
        let right = |verb| right(place, verb, &resource, text("apiGroup"));
        let code = &event["responseStatus"]["code"];
        assert_ne!(code, 403, "{} is refused: {event}", right(verb));
        if verb == "patch" && code == 201 {
            // It was not there.
            names.entry(right("create")).or_default().insert("");
        }
        // Who may create something cannot be told how to call it.
        let name = if verb == "create" { "" } else { text("name") };
        names.entry(right(verb)).or_default().insert(name);
    }
    let only_one = |names: &BTreeSet<&str>| {
        let name = names.first().copied().filter(|_| names.len() == 1)?;
        (!name.is_empty() && !wished.contains(&name)).then_some(name.to_owned())
    };
    let rights = names.into_iter();
    rights
        .map(|(right, names)| match only_one(&names) {
            Some(name) => format!("{right} {name}"),
            None => right,
        })
        .collect()
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn bridge_has_exactly_the_permissions_it_needs() -> Result<()> {
    let world = World::with_agent_sandbox().await?;
    let name = format!("reached-from-{}", world.namespace);
    let service = json!({"metadata": {"name": name}, "spec": {"ports": [{"port": 80}]}});
    let services: Api<Service> = Api::namespaced(world.client.clone(), HOME);
    let service = serde_json::from_value(service)?;
    services.create(&Default::default(), &service).await?;

    // All that a sandbox can have and meet.
    let settings = [
        ("KUBERNETES_STORAGE_CLASS", "tests"),
        ("KUBERNETES_PROBE_IMAGE", "tests/any"),
    ];
    let bridge = world.bridge_with(&settings).await?;
    world.until_policies_are_tried().await;
    let image = format!("{UNCREATED_IMAGE}@{DIGEST}");
    let uncreated = world.request(json!({"image": image})).await?;
    world.says(uncreated, "no such runtime").await;
    world.terminate(uncreated).await?;
    let egress = json!([format!("{name}.{HOME}.svc:80")]);
    let id = world.running(json!({"egress": egress})).await?;
    bridge.sh(id, "true").await?;
    bridge
        .api
        .get(&format!("/sandboxes/{id}/logs?follow=false"))
        .await?;
    let mut operator = world.db.session().await?;
    let extend = format!("select devart.extend_sandbox('{id}', 60)");
    run_sql(&mut operator, extend).await?;
    world.until_it_is_as_wished(id).await;
    world.stop().await?;
    world.becomes(id, "SUSPENDED").await;
    world.until_it_is_as_wished(id).await;
    world.terminate(id).await?;
    world.becomes(id, "TERMINATED").await;
    world.until_nothing_is_left().await;
    world.bury(bridge).await?;
    let with_default_class = [("KUBERNETES_STORAGE_CLASS", "")];
    drop(world.bridge_with(&with_default_class).await?);

    let mut granted = granted(&world.client, &world.namespace).await?;
    granted.remove(OF_LATER_SERVERS);
    let audit = world.cluster.servers.audit()?;
    let id = id.to_string();
    let wished = [&*name, &*id];
    assert_eq!(used(&audit, &world.namespace, &wished), granted);
    Ok(())
}
