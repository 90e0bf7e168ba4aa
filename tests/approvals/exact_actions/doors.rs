//! The ways by which somebody reaches an approval: a session in SQL, one shaped like PostgREST's, and
//! the API. Each refuses the same, and nothing is sent.

use anyhow::{Result, bail, ensure};
use futures::future::join_all;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use sqlx::{Connection, PgConnection};
use uuid::Uuid;

use super::{ACTION, Work, decide};
use crate::support::api::Api;
use crate::support::http::Answer;
use crate::support::queue::status;
use crate::support::{Caller, Database, sqlstate};

/// What carries an action out: it writes what goes outside in the transaction that uses the
/// approval.
const SEND: &str = "
    create table public.sent (action text);
    create function public.send(approval uuid, action text) returns void
        language plpgsql security definer as $$
    begin
        perform devart.consume_approval(approval, sha256(convert_to(action, 'UTF8')));
        insert into public.sent values (action);
    end $$;
    grant usage on schema public to authenticated, devart_agent";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Door {
    Sql,
    PostgRest,
    Api,
}

const DOORS: [Door; 3] = [Door::Sql, Door::PostgRest, Door::Api];

/// What somebody wants of an approval.
#[derive(Debug, Clone, Copy)]
enum Wish {
    Approve,
    /// To carry this action out.
    Send(&'static str),
}

struct House {
    work: Work,
    api: Api,
}

impl House {
    async fn create() -> Result<Self> {
        Self::of(Database::create().await?).await
    }

    async fn of(db: Database) -> Result<Self> {
        let work = Work::of(db).await?;
        sqlx::raw_sql(SEND).execute(&work.db.owner).await?;
        // Nothing happens here by time.
        let settings = [("API_MAINTAIN_INTERVAL_MS", "0")];
        let api = Api::start_with(&work.db.authenticator_url(), &settings).await?;
        Ok(Self { work, api })
    }

    /// The SQLSTATE of a refusal, or what the API says in its place; "ok".
    async fn knock(&self, door: Door, caller: Caller, id: Uuid, wish: Wish) -> Result<String> {
        let mut session = match door {
            Door::Sql => self.work.db.session_as(caller).await?,
            Door::PostgRest => PgConnection::connect(&self.work.db.authenticator_url()).await?,
            Door::Api => return self.ask_api(caller, id, wish).await,
        };
        let mut transaction = session.begin().await?;
        if door == Door::PostgRest {
            sqlx::query(
                "select set_config('search_path', '\"devart\", \"public\"', true),
                    set_config('role', $1, true), set_config('request.jwt.claims', $2, true),
                    set_config('request.method', 'POST', true)",
            )
            .bind(caller.role())
            .bind(caller.claims())
            .execute(&mut *transaction)
            .await?;
        }
        let query = match wish {
            Wish::Approve => sqlx::query("select devart.decide_approval($1, 'approve')").bind(id),
            Wish::Send(action) => sqlx::query("select public.send($1, $2)")
                .bind(id)
                .bind(action),
        };
        let outcome = query.execute(&mut *transaction).await;
        let code = sqlstate(&outcome);
        if code == "ok" {
            transaction.commit().await?;
        }
        Ok(code)
    }

    async fn ask_api(&self, caller: Caller, id: Uuid, wish: Wish) -> Result<String> {
        let (path, body) = match wish {
            Wish::Approve => ("decision", json!({"decision": "approve"})),
            Wish::Send(action) => {
                let digest = hex::encode(Sha256::digest(action));
                ("use", json!({"digest": digest}))
            }
        };
        let client = self.api.client(caller);
        let answer = client
            .post(&format!("/api/approvals/{id}/{path}"), body)
            .await?;
        in_sqls_words(&answer)
    }

    async fn sent(&self) -> Result<Vec<String>> {
        let query = sqlx::query_scalar("select action from public.sent");
        Ok(query.fetch_all(&self.work.db.owner).await?)
    }
}

fn in_sqls_words(answer: &Answer) -> Result<String> {
    Ok(match (answer.status, answer.body["code"].as_str()) {
        (200, _) => "ok",
        (403, _) => "42501",
        (409, Some("wrong_state")) | (402, Some("stopped")) => "55000",
        (409, Some("duplicate")) => "23505",
        _ => bail!("{}", answer.said()),
    }
    .to_owned())
}

#[tokio::test]
async fn own_duplicate_and_late_votes_are_refused_on_every_interface() -> Result<()> {
    let house = House::create().await?;
    let (db, work) = (&house.work.db, &house.work);
    let viewer = db.person("viewer").await?;
    let script = db.account("admin", &["tasks", "agents"]).await?.caller();
    let asked = work.ask(ACTION, json!({"quorum": 2})).await?;
    assert_eq!(asked.status, "PENDING");
    let mut first = work.judge().await?;
    for door in DOORS {
        for (who, caller, expected) in [
            ("who made the task", work.author, "42501"),
            ("who owns the agent", work.owner, "42501"),
            ("the agent", work.agent.caller(), "42501"),
            ("a viewer", viewer, "42501"),
            ("nobody", Caller::Anon, "42501"),
        ] {
            let outcome = house.knock(door, caller, asked.id, Wish::Approve).await;
            // Without a token the API asks who calls.
            let is_stranger = caller == Caller::Anon && door == Door::Api;
            match is_stranger {
                true => assert!(outcome.is_err(), "{who} by {door:?}"),
                false => assert_eq!(outcome?, expected, "{who} by {door:?}"),
            }
        }
        if door != Door::Api {
            let outcome = house.knock(door, script, asked.id, Wish::Approve).await?;
            assert_eq!(outcome, "42501", "a script by {door:?}");
        }
        // What nobody approved is not carried out either.
        let outcome = house
            .knock(door, work.agent.caller(), asked.id, Wish::Send(ACTION))
            .await?;
        assert_eq!(outcome, "42501", "{door:?}: it waits, and has no agent");
    }
    assert_eq!(
        decide(&mut first, asked.id, "approve", None).await?,
        "PENDING"
    );
    let voter: Uuid = sqlx::query_scalar("select voter from devart.approval_votes")
        .fetch_one(&db.owner)
        .await?;
    for door in DOORS {
        let again = house
            .knock(door, Caller::Person(voter), asked.id, Wish::Approve)
            .await?;
        assert_eq!(again, "23505", "twice by {door:?}");
    }
    let again = house.api.client(Caller::Person(voter));
    let path = format!("/api/approvals/{}/decision", asked.id);
    let again = again.post(&path, json!({"decision": "approve"})).await?;
    assert_eq!(again.body["detail"], "you have voted on this already");
    sqlx::query("update devart.approvals set expires_at = now()")
        .execute(&db.owner)
        .await?;
    for door in DOORS {
        let late = db.person("admin").await?;
        let late = house.knock(door, late, asked.id, Wish::Approve).await?;
        assert_eq!(late, "55000", "late by {door:?}");
    }
    assert_eq!(status(&db.owner, work.task).await?, "AWAITING_APPROVAL");
    assert!(house.sent().await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn concurrent_votes_across_interfaces_stop_at_the_quorum() -> Result<()> {
    votes(Database::create().await?).await
}

/// Four people come by each door.
pub async fn votes(db: Database) -> Result<()> {
    let house = House::of(db).await?;
    let asked = house.work.ask(ACTION, json!({"quorum": 3})).await?;
    let mut people = Vec::new();
    for door in DOORS.into_iter().cycle().take(12) {
        people.push((door, house.work.db.person("supervisor").await?));
    }
    let votes = people
        .into_iter()
        .map(|(door, person)| house.knock(door, person, asked.id, Wish::Approve));
    let answers = join_all(votes).await.into_iter();
    let mut answers: Vec<String> = answers
        .map(|answer| answer.unwrap_or_else(|error| format!("{error:#}")))
        .collect();
    answers.sort_unstable();
    let expected = [["55000"; 9].as_slice(), &["ok"; 3]].concat();
    ensure!(
        answers == expected,
        "the votes were answered by {answers:?}"
    );
    let decided = house.work.approval(asked.id).await?;
    ensure!(
        decided.status == "APPROVED",
        "it is {} in the end",
        decided.status
    );
    Ok(())
}

#[tokio::test]
async fn only_the_approved_action_runs_and_only_once_on_every_interface() -> Result<()> {
    let house = House::create().await?;
    let (db, work) = (&house.work.db, &house.work);
    let service = "insert into devart.service_registry (name) values ('cluster')";
    sqlx::query(service).execute(&db.owner).await?;
    let other = db.agent(&[]).await?.caller();
    let mut sent = Vec::new();
    for (number, door) in DOORS.into_iter().enumerate() {
        let more = json!({
            "key": format!("{number}"), "preconditions": ["services.cluster.status == 'ACTIVE'"],
        });
        let asked = work.ask(ACTION, more.clone()).await?;
        decide(&mut work.judge().await?, asked.id, "approve", None).await?;
        work.take().await?;
        let send = async |caller: Caller, action: &'static str| {
            house
                .knock(door, caller, asked.id, Wish::Send(action))
                .await
        };
        let agent = work.agent.caller();
        assert_eq!(send(agent, "kubectl apply -f release.yam1").await?, "55000");
        assert_eq!(
            send(agent, "kubectl apply -f release.yaml ").await?,
            "55000"
        );
        for caller in [other, work.owner, db.person("admin").await?] {
            assert_eq!(send(caller, ACTION).await?, "42501", "{door:?}");
        }
        for (undo, redo) in [
            (
                "update devart.service_registry set status = 'DISABLED'",
                "update devart.service_registry set status = 'ACTIVE'",
            ),
            (
                "select devart.emergency_stop('why')",
                "select devart.resume_work()",
            ),
            (
                "update devart.user_roles set role = 'viewer' where user_id = (
                     select voter from devart.approval_votes order by at desc limit 1)",
                "update devart.user_roles set role = 'supervisor' where role = 'viewer'",
            ),
        ] {
            sqlx::query(undo).execute(&db.owner).await?;
            assert_eq!(send(agent, ACTION).await?, "55000", "{door:?} after {undo}");
            sqlx::query(redo).execute(&db.owner).await?;
        }
        assert_eq!(house.sent().await?, sent, "{door:?}");
        assert!(!work.approval(asked.id).await?.is_used);
        assert_eq!(send(agent, ACTION).await?, "ok", "{door:?}");
        assert_eq!(send(agent, ACTION).await?, "55000", "twice by {door:?}");
        assert!(work.approval(asked.id).await?.is_used);
        if door != Door::Api {
            sent.push(ACTION.to_owned());
        }
        assert_eq!(house.sent().await?, sent, "{door:?}");
        sqlx::query(
            "select devart.release_task(id, devart_private.unseal_lease_token(lease_token))
             from devart.tasks where id = $1",
        )
        .bind(work.task)
        .execute(&db.owner)
        .await?;
    }
    Ok(())
}

#[tokio::test]
async fn agent_requests_approval_and_gets_the_decision_over_http() -> Result<()> {
    let house = House::create().await?;
    let work = &house.work;
    let agent = house.api.agent(&work.agent);
    let question = |lease: Uuid, action: Value| {
        json!({
            "task_id": work.task, "lease_token": lease, "action": action, "cost_usd": 0.25,
            "summary": "put it online",
        })
    };
    let bytes = json!({"base64": "/wA="});
    let asked = agent
        .post(
            "/api/approvals",
            question(work.take().await?, bytes.clone()),
        )
        .await?
        .expect(201);
    assert_eq!(asked["status"], "PENDING");
    let person = house.api.client(work.db.person("supervisor").await?);
    let inbox = person.get("/api/inbox").await?.expect(200);
    let item = &inbox["items"][0];
    assert_eq!(item["approval"]["action"], bytes);
    assert_eq!(item["approval"]["cost_usd"].to_string(), "0.250000");
    assert_eq!(item["title"], "release");
    assert_eq!(
        item["decisions"],
        json!(["approve", "reject", "revise", "delegate"])
    );
    let path = format!(
        "/api/approvals/{}/decision",
        asked["id"].as_str().unwrap_or_default()
    );
    let silent = person.post(&path, json!({"decision": "revise"})).await?;
    assert_eq!(silent.problem(422), "invalid_argument");
    assert_eq!(silent.body["field"], "comment");
    let decision = json!({"decision": "revise", "comment": "as text"});
    let decided = person.post(&path, decision).await?.expect(200);
    assert_eq!(decided["decision"], "revise");
    let lease = work.take().await?;
    let answered = agent.post("/api/approvals", question(lease, bytes)).await?;
    let answered = answered.expect(201);
    assert_eq!(
        (&answered["id"], &answered["note"]),
        (&asked["id"], &json!("as text"))
    );
    let again = agent
        .post("/api/approvals", question(lease, json!("ls")))
        .await?
        .expect(201);
    assert_eq!(again["status"], "PENDING");
    assert_ne!(again["id"], asked["id"]);
    Ok(())
}
