//! `devart agent check`, which needs no server.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use tokio::net::TcpListener;

use super::workspace::shell;
use crate::sandboxes::local::egress::{address, serve};
use crate::support::cli::{self, Folder};
use crate::support::hosts::Hosts;
use crate::support::{cluster, program};

/// A home folder with the clone `app`.
fn home_with(script: &str) -> Result<Folder> {
    let folder = Folder::new()?;
    let clone = "git init -qb main app; cd app; echo 1 >code; git add .; git commit -qm First";
    shell(&folder.path(""), &format!("{clone}; {script}"))?;
    Ok(folder)
}

/// Runs `devart agent check` in a subfolder of the clone.
fn run(mut devart: Command, home: &Folder, folder: &str, options: &[&str]) -> Result<cli::Ran> {
    devart
        .args(["agent", "check"])
        .args(options)
        .current_dir(home.path(folder))
        .env_clear()
        .env("PATH", home.path("app/.venv/bin:/usr/bin:/bin"))
        .envs(["HOME", "TMPDIR"].map(|it| (it, home.path(""))));
    cli::run(&mut devart)
}

/// Returns the error, which is empty after a success.
fn check(home: &Folder, file: &Value, options: &[&str]) -> Result<String> {
    home.write("app/.github/devart.yml", file.to_string())?;
    let devart = Command::new(program::path("devart")?);
    let ran = run(devart, home, "app/.github", options)?;
    assert_eq!(ran.is_success, ran.stderr.is_empty(), "{}", ran.stderr);
    Ok(ran.stderr)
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
            json!({"setup": "false && true\ntrue"}),
            "setup in .github/devart.yml failed (exit status: 1)",
        ),
        (
            json!({"services": "! true; true"}),
            "A command with && or ! failed",
        ),
        (json!({"setup": "cat /opt/absent"}), "--mount PATH"),
        (
            json!({"setup": "curl -f https://packages.invalid"}),
            "add --egress packages.invalid:443",
        ),
        (
            json!({"verify": {"a": "curl -f https://packages.invalid"}}),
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
    let telemetry = json!({"verify": {"a": "curl -s https://packages.invalid || exit 3"}});
    let error = check(&home, &telemetry, &[])?;
    assert!(error.contains("status: 3") && !error.contains("--egress"));
    assert_eq!(
        check(&home, &json!({"setup": "true && echo 2 >code\ntrue"}), &[])?,
        ""
    );
    let error = check(&home, &json!({"services": "sleep 300"}), &["--timeout=1"])?;
    assert!(error.contains("start servers in the background"), "{error}");
    Ok(())
}

#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn a_leading_condition_may_fail_only_in_setup() -> Result<()> {
    let home = home_with("echo export A=1 >.env")?;
    let optional = "[ -f .env ] && . ./.env\ncommand -v absent && absent";
    let file = json!({"setup": optional, "verify": {"a": "test $A = 1"}});
    assert_eq!(check(&home, &file, &[])?, "");
    for file in [
        json!({"setup": "false && echo built\necho later"}),
        json!({"verify": {"a": "[ -f absent ] && false\necho later"}}),
    ] {
        assert!(
            check(&home, &file, &[])?.contains("A command with &&"),
            "{file}"
        );
    }
    Ok(())
}

#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn only_verify_has_ci_unless_the_runner_or_setup_sets_it() -> Result<()> {
    let home = home_with("true")?;
    let unset = "test -z $CI";
    for (setup, flags, expected) in [
        (unset, &[][..], "true"),
        ("true", &["--env=CI="], "''"),
        ("export CI=false", &[], "false"),
    ] {
        let verify = json!({"a": format!("test \"${{CI-unset}}\" = {expected}")});
        let file = json!({"setup": setup, "verify": verify});
        assert_eq!(check(&home, &file, flags)?, "", "{file}");
    }
    let colored = json!({"verify": {"a": r"printf '\033[31mred\033[0m\n'; false"}});
    assert!(check(&home, &colored, &[])?.contains("\nred"));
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

#[test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
fn init_writes_a_file_once_and_that_runs_every_test() -> Result<()> {
    let home = home_with("mkdir member")?;
    let toolchain = Path::new(env!("CARGO")).parent().context("a folder")?;
    let path = format!("--env=PATH={}:/usr/bin:/bin", toolchain.display());
    let init = || {
        shell(&home.path("app"), "git add -- . ':!.github'")?;
        let devart = Command::new(program::path("devart")?);
        run(devart, &home, "app/member", &["--init", &path])
    };
    let file = home.path("app/.github/devart.yml");
    home.write("app/package.json", r#"{"scripts": {"test": "echo none"}}"#)?;
    init()?.refused("\"test\" of package.json runs no test");
    assert!(!Path::new(&file).exists());

    home.write("app/Cargo.toml", "workspace.members = ['member']")?;
    home.write("app/member/Cargo.toml", "package.name = 'member'")?;
    let test = |code| home.write("app/member/tests/a.rs", code);
    test("#[test] fn a() {}")?;
    let printed = init()?.ok().stdout;
    let end = "Not covered: the script \"test\" of package.json runs no test\n\
        .github/devart.yml works, and every verify command passed.\n\
        Next, without pushing it: devart assign 'PROMPT' --environment ../.github/devart.yml\n";
    assert!(printed.ends_with(end), "{printed}");

    let edited = std::fs::read_to_string(&file)? + "# Edited\n";
    std::fs::write(&file, &edited)?;
    test("#[test] fn a() { panic!() }")?;
    let failed = init()?.refused("verify.rust in .github/devart.yml failed (exit status: 101)");
    assert!(
        failed.stdout.contains("already exists"),
        "{}",
        failed.stdout
    );
    assert_eq!(std::fs::read_to_string(&file)?, edited);
    test("#[test] #[ignore] fn a() {}")?;
    init()?.refused("No test ran.");
    Ok(())
}

/// The only server is the test's own. Its address is this machine's, so it counts as private.
#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn discovery_prints_every_host_and_reaches_no_unlisted_private_address() -> Result<()> {
    let address = address().context("this machine has no address but loopback")?;
    let listener = TcpListener::bind("0.0.0.0:0").await?;
    let port = listener.local_addr()?.port();
    tokio::spawn(serve(listener));
    let hosts = Hosts::new(&format!("{address} a.example b.example"))?;
    let home = home_with("true")?;
    let check = |file: Value, options: &[&str]| {
        home.write("app/.github/devart.yml", file.to_string())?;
        run(
            hosts.apply_to(&program::path("devart")?),
            &home,
            "app",
            options,
        )
    };
    let get = |host: &str| format!("curl -fsS --noproxy '' http://{host}:{port}/");

    let all = ["a.example", "localhost", "127.0.0.1", &address];
    let setup = all.map(|it| format!("if {}; then exit 1; fi", get(it)));
    let printed = check(json!({"setup": setup.join("\n")}), &["--discover-egress"])?.ok();
    for text in [
        format!("refused a.example:{port}: a.example resolves to {address}, which is not a public"),
        format!("refused localhost:{port}"),
        format!("--egress {address}:{port}"),
        "reached no host".to_owned(),
    ] {
        assert!(printed.stdout.contains(&text), "{}", printed.stdout);
    }

    let own = format!("--egress={address}:{port}");
    let file = |last| json!({"setup": get("a.example"), "verify": {"a": get("B.example") + last}});
    check(file(""), &[&own])?.refused(&format!("add --egress a.example:{port}"));
    let failed = check(file("; exit 3"), &[&own, "--discover-egress"])?.refused("status: 3");
    let flags =
        format!("--egress {address}:{port} --egress a.example:{port} --egress b.example:{port}");
    assert!(failed.stdout.contains(&flags), "{}", failed.stdout);
    check(file(""), &Vec::from_iter(flags.split(' ')))?.ok();

    for secret in ["--secret=A=12345678", "--env=NPM_TOKEN=12345678"] {
        check(file(""), &["--discover-egress", secret])?.refused("cannot be used with");
    }
    let runner = ["agent", "run", "--discover-egress", "--", "true"];
    cli::run(&mut cli::without_database(&home, &runner)?)?.refused("unexpected argument");
    Ok(())
}
