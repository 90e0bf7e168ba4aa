//! The pictures of an issue, a comment or a review become input files of the turn.

use anyhow::Result;
use devart_mocks::github::Attachment;
use serde_json::{Value, json};

use super::{Work, assert_has};
use crate::support::proposals::Turn;

const PNG: &[u8] = b"\x89PNG\r\n\x1a\n\0\xff";

impl Work {
    fn picture(&self, content: &[u8]) -> String {
        let address = self.github.attach(Attachment::Content(content.to_vec()));
        format!("![Screenshot]({address})")
    }

    /// The type and the content in hex of each input file.
    async fn inputs(&self, turn: &Turn) -> Result<Value> {
        self.read(&format!(
            "select array_agg(f.content_type || ' ' || encode(p.content, 'hex') order by f.name)
             from devart_private.files f join devart_private.file_parts p using (upload_id)
             where f.kind = 'input' and f.task_id = '{}'",
            turn.claim.task_id
        ))
        .await
    }
}

#[tokio::test]
async fn only_the_pictures_of_the_prompt_are_attached_and_later_turns_keep_them() -> Result<()> {
    let work = Work::create().await?;
    let body = format!(
        "{}\n\n<!-- {} -->",
        work.picture(PNG),
        work.picture(b"GIF89a")
    );
    work.act("open_issue", json!({"title": "T", "body": body}))?;
    let other = work.picture(b"GIF87a");
    work.act(
        "comment",
        json!({"number": 1, "sender": "stranger", "body": other}),
    )?;
    let first = work.begin("label", json!({"number": 1})).await?;
    let png = "image/png 89504e470d0a1a0a00ff";
    assert_eq!(work.inputs(&first).await?, json!([png]));
    let prompt = &work.checkout_of(&first).await?["prompt"];
    assert_has(prompt, "is the attached file picture-00000000-");
    work.publish(&first, &work.greeting(&first)?).await?;
    assert!(!work.github.seen().to_string().contains("could not fetch"));

    let address = work
        .github
        .attach(Attachment::Content(vec![0xff, 0xd8, 0xff]));
    let body = format!("<img width=\"40\" alt=\"Image\" src=\"{address}\" />");
    let comments = json!([{"path": "README.md", "line": 1, "body": body}]);
    let review = json!({"number": 2, "body": "Almost.", "comments": comments});
    let second = work.begin("review", review).await?;
    let both = json!([png, "image/jpeg ffd8ff"]);
    assert_eq!(work.inputs(&second).await?, both);
    work.publish(&second, &work.greeting(&second)?).await?;
    assert_eq!(work.inputs(&work.ask_on(1).await?).await?, both);
    Ok(())
}

#[tokio::test]
async fn the_prompt_and_the_comment_say_which_attachments_were_not_fetched() -> Result<()> {
    let work = Work::create().await?;
    let moved = |to: &str| format!("![]({})", work.github.attach(Attachment::Moved(to.into())));
    let mut parts = vec![
        work.picture(PNG),
        moved("1-00000000-a6d4-4d84-9bec-79a39001f9ca?jwt=signed&expires=300"),
        // The mock itself, under a name that is not GitHub's.
        moved(&work.github.url().replace("127.0.0.1", "localhost")),
        moved("expired"),
        work.picture(&PNG.repeat(500_001)),
        work.picture(b"<svg></svg>"),
        "[log](https://github.com/user-attachments/files/7/crash.log)".to_owned(),
    ];
    parts.extend([PNG; 3].map(|it| work.picture(it)));
    work.act(
        "open_issue",
        json!({"title": "T", "body": parts.join("\n")}),
    )?;
    let turn = work.begin("label", json!({"number": 1})).await?;
    assert_eq!(work.inputs(&turn).await?.as_array().map(Vec::len), Some(3));
    let prompt = &work.checkout_of(&turn).await?["prompt"];
    for cause in [
        "its address is not GitHub's",
        "404",
        "larger than 5 MB",
        "not a PNG",
        "crash.log was not fetched",
        "after the first 8",
    ] {
        assert_has(prompt, cause);
    }
    assert!(!prompt.to_string().contains("jwt"), "{prompt}");
    work.settle().await;
    assert_has(work.github.seen(), "could not fetch 7 of the attachments");
    Ok(())
}
