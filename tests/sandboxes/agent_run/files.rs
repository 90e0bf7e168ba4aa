//! What a sandboxed command can read and write.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown, symlink};
use std::path::Path;

use anyhow::Result;
use serde_json::json;
use tokio::process::Command;

use super::{create, output, shell, through, write_program};
use crate::runner::World;
use crate::support::program;

const OPTIONS: [&str; 2] = ["--concurrency", "2"];

async fn has_only_its_own_files(world: &World, mut runner: Command) -> Result<()> {
    let key = &world.agent.key;
    let key_file = world.folder.write(".config/devart/agents/sh.key", key)?;
    let _runner = runner.spawn()?;
    let other = create(world, "echo draft >draft; echo written; sleep 300").await?;
    world.logs(other, "written").await;
    let draft = world
        .folder
        .path(&format!("devart-task-{other}/work/draft"));
    assert_ne!(fs::metadata(&draft)?.uid(), 0, "the command ran as root");

    let script = format!("ls {key_file} {draft} /dev/fd/7 2>/dev/null || echo none");
    assert_eq!(output(world, &script).await?, "none");
    let processes = output(world, "cat /proc/[0-9]*/environ /proc/[0-9]*/cmdline || :").await?;
    assert!(processes.contains("DEVART_TASK_ID"), "{processes}");
    assert!(!processes.contains(key) && !processes.contains(&other.to_string()));
    let script = "for it in / /usr /etc /proc/sys/kernel/core_pattern /proc/1/mem $DEVART_TASK_FILE
                  do test ! -w $it; done; id -un";
    assert_eq!(output(world, script).await?, "nobody");

    let script = "touch a ~/a /tmp/a $TMPDIR/a $DEVART_STATE_DIR/a; test -s $DEVART_TASK_FILE
                  git init -q; git add a; git commit -qm First; git log --format=%an >/dev/stdout";
    assert_eq!(output(world, script).await?, "devart");
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn the_command_reads_neither_the_runners_key_nor_another_tasks_files() -> Result<()> {
    let world = World::start().await?;
    let devart = program::path("devart")?.display().to_string();
    let with_open_home = ["sh", "-c", r#"exec "$0" "$@" 7<"$HOME""#, &devart];
    let runner = through(&with_open_home, &shell(&world, &OPTIONS)?);
    has_only_its_own_files(&world, runner).await
}

#[tokio::test]
#[cfg_attr(any(no_namespaces, no_root), ignore = "needs root and user namespaces")]
async fn a_normal_user_needs_only_the_devart_program() -> Result<()> {
    const USER: u32 = 54321;
    let world = World::start().await?;
    let devart = world.folder.path("devart");
    program::copy("devart", Path::new(&devart))?;
    chown(world.folder.path(""), Some(USER), Some(USER))?;
    let mut runner = through(&[&devart], &shell(&world, &OPTIONS)?);
    runner.uid(USER).gid(USER);
    has_only_its_own_files(&world, runner).await
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn programs_in_a_private_home_run_without_showing_the_rest_of_it() -> Result<()> {
    let world = World::start().await?;
    let (folder, home) = (&world.folder, world.folder.path(""));
    fs::set_permissions(&home, Permissions::from_mode(0o700))?;
    let library = folder.write("v1/lib/text", "library")?;
    write_program(&world, "v1/bin/installed", &format!("cat {library}"))?;
    let module = folder.write("npm/node_modules/other/text", " module")?;
    let linked = write_program(&world, "npm/node_modules/it/cli", &format!("cat {module}"))?;
    symlink(linked, folder.path("v1/bin/linked"))?;
    symlink("v1", folder.path("current"))?;
    let mounted = folder.write("data/text", " mount")?;
    folder.write("v1/credentials", "secret")?;
    folder.write(".env", "secret")?;
    folder.write("agent.sh", "exec sh -e")?;
    fs::create_dir(folder.path("disk"))?;
    symlink("disk", folder.path("scratch"))?;

    let mut runner = world.command(&["--sandbox", "--mount", "data", "--", "sh", "agent.sh"])?;
    runner.env("PATH", format!("{home}current/bin/:{home}:.:/usr/bin:/bin"));
    let _runner = runner.env("TMPDIR", folder.path("scratch")).spawn()?;
    let script = format!(
        "installed; linked; cat {mounted}; test ! -w {mounted}; test ! -w {library}
         test ! -e {home}v1/credentials; test ! -e {home}.env"
    );
    assert_eq!(output(&world, &script).await?, "library module mount");
    let linked_settings = "test -s /etc/os-release
        find /usr/lib/jvm -name java.security -xtype l || :";
    assert_eq!(output(&world, linked_settings).await?, "");
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_sandboxed_preset_takes_untrusted_tasks_with_its_sandbox_arguments() -> Result<()> {
    let world = World::start().await?;
    let preset = "command = ['echo', 'always']\nsandbox.arguments = ['inside']";
    world.folder.write("own.toml", preset)?;
    let _runner = world
        .command(&["--sandbox", "--preset", "own.toml"])?
        .spawn()?;
    let untrusted = "insert into devart.tasks (title, required_capabilities, trust)
                     values ('t', '{coding}', 'external') returning id";
    let id = sqlx::query_scalar(untrusted)
        .fetch_one(&world.db.owner)
        .await?;
    assert_eq!(
        world.reaches(id, "DONE").await.result,
        Some(json!("always inside"))
    );
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn the_setup_runs_in_the_sandbox_and_restored_files_are_writable() -> Result<()> {
    let world = World::start().await?;
    let key = world.folder.write(".config/devart/agents/sh.key", "key")?;
    let setup = format!("test ! -e {key} && id -un >~/setup");
    let script = "touch $DEVART_STATE_DIR/session
                  [ -e src ] || { mkdir src; echo first >src/a; kill -KILL $$; }
                  echo second >>src/a; mv src/a src/b; cat ~/setup src/b";
    let _runner = world.run(&["--sandbox", "--workspace", "--setup", &setup], script)?;
    let id = world.create(json!({"title": "t"})).await?;
    let result = world.reaches(id, "DONE").await.result;
    assert_eq!(result, Some(json!("nobody\nfirst\nsecond")));
    Ok(())
}
