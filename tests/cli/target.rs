//! Which database a command works on, and how it reaches the API.

use std::process::Command;

use anyhow::Result;
use axum::Router;
use axum::http::{HeaderMap, StatusCode};
use devart_common::sourced;
use devart_kit::version::{OWN, PERMISSIONS_POLICY};

use crate::support::api::Api;
use crate::support::cli::{Folder, command, devart, run, without_database};
use crate::support::{Database, program};

async fn stops(db: &Database) -> Result<i64> {
    let sql = "select count(*) from devart.stops";
    Ok(sqlx::query_scalar(sql).fetch_one(&db.owner).await?)
}

#[tokio::test]
async fn an_explicit_database_url_wins_inside_a_clone_and_the_command_says_where() -> Result<()> {
    let (own, other) = (Database::create().await?, Database::create().await?);
    let clone = Folder::new()?;
    clone.write(
        ".devart/env",
        format!("export DATABASE_URL='{}'\n", own.url()),
    )?;
    let in_clone = |arguments: &[&str]| -> Result<_> {
        let mut command = command(&other.url(), arguments)?;
        command.env("DEVART_ROOT", clone.path(""));
        Ok(command)
    };
    for arguments in [&["stop", "a test"][..], &["migrate"]] {
        let said = run(&mut in_clone(arguments)?)?.ok().stderr;
        assert!(
            said.contains(other.name()) && said.contains("from DATABASE_URL"),
            "{said}"
        );
        assert!(!said.contains('@'), "{said}");
    }
    assert_eq!((stops(&own).await?, stops(&other).await?), (0, 1));
    assert_eq!(run(&mut in_clone(&["user", "list"])?)?.ok().stderr, "");

    // An address that a sourced .devart/env left in the shell is not the user's choice.
    let mark = sourced::mark(&[("DATABASE_URL".to_owned(), other.url())]);
    let said = run(in_clone(&["stop", "a test"])?.env(sourced::SOURCED, mark))?
        .ok()
        .stderr;
    assert!(said.contains(own.name()), "{said}");
    run(in_clone(&["resume"])?.env_remove("DATABASE_URL"))?.ok();
    assert_eq!((stops(&own).await?, stops(&other).await?), (0, 1));
    Ok(())
}

#[tokio::test]
async fn an_activated_shell_uses_its_clone_in_any_folder_but_another_clone() -> Result<()> {
    let (db, home) = (Database::create().await?, Folder::new()?);
    home.write("shop/code", "")?;
    for name in ["activated", "other"] {
        let record = format!(
            "export DATABASE_URL='{}'\nexport {}='{}'\n",
            db.url(),
            sourced::INSTALLATION,
            home.path(name)
        );
        home.write(&format!("{name}/.devart/env"), record)?;
        home.write(&format!("{name}/pg_devart/Cargo.toml"), "")?;
    }
    home.write("activate", include_str!("../../dev/activate"))?;
    for (folder, clone) in [("shop", "activated"), ("other", "other")] {
        let script = format!(". ../activate; cd ../{folder}; \"$0\" migrate");
        let mut shell = Command::new("/bin/sh");
        shell.args(["-ec", &script]).arg(program::path("devart")?);
        let said = run(shell.current_dir(home.path("activated")).env_clear())?.ok();
        let origin = format!("from the clone in {}", home.path(clone));
        assert!(said.stderr.contains(&origin), "{}", said.stderr);
    }
    Ok(())
}

#[tokio::test]
async fn proxy_variables_do_not_keep_a_command_from_the_api() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let http = api.client(db.person("supervisor").await?);
    let (_, bearer) = http.credential().expect("a token");
    let proxy = std::net::TcpListener::bind("127.0.0.1:0")?;
    let address = proxy.local_addr()?;
    let mut logs = command(&db.url(), &["sandbox", "logs", "0123abcd"])?;
    logs.env("DEVART_API_URL", &http.base)
        .env("DEVART_TOKEN", bearer.trim_start_matches("Bearer "))
        .env("HTTP_PROXY", format!("http://{address}"))
        .env("ALL_PROXY", format!("socks5://{address}"))
        .env_remove("NO_PROXY")
        .env_remove("no_proxy");
    run(&mut logs)?.refused("no sandbox matches 0123abcd");
    Ok(())
}

#[tokio::test]
async fn with_the_database_alone_a_command_names_the_way_to_the_api() -> Result<()> {
    let db = Database::create().await?;
    for line in [
        "inbox",
        "approve 7b2d40aa",
        "agent register a",
        "workflow list",
        "settings",
    ] {
        let mut alone = command(&db.url(), &Vec::from_iter(line.split(' ')))?;
        for name in ["API_URL", "DEVART_API_URL"] {
            alone.env_remove(name);
        }
        run(&mut alone)?
            .refused("this command uses the API")
            .refused("devart login URL");
    }
    devart(&db.url(), &["user", "list", "--json"])?.ok();
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cli_and_the_runner_refuse_an_older_server() -> Result<()> {
    let unversioned = [
        ("permissions-policy", PERMISSIONS_POLICY),
        ("x-request-id", "1"),
    ];
    for (headers, older) in [
        (&[("devart-version", "0.9.3")][..], Some("0.9.3")),
        (&unversioned, Some("0.11.0 or earlier")),
        (&[("devart-version", OWN)], None),
        (&[("devart-version", "10.0.0")], None),
        // A proxy's error page.
        (&[("x-request-id", "1")], None),
    ] {
        let mut sent = HeaderMap::new();
        for (name, value) in headers {
            sent.insert(*name, value.parse()?);
        }
        let server = Router::new().fallback(async move || (StatusCode::BAD_GATEWAY, sent, "No."));
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
        let url = format!("http://{}", listener.local_addr()?);
        let server = tokio::spawn(axum::serve(listener, server).into_future());
        let home = Folder::new()?;
        for line in ["task list", "agent run --no-sandbox -- cat"] {
            let mut client = without_database(&home, &Vec::from_iter(line.split(' ')))?;
            client
                .env("DEVART_API_URL", &url)
                .envs([("DEVART_TOKEN", "a"), ("DEVART_API_KEY", "a")]);
            let ran = tokio::task::block_in_place(|| run(&mut client))?;
            match older {
                Some(older) => ran
                    .refused("upgrade the server first")
                    .refused(older)
                    .refused(OWN),
                None => ran.refused("502"),
            };
        }
        server.abort();
    }
    Ok(())
}
