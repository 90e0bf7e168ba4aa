//! Every route and MCP tool, as each caller of project A, with the ids and names of B, which is
//! `default`. `tests/realtime/projects.rs` does the same for Realtime.

mod probe;

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, Result};
use serde_json::json;
use sqlx::AssertSqlSafe;
use uuid::Uuid;

use self::probe::{Outcome, Probe};
use crate::api::permissions::{fill, things};
use crate::support::Database;
use crate::support::api::Api;
use crate::support::http::Http;
use crate::support::mcp;
use crate::support::projects::Project;
use crate::support::queue::claim;

type Things = Vec<(&'static str, String)>;

struct World {
    callers: Vec<(&'static str, Http, Vec<Probe>)>,
    /// A's agent, its task and its lease.
    own: Things,
    _api: Api,
    db: Database,
}

impl World {
    async fn start() -> Result<Self> {
        let db = Database::create().await?;
        db.set("lease_seconds", json!(3600)).await?;
        let settings = [("API_MAINTAIN_INTERVAL_MS", "0")];
        let api = Api::start_with(&db.authenticator_url(), &settings).await?;
        let a = Project::create(&db, "team").await?;
        let agent = a.agent(&db, "own", &[]).await?;
        let admin = api.client(a.member(&db, "admin").await?);
        admin
            .post("/api/tasks", json!({"title": "of A"}))
            .await?
            .expect(201);
        let held = claim(&db.owner, agent.id).await?.context("a task")?;
        // The bridges are shared, and filling B enables them.
        sqlx::query(
            "select devart_private.enable_topic(t)
             from unnest('{github.checkout,git.check,git.checkout}'::text[]) t",
        )
        .execute(&db.owner)
        .await?;
        sqlx::query(
            "insert into devart_private.github_bridge (credential, repositories_listed_at)
             values ('token', now())",
        )
        .execute(&db.owner)
        .await?;
        // Filling B makes every running task an issue's turn, so A's must be one beforehand.
        sqlx::raw_sql(include_str!("../../support/issue_turns.sql"))
            .execute(&db.owner)
            .await?;
        sqlx::query(crate::support::github::GOAL_TURNS)
            .execute(&db.owner)
            .await?;
        let token = mcp::task_token(&api, &agent, &held).await?;
        let mut callers = Vec::new();
        for (name, client) in [
            ("task token", api.anonymous.with_token(&token)),
            ("agent", api.agent(&agent)),
            ("viewer", api.client(a.member(&db, "viewer").await?)),
            ("supervisor", api.client(a.member(&db, "supervisor").await?)),
            ("admin", admin),
        ] {
            let mut probes = probe::tools(&client).await?;
            probes.extend(probe::routes());
            callers.push((name, client, probes));
        }
        let own = vec![
            ("{own}", held.task_id.to_string()),
            ("{token}", held.lease_token.to_string()),
            ("{me}", agent.id.to_string()),
        ];
        Ok(Self {
            callers,
            own,
            _api: api,
            db,
        })
    }

    fn probes(&self) -> impl Iterator<Item = (&'static str, &Http, &Probe)> {
        self.callers.iter().flat_map(|(name, client, probes)| {
            probes.iter().map(move |probe| (*name, client, probe))
        })
    }

    async fn fill_b(&self) -> Result<Things> {
        let wanted: String = probe::routes().iter().map(Probe::text).collect();
        things::make(&self.db, self.db.agent(&[]).await?.id, &wanted).await
    }

    async fn rows_of_b(&self) -> Result<Vec<(String, String)>> {
        let rows = sqlx::query_as(AssertSqlSafe(file("rows.sql")?));
        Ok(rows.fetch_all(&self.db.owner).await?)
    }
}

fn file(name: &str) -> Result<String> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("projects/http_sweep");
    Ok(std::fs::read_to_string(folder.join(name))?)
}

/// One finding for each route or tool.
#[derive(Default)]
struct Findings(BTreeMap<String, String>);

impl Findings {
    fn compare(&mut self, caller: &str, probe: &Probe, seen: &Outcome, expected: &Outcome) {
        if seen != expected {
            let finding = format!(
                "as {caller}\n  {} {:.1500}\n  not {} {:.1500}",
                seen.status, seen.content, expected.status, expected.content
            );
            self.0.insert(probe.name(), finding);
        }
    }

    fn assert_none(mut self) -> Result<()> {
        for shared in file("shared.txt")?.lines() {
            self.0.remove(shared);
        }
        let findings = self.0.iter().map(|(name, it)| format!("{name} {it}"));
        assert!(self.0.is_empty(), "{}", Vec::from_iter(findings).join("\n"));
        Ok(())
    }
}

#[tokio::test]
async fn lists_and_counts_are_the_same_with_and_without_another_project() -> Result<()> {
    let world = World::start().await?;
    let mut before = Vec::new();
    for (caller, client, probe) in world.probes() {
        if probe.only_reads && !probe.has_placeholder() {
            before.push((caller, client, probe, probe.send(client, &[]).await?));
        }
    }
    let successes = before.iter().filter(|it| it.3.status == 200).count();
    assert!(successes > 150, "only {successes} requests succeeded");
    world.fill_b().await?;
    // A model is shared by default, and would hide a leak in the lists of services.
    let unshare = "select devart.share_service(id, false) from devart.service_registry";
    sqlx::query(unshare).execute(&world.db.owner).await?;
    let mut findings = Findings::default();
    for (caller, client, probe, alone) in before {
        findings.compare(caller, probe, &probe.send(client, &[]).await?, &alone);
    }
    findings.assert_none()
}

#[tokio::test]
async fn another_projects_ids_and_names_work_like_unknown_ones() -> Result<()> {
    let world = World::start().await?;
    let of_b = world.fill_b().await?;
    // Names contain an id too.
    let ids = of_b.iter().filter(|(_, it)| Uuid::parse_str(it).is_ok());
    let decoys: Vec<(String, String)> = ids
        .map(|(_, id)| (id.clone(), Uuid::now_v7().to_string()))
        .collect();
    let disguise = |text: &str| {
        decoys.iter().fold(text.to_owned(), |text, (id, decoy)| {
            text.replace(id.as_str(), decoy)
        })
    };
    // The first value of a placeholder counts: with its own lease, A gets past the first check.
    let mixed: Things = [world.own.clone(), of_b.clone()].concat();
    let (mut rows, mut findings) = (world.rows_of_b().await?, Findings::default());
    for (caller, client, probe) in world.probes() {
        let (plain, own) = (fill(&probe.text(), &of_b), fill(&probe.text(), &mixed));
        let is_mixed = own != plain && own != disguise(&own);
        for things in [&of_b].into_iter().chain(is_mixed.then_some(&mixed)) {
            let mut seen = probe.send(client, things).await?;
            if plain != disguise(&plain) {
                let unknown: Things = things.iter().map(|it| (it.0, disguise(&it.1))).collect();
                seen.content = disguise(&seen.content);
                findings.compare(caller, probe, &seen, &probe.send(client, &unknown).await?);
            }
            if seen.status < 300 && !probe.only_reads {
                let now = world.rows_of_b().await?;
                for (table, _) in now.iter().filter(|it| !rows.contains(it)) {
                    let name = format!("{} changes {table}", probe.name());
                    findings.0.insert(name, format!("as {caller}"));
                }
                rows = now;
            }
        }
    }
    findings.assert_none()?;
    assert_eq!(world.rows_of_b().await?, rows);
    Ok(())
}

#[tokio::test]
async fn naming_another_project_is_refused_everywhere() -> Result<()> {
    let world = World::start().await?;
    let of_b = world.fill_b().await?;
    for (caller, client, probe) in world.probes().filter(|it| !it.2.is_public) {
        let seen = probe.send(&client.in_project("default"), &of_b).await?;
        assert_eq!(seen.status, 403, "{caller} {}: {seen:?}", probe.name());
    }
    Ok(())
}
