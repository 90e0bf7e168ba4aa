//! The life of a sandbox, from the wish to the last thing that is removed.

use anyhow::{Context, Result};
use devart_test_kubernetes::agent_sandbox::UNMADE_IMAGE;
use devart_test_kubernetes::node::{DIGEST, UNCREATED_IMAGE};
use serde_json::{Value, json};
use uuid::Uuid;

use super::crashes::VOLUMES;
use super::{World, image};
use crate::support::queue::expire_lease;
use crate::support::sandboxes::age_unknown;
use crate::support::wait::eventually;

impl World<'_> {
    async fn isolate_by(&self, id: Uuid, class: Option<&str>) -> Result<()> {
        let isolate = "update devart.agent_sandboxes set runtime_class = $2 where id = $1";
        let isolate = sqlx::query(isolate).bind(id).bind(class);
        isolate.execute(&self.db.owner).await?;
        Ok(())
    }
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn pod_passes_restricted_pod_security_and_matches_the_request() -> Result<()> {
    for world in World::both_ways().await? {
        let _bridge = world.bridge().await?;
        let id = world.running(json!({})).await?;
        let row = world.becomes(id, "RUNNING").await;
        assert_eq!(row["namespace"], json!(world.namespace));
        assert_eq!(
            (&row["pod_name"], &row["node"]),
            (&json!(id), &json!("node"))
        );
        assert!(
            row["enforced"]
                .as_str()
                .is_some_and(|it| it.contains("an unprivileged pod"))
        );

        let pod = json!(world.pods().get(&id.to_string()).await?);
        let spec = &pod["spec"];
        assert_eq!(spec["hostUsers"], false);
        assert_eq!(spec["automountServiceAccountToken"], false);
        assert_eq!(spec["restartPolicy"], "Never");
        assert_eq!(spec["securityContext"]["runAsNonRoot"], true);
        assert_eq!(
            spec["securityContext"]["seccompProfile"]["type"],
            "RuntimeDefault"
        );
        let container = &spec["containers"][0];
        assert_eq!(container["image"], image());
        assert_eq!(
            container["resources"]["limits"],
            container["resources"]["requests"]
        );
        assert_eq!(container["resources"]["limits"]["cpu"], "100m");
        assert_eq!(container["resources"]["limits"]["memory"], "64Mi");
        let security = &container["securityContext"];
        assert_eq!(security["readOnlyRootFilesystem"], true);
        assert_eq!(security["allowPrivilegeEscalation"], false);
        assert_eq!(security["capabilities"]["drop"], json!(["ALL"]));

        world.terminate(id).await?;
        world.becomes(id, "TERMINATED").await;
        world.until_nothing_is_left().await;
    }
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn lost_lease_deletes_the_pod_and_voids_its_token() -> Result<()> {
    let world = World::create().await?;
    let bridge = world.bridge().await?;
    let (held, id) = world.running_for_a_task().await?;
    let token = bridge.token(id, "").await;
    expire_lease(&world.db.owner, held.task_id).await?;
    // Maintenance passes over a task that somebody has locked.
    eventually("the task is taken back", async || {
        (world.db.maintain().await.ok()?["rescued"] == 1).then_some(())
    })
    .await;
    let exchanged = "select to_jsonb(it) from devart_private.exchange_sandbox_token($1) it";
    let exchanged: Option<Value> = sqlx::query_scalar(exchanged)
        .bind(token)
        .fetch_optional(&world.db.owner)
        .await?;
    assert_eq!(exchanged, None);
    world.becomes(id, "TERMINATED").await;
    world.until_nothing_is_left().await;
    Ok(())
}

#[tokio::test]
async fn externally_deleted_pod_is_lost_and_not_recreated() -> Result<()> {
    for world in World::both_ways().await? {
        let _bridge = world.bridge().await?;
        let id = world
            .running(json!({"egress": ["203.0.113.7:443"]}))
            .await?;
        world
            .pods()
            .delete(&id.to_string(), &Default::default())
            .await?;
        eventually("it is missed", async || {
            // As if half a minute had passed since.
            let missed = "update devart.agent_sandboxes
                          set missing_since = now() - interval '1 min'
                          where missing_since is not null";
            let missed = sqlx::query(missed).execute(&world.db.owner).await.ok()?;
            (missed.rows_affected() > 0).then_some(())
        })
        .await;
        // agent-sandbox makes another one, which never begins.
        let another = world.pods().get_opt(&id.to_string()).await?;
        let phase = another.and_then(|it| it.status?.phase);
        assert_ne!(phase.as_deref(), Some("Running"));
        world.becomes(id, "LOST").await;
        world.until_nothing_is_left().await;
    }
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn blocked_resume_keeps_the_sandboxs_files() -> Result<()> {
    for world in World::both_ways().await? {
        let bridge = world.bridge_with(&VOLUMES).await?;
        let id = world.running(json!({})).await?;
        bridge.sh(id, "echo kept >/work/file").await?;
        world.stop().await?;
        world.until_only_files_are_left(id).await;
        // As if the cluster had lost the class that isolated it, for a while.
        world.isolate_by(id, Some("nobody-has-it")).await?;
        world.resume(id).await?;
        world.says(id, "nobody-has-it").await;
        world.isolate_by(id, None).await?;
        world.becomes(id, "RUNNING").await;
        assert_eq!(bridge.sh(id, "cat /work/file").await?, "kept");
    }
    Ok(())
}

#[tokio::test]
async fn pod_termination_reason_is_reported() -> Result<()> {
    let world = World::create().await?;
    let _bridge = world.bridge().await?;
    let id = world.running(json!({})).await?;
    let node = &world.cluster.node;
    node.fail(&world.namespace, &id.to_string(), "OOMKilled")
        .await?;
    let row = world.becomes(id, "FAILED").await;
    assert_eq!(row["phase_reason"], "it exceeded its memory limit");
    assert_eq!(row["exit_code"], 137);
    world.until_nothing_is_left().await;
    Ok(())
}

#[tokio::test]
async fn pod_creation_failure_on_a_node_is_reported() -> Result<()> {
    let world = World::create().await?;
    let _bridge = world.bridge().await?;
    // For a tag, it is the pod that resolves the digest.
    for suffix in [format!("@{DIGEST}"), ":1".to_owned()] {
        let image = format!("{UNCREATED_IMAGE}{suffix}");
        let id = world.request(json!({"image": image})).await?;
        let reason = "its node cannot create it (FailedCreatePodSandBox): no such runtime";
        world.says(id, reason).await;
    }
    Ok(())
}

#[tokio::test]
async fn orphans_are_removed_and_foreign_objects_stay() -> Result<()> {
    for world in World::both_ways().await? {
        let _bridge = world.bridge().await?;
        let id = world
            .running(json!({"egress": ["203.0.113.7:443"]}))
            .await?;
        let mut foreign = world.pods().get(&id.to_string()).await?;
        foreign.metadata = serde_json::from_value(json!({"name": "somebody-elses"}))?;
        foreign.spec.as_mut().context("a specification")?.node_name = None;
        world.pods().create(&Default::default(), &foreign).await?;
        // As a restored backup does not know it.
        sqlx::query("delete from devart.agent_sandboxes where id = $1")
            .bind(id)
            .execute(&world.db.owner)
            .await?;
        eventually("it is known to have no row", async || {
            age_unknown(&world.db.owner).await.ok()?.then_some(())
        })
        .await;
        world.until_nothing_is_left().await;
        assert!(world.pods().get_opt("somebody-elses").await?.is_some());
    }
    Ok(())
}

#[tokio::test]
async fn agent_sandbox_failure_is_reported_and_leaks_nothing() -> Result<()> {
    let world = World::with_agent_sandbox().await?;
    let _bridge = world.bridge().await?;
    let id = world.request(json!({"image": UNMADE_IMAGE})).await?;
    world
        .says(id, "agent-sandbox has not created its pod yet: Error seen")
        .await;
    assert_eq!(world.left().await?, [id.to_string()]);
    world.terminate(id).await?;
    world.becomes(id, "TERMINATED").await;
    world.until_nothing_is_left().await;
    Ok(())
}

#[tokio::test]
async fn user_namespaces_can_be_switched_off() -> Result<()> {
    let world = World::create().await?;
    let _bridge = world
        .bridge_with(&[("KUBERNETES_USER_NAMESPACES", "off")])
        .await?;
    let id = world.running(json!({})).await?;
    let pod = json!(world.pods().get(&id.to_string()).await?);
    assert_ne!(pod["spec"]["hostUsers"], false);
    Ok(())
}
