//! `devart agent check`, which needs no server.

use std::process::Command;

use anyhow::Result;
use serde_json::{Value, json};

use super::workspace::shell;
use crate::support::cli::Folder;
use crate::support::{cluster, program};

/// A home folder with the clone `app`.
fn home_with(script: &str) -> Result<Folder> {
    let folder = Folder::new()?;
    let clone = "git init -qb main app; cd app; echo 1 >code; git add .; git commit -qm First";
    shell(&folder.path(""), &format!("{clone}; {script}"))?;
    Ok(folder)
}

/// Returns the error, which is empty after a success.
fn check(home: &Folder, file: &Value, options: &[&str]) -> Result<String> {
    home.write("app/.github/devart.yml", file.to_string())?;
    let output = Command::new(program::path("devart")?)
        .args(["agent", "check"])
        .args(options)
        .current_dir(home.path("app/.github"))
        .env_clear()
        .env("PATH", home.path("app/.venv/bin:/usr/bin:/bin"))
        .envs(["HOME", "TMPDIR"].map(|it| (it, home.path(""))))
        .output()?;
    assert_eq!(
        output.status.success(),
        output.stderr.is_empty(),
        "{output:?}"
    );
    Ok(String::from_utf8(output.stderr)?)
}

#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn verify_has_postgres_tags_submodules_and_no_ignored_file() -> Result<()> {
    let home = home_with(
        r"git clone -q . ../data; git -c protocol.file.allow=always submodule -q add ../data
          printf 'a\r\n' >dos.txt; git add .; git commit -qm Data; git tag v1.0
          echo '*.txt text' >.gitattributes; echo secret >.gitignore; touch secret; echo 2 >code",
    )?;
    let status = || {
        shell(
            &home.path("app"),
            "git status -s -- ':!.github'; git show-ref",
        )
    };
    let before = status()?;
    let bin = cluster::shared().postgres().bin("");
    let file = json!({
        "setup": "git submodule update --init; mkdir a; rmdir $_
            trap true EXIT; export PGDATABASE=postgres; exec true",
        "services": r#"export PGHOST=$TMPDIR PGDATA=$TMPDIR/db; initdb --no-sync
            pg_ctl start -o "-k $PGHOST""#,
        "verify": {
            "database": "psql -c 'select 1'; psql -h localhost -c 'select 1'",
            "files": "grep 2 code; grep 1 data/code; test ! -e secret",
            "refs": "git describe --tags | grep v1.0; git diff main | grep +2",
            "system": "test ~nobody = $HOME; taskset -p $(taskset -p $$ | sed 's/.* //') $$",
        },
    });
    let path = format!("--env=PATH={}:/usr/bin:/bin", bin.display());
    assert_eq!(check(&home, &file, &[&path])?, "");
    assert_eq!(status()?, before);
    Ok(())
}

#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn the_error_names_the_script_and_the_cause() -> Result<()> {
    let home = home_with("true")?;
    for (file, cause) in [
        (json!({"setup": "echo $PATH; exit 1"}), "\n/usr/bin:/bin\n"),
        (json!({"steup": "true"}), "steup"),
        (
            json!({"setup": "false && true"}),
            "setup in .github/devart.yml failed (exit status: 1)",
        ),
        (
            json!({"setup": "curl -f https://packages.invalid"}),
            "add --egress packages.invalid:443",
        ),
        (
            json!({"services": "echo 2 >code", "verify": {"a": "true"}}),
            "services in .github/devart.yml failed (it changed",
        ),
        (
            json!({"verify": {"a": "true", "b": "exit 3"}}),
            "verify.b in .github/devart.yml failed (exit status: 3)",
        ),
        (
            json!({"verify": {"a": "false && true\ntrue"}}),
            "A command with && or ! failed",
        ),
        (
            json!({"verify": {"a": "rm code"}}),
            "it changed tracked files",
        ),
    ] {
        let error = check(&home, &file, &[])?;
        assert!(error.contains(cause), "{file}: {error}");
    }
    assert_eq!(check(&home, &json!({"setup": "echo 2 >code"}), &[])?, "");
    let error = check(&home, &json!({"services": "sleep 300"}), &["--timeout=1"])?;
    assert!(error.contains("start servers in the background"), "{error}");
    Ok(())
}

#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn toolchains_on_path_are_complete_and_their_credentials_are_hidden() -> Result<()> {
    let shown = "go/bin/go go/pkg/tool/link go/src/fmt jdk/bin/java jdk/lib/modules \
        jdk/conf/security/java.security cargo/bin/rustup .rustup/toolchains/stable \
        maven/bin/m2.conf maven/boot/jar nvm/bin/node nvm/lib/node_modules/npm";
    let hidden = "cargo/credentials.toml maven/conf/settings.xml nvm/etc/npmrc \
        jdk/conf/management/jmxremote.password";
    let home = home_with("true")?;
    for name in shown.split(' ').chain(hidden.split(' ')) {
        home.write(name, "")?;
    }
    let folders = ["go", "jdk", "cargo", "maven", "nvm"].map(|it| home.path(it) + "/bin");
    let path = format!("--env=PATH={}:/usr/bin:/bin", folders.join(":"));
    let script =
        format!("cd $RUSTUP_HOME/..; ls {shown}; for it in {hidden}; do test ! -e $it; done");
    assert_eq!(check(&home, &json!({"setup": script}), &[&path])?, "");
    Ok(())
}
