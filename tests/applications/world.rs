//! An application and an agent that use the HTTP API.

use anyhow::Result;
use reqwest::Method;
use serde_json::{Value, json};

use crate::support::api::Api;
use crate::support::http::{Answer, Http, send};
use crate::support::wait::eventually;
use crate::support::{Database, run_sql};

pub struct World {
    /// A service account with the scope `tasks`.
    pub app: Http,
    pub agent: Http,
    pub api: Api,
    pub db: Database,
}

impl World {
    pub async fn start() -> Result<Self> {
        let db = Database::create().await?;
        db.set("lease_seconds", json!(3600)).await?;
        let settings = [("API_MAINTAIN_INTERVAL_MS", "0")];
        let api = Api::start_with(&db.authenticator_url(), &settings).await?;
        Ok(Self {
            app: api.account(&db.account("supervisor", &["tasks"]).await?),
            agent: api.agent(&db.agent(&[]).await?),
            api,
            db,
        })
    }

    /// Returns the task's id.
    pub async fn create(&self, task: Value) -> Result<String> {
        Ok(text(
            &self.app.post("/api/tasks", task).await?.expect(201)["id"],
        ))
    }

    /// A new task, claimed.
    pub async fn running(&self) -> Result<Attempt> {
        self.create(json!({"title": "t"})).await?;
        self.claim().await
    }

    /// A claim skips a task while another transaction has locked it, so this waits for one.
    pub async fn claim(&self) -> Result<Attempt> {
        let claim = async || Attempt::claim(&self.agent).await.transpose();
        eventually("a task can be claimed", claim).await
    }

    /// The first column of the first row.
    pub async fn value(&self, query: &str) -> Result<Value> {
        let query = sqlx::AssertSqlSafe(format!("select to_jsonb(({query}))"));
        Ok(sqlx::query_scalar(query).fetch_one(&self.db.owner).await?)
    }

    pub async fn sql(&self, sql: &str) -> Result<()> {
        Ok(run_sql(&mut self.db.session().await?, sql.to_owned()).await?)
    }
}

pub struct Attempt {
    agent: Http,
    pub id: String,
    pub lease: String,
}

impl Attempt {
    /// Claims the only task that is on offer.
    pub async fn claim(agent: &Http) -> Result<Option<Self>> {
        let claim = agent.post("/api/tasks/claim", json!({"max_tasks": 2}));
        let response = claim.await?;
        if response.status == 204 {
            return Ok(None);
        }
        let claimed = response.expect(200);
        assert!(claimed["items"][1].is_null(), "{claimed}");
        Ok(claimed["items"].get(0).map(|task| Self {
            agent: agent.clone(),
            id: text(&task["task_id"]),
            lease: text(&task["lease_token"]),
        }))
    }

    pub fn path(&self, rest: &str) -> String {
        format!("/api/tasks/{}{rest}", self.id)
    }

    pub async fn post(&self, rest: &str, mut body: Value) -> Result<Answer> {
        body["lease_token"] = json!(self.lease);
        self.agent.post(&self.path(rest), body).await
    }

    pub async fn ok(&self, rest: &str, body: Value) -> Result<Value> {
        Ok(self.post(rest, body).await?.expect(200))
    }

    /// Reports that the agent has stopped, after a cancellation.
    pub async fn stop(&self) -> Result<()> {
        self.post("/free-slot", json!({})).await?.expect(204);
        Ok(())
    }

    /// Ends this attempt and begins the next.
    pub async fn again(&self) -> Result<Self> {
        self.ok("/release", json!({})).await?;
        let claim = async || Self::claim(&self.agent).await.transpose();
        eventually("the task can be claimed again", claim).await
    }

    pub async fn complete(&self, result: &str) -> Result<()> {
        let body = json!({"status": "DONE", "lease_token": self.lease, "result": result});
        self.agent
            .put(&self.path("/status"), body)
            .await?
            .expect(200);
        Ok(())
    }

    pub fn batch(&self, offset: usize, items: Value) -> Value {
        json!({"task_id": self.id, "lease_token": self.lease, "offset": offset, "items": items})
    }

    /// Returns the write's code and detail.
    pub async fn write(&self, offset: usize, items: Value) -> Result<Value> {
        let body = json!({"writes": [self.batch(offset, items)]});
        let response = self.agent.post("/api/streams", body).await?;
        anyhow::ensure!(response.status == 200, response.said());
        Ok(response.body["results"][0].clone())
    }

    /// Streams each word as a chunk.
    pub async fn say(&self, offset: usize, words: &str) -> Result<()> {
        let items = words.split(' ').map(|word| json!({"chunk": word}));
        assert_eq!(self.write(offset, items.collect()).await?["code"], "ok");
        Ok(())
    }

    pub async fn save(&self, caller: &Http, name: &str, content: &str) -> Result<Answer> {
        let request = caller.request(Method::POST, &self.path(&format!("/files?name={name}")));
        let request = request.header("x-lease-token", &self.lease);
        send(
            request
                .header("content-type", "text/html")
                .body(content.to_owned()),
        )
        .await
    }

    /// A client with an access token that `app` made for this task.
    pub async fn browser(&self, app: &Http) -> Result<Http> {
        let made = app.post(&self.path("/access-token"), json!({})).await?;
        Ok(app.with_token(&text(&made.expect(200)["token"])))
    }

    pub async fn question(&self, caller: &Http) -> Result<Value> {
        Ok(caller.get(&self.path("/output")).await?.expect(200)["question"].take())
    }

    pub async fn answer(&self, caller: &Http, id: &Value, answer: Value) -> Result<Answer> {
        let path = self.path(&format!("/questions/{}/answer", text(id)));
        caller.post(&path, json!({"answer": answer})).await
    }
}

pub async fn upload(caller: &Http, name: &str, content: &str) -> Result<Answer> {
    let request = caller.request(Method::POST, &format!("/api/files?name={name}"));
    send(request.body(content.to_owned())).await
}

#[track_caller]
pub fn text(value: &Value) -> String {
    value.as_str().expect("a string").to_owned()
}

/// One member of each item of a list.
pub fn column(list: &Value, name: &str) -> Value {
    let items = list["items"].as_array().into_iter().flatten();
    items.map(|item| item[name].clone()).collect()
}

#[track_caller]
pub fn refused(response: Answer, status: u16, cause: &str) {
    response.problem(status);
    assert!(response.text.contains(cause), "{}", response.text);
}
