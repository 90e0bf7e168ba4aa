//! A secret reaches neither the provider nor a user, and an attempt still gets its files back.

use std::io::Read;

use anyhow::{Context, Result};
use flate2::read::GzDecoder;
use serde_json::json;

use super::{PRELUDE, World, download, requeue, result, saves, start};
use crate::support::gateway::add_model;

#[tokio::test]
async fn a_model_call_is_masked_and_is_replayed_after_a_crash() -> Result<()> {
    let world = World::start().await?;
    add_model(&world.db.owner, "smart", json!({})).await?;
    let script = format!(
        r#"{PRELUDE}
text = "\n".join(f"{{name}}={{value}}" for name, value in sorted(os.environ.items()))
body = dict(model="smart", messages=[dict(role="user", content=text)])
post(os.environ["OPENAI_BASE_URL"] + "/chat/completions", body)
if task["attempt"] == 1: os.kill(os.getpid(), 9)
print(os.environ["ALERTS"], os.environ["NODE_ENV"])"#
    );
    let arguments = [
        "--env=NPM_TOKEN=npm_\"hidden\"",
        "--env=ALERTS=https://hooks.example/T04AB/q8Zk3hidden7RwYp2Hs9Dfa",
        "--env=NODE_ENV=production",
        "--",
        "python3",
        "-c",
        &script,
    ];
    let _runner = world.command(&arguments)?.spawn()?;
    let id = world.create(json!({"title": "t"})).await?;
    assert_eq!(result(&world, id).await?, "[token] production");
    assert_eq!(world.provider.served().calls, 1);

    let sent = world.provider.latest().context("a request")?.body;
    let calls = world.admin.get("/api/model-calls").await?.expect(200);
    let mut seen = vec![String::from_utf8(sent.into())?];
    for call in calls["items"].as_array().context("calls")? {
        let path = format!("/api/model-calls/{}", call["id"].as_str().context("an id")?);
        seen.push(world.admin.get(&path).await?.text);
    }
    assert_eq!(seen.len(), 3);
    for text in seen {
        for name in ["NPM_TOKEN", "ALERTS", "OPENAI_API_KEY", "DEVART_TASK_TOKEN"] {
            assert!(
                text.contains(&format!(r"{name}=[devart:masked]\n")),
                "{text}"
            );
        }
        assert!(text.contains("NODE_ENV=production") && !text.contains("hidden"));
    }
    Ok(())
}

#[tokio::test]
async fn saved_files_are_masked_for_users_and_restored_even_after_a_rotation() -> Result<()> {
    let world = World::start().await?;
    let script = r#"
        if [ -e $session ]; then cp .npmrc copy; cat copy $session | rev; cat copy; exit; fi
        echo $NPM_TOKEN > $session; echo "token=$NPM_TOKEN" > .npmrc; touch saved; sleep 300"#;
    let flags = |secret| ["--workspace", "--save-interval=0.1", secret];
    let mut first = start(&world, "a", &flags("--env=NPM_TOKEN=npm_hidden"), script)?;
    let id = world.create(json!({"title": "t"})).await?;
    saves(&world, id, "saved").await;
    first.kill().await?;
    requeue(&world, id).await;
    let _second = start(&world, "b", &flags("--env=NPM_TOKEN=npm_rotated"), script)?;
    assert_eq!(
        result(&world, id).await?,
        "neddih_mpn=nekot\nneddih_mpn\ntoken=[token]"
    );

    let printed = download(&world, id, &[]).await?.ok();
    assert!(
        printed.stderr.contains("copy has asterisks"),
        "{}",
        printed.stderr
    );
    let copy = std::fs::read_to_string(world.folder.path("got/copy"))?;
    assert_eq!(copy, "token=**********\n");
    let parts = sqlx::query_scalar("select content from devart_private.file_parts");
    let archives: Vec<Vec<u8>> = parts.fetch_all(&world.db.owner).await?;
    assert!(!archives.is_empty());
    for archive in archives {
        let mut tar = String::new();
        GzDecoder::new(&*archive).read_to_string(&mut tar)?;
        assert!(tar.contains("manifest.json") && !tar.contains("hidden"));
    }
    Ok(())
}
