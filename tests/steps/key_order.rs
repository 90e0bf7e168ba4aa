//! A replayed step has its keys in the order in which they were saved.

use anyhow::Result;
use reqwest::Method;
use serde_json::json;

use super::{at_work, next};
use crate::support::api::Api;
use crate::support::http::send;
use crate::support::queue::{fail, make_due};

const SAVED: &str = r#"{"introduction":{"zz":1,"a":[{"y":1e2,"x":2.50}]},"body":"b","end":null}"#;
const REORDERED: &str =
    r#"{"end":null,"body":"b","introduction":{"a":[{"x":2.50,"y":1e2}],"zz":1}}"#;

#[tokio::test]
async fn the_next_attempt_gets_the_text_that_the_first_one_saved() -> Result<()> {
    let (db, agent, first) = at_work().await?;
    let api = Api::start(&db).await?;
    let http = api.agent(&agent);
    let step = format!("/api/tasks/{}/steps/outline", first.task_id);
    let begin = format!("{step}/begin");
    http.post(&begin, json!({"lease_token": first.lease_token}))
        .await?
        .expect(200);
    // The first result stays.
    for result in [SAVED, REORDERED, r#"{"b":1,"a":2}"#] {
        let body = format!(
            r#"{{"lease_token":"{}","result":{result}}}"#,
            first.lease_token
        );
        let request = http.request(Method::POST, &format!("{step}/complete"));
        send(
            request
                .header("content-type", "application/json")
                .body(body),
        )
        .await?
        .expect(200);
    }
    fail(&db.owner, &first, true).await?;
    make_due(&db.owner, first.task_id).await?;
    db.maintain().await?;
    let lease = json!({"lease_token": next(&db, &agent).await?.lease_token});
    let replayed = http.post(&begin, lease.clone()).await?.text;
    assert!(replayed.contains(SAVED), "{replayed}");

    // An operator's correction counts.
    let correct = "update devart.task_steps set result = '[1]' where key = 'outline'";
    sqlx::query(correct).execute(&db.owner).await?;
    assert_eq!(
        http.post(&begin, lease).await?.expect(200)["result"],
        json!([1])
    );
    Ok(())
}
