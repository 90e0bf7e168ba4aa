//! The embedded installation's cluster and database.

use std::ffi::OsString;
use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use devart_common::archive::Archive;
use devart_common::installation::password_of;
use devart_common::layout::Layout;
use devart_common::{database, run_as};
use devart_deployment::requirements::OWN_DATABASE;
use devart_deployment::settings::Settings;
use devart_operator::people::{self, Role};
use nix::sys::statvfs::statvfs;
use sqlx::Connection;
use url::Url;

use super::parts::{ALWAYS, bridges};
use super::record::{self, DATABASE_URL, OWNER};

/// What a new cluster needs, with its first WAL segments.
const NEEDED_MIB: u64 = 300;

pub fn data(layout: &Layout) -> PathBuf {
    layout.postgres_dir().join("data")
}

/// The connection string of the database `postgres`, which exists before devart's own.
pub fn server_url(settings: &Settings) -> Result<String> {
    Ok(Url::parse(&settings[DATABASE_URL])?
        .join("/postgres")?
        .into())
}

/// Makes the cluster unless it exists. It gets its name only when it is complete.
pub fn create(layout: &Layout, archive: &Archive, settings: &Settings) -> Result<()> {
    if data(layout).exists() {
        return Ok(());
    }
    let _ = std::fs::remove_file(super::versions::stamp_file(layout));
    let disk = statvfs(&layout.repo)?;
    let free = (disk.blocks_available() * disk.fragment_size()) >> 20;
    let folder = layout.repo.display();
    ensure!(
        free >= NEEDED_MIB,
        "the database needs {NEEDED_MIB} MiB, and {folder} has {free} MiB free. Free some space, or \
         set XDG_DATA_HOME to another disk"
    );
    // The initdb of a command that was killed may still be writing to an earlier draft.
    let _ = std::fs::remove_dir_all(layout.postgres_dir());
    let draft = layout
        .postgres_dir()
        .join(format!("draft-{}", std::process::id()));
    let password = draft.with_extension("password");
    std::fs::create_dir_all(layout.postgres_dir())
        .and_then(|()| {
            std::fs::write(
                &password,
                password_of(&settings[DATABASE_URL]).unwrap_or_default(),
            )
        })
        .with_context(|| format!("writing to {folder}"))?;
    let mut initdb = archive.postgres("initdb");
    initdb
        .arg("-D")
        .arg(&draft)
        .arg("--pwfile")
        .arg(&password)
        .args(["--username", OWNER]);
    initdb.args([
        "--auth=scram-sha-256",
        "--encoding=UTF8",
        "--locale=C.UTF-8",
        "--data-checksums",
    ]);
    run_as::run(initdb.current_dir("/")).context("creating the database")?;
    std::fs::remove_file(password)?;
    Ok(std::fs::rename(draft, data(layout))?)
}

/// The server's arguments. It has no Unix socket, whose path could be too long.
pub fn arguments(layout: &Layout, settings: &Settings) -> Result<Vec<OsString>> {
    let port = Url::parse(&settings[DATABASE_URL])?
        .port()
        .unwrap_or_default();
    let options = [
        &format!("port={port}"),
        "listen_addresses=127.0.0.1",
        "unix_socket_directories=",
        "shared_preload_libraries=pg_devart",
        "wal_level=logical",
        "shared_buffers=64MB",
        "temp_file_limit=4GB",
        "jit=off",
    ];
    let options = options.into_iter().flat_map(|it| ["-c".into(), it.into()]);
    Ok(["-D".into(), data(layout).into()]
        .into_iter()
        .chain(options)
        .collect())
}

/// Creates or migrates the database, with its logins and its first admin.
pub async fn migrate(settings: &Settings) -> Result<()> {
    let url = &settings[DATABASE_URL];
    let mut server = database::connect(&server_url(settings)?).await?;
    let exists = sqlx::query_scalar("select exists (select from pg_database where datname = $1)");
    if !exists.bind(OWNER).fetch_one(&mut server).await? {
        sqlx::raw_sql("create database devart")
            .execute(&mut server)
            .await?;
    }
    server.close().await?;
    let mut db = database::connect(url).await?;
    sqlx::raw_sql(OWN_DATABASE).execute(&mut db).await?;
    devart_migrate::migrate(url).await?;
    for (setting, role) in record::logins().into_iter().filter(|it| it.1 != OWNER) {
        let password = password_of(&settings[&setting]).unwrap_or_default();
        devart_migrate::set_login_password(url, &role, &password).await?;
    }
    for topic in bridges()
        .filter(|it| ALWAYS.contains(&it.name))
        .flat_map(|it| it.topics)
    {
        sqlx::query("select devart_private.enable_topic($1)")
            .bind(topic)
            .execute(&mut db)
            .await?;
    }
    let (email, password) = (&settings["ADMIN_EMAIL"], &settings["ADMIN_PASSWORD"]);
    if !people::exists(&mut db, email).await? {
        people::put(&mut db, email, Some(password), Role::Admin).await?;
    }
    Ok(db.close().await?)
}
