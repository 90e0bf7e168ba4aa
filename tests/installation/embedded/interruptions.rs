//! Kills, Ctrl-C, two commands at once, taken ports and other versions.

use anyhow::Result;

use super::{DATA, Newcomer, assert_has};

/// Kills the supervisor and the processes that it has recorded.
const KILL: &str = r#"run=~/.local/share/devart/.devart/run
    kill -9 $(head -1 "$run/supervisor.pid") $(grep -o '"pid": [0-9]*' "$run/parts.json" | cut -c8-)"#;

#[tokio::test(flavor = "multi_thread")]
async fn one_installation_outlasts_kills_a_taken_port_and_other_versions() -> Result<()> {
    let it = Newcomer::new().await?;
    for (awaited, pause, kill) in [
        ("state/postgres/draft-*/base", 0, ""),
        ("log/postgres.log", 2, KILL),
    ] {
        it.out(&format!(
            "setsid devart up >/dev/null 2>&1 & until ls {DATA}/.devart/{awaited} >/dev/null 2>&1; do sleep 0.02; done
             sleep {pause}; kill -9 -- -$!; {kill}"
        ))?;
    }
    it.out("devart up >~/first & devart up >~/second; wait $!; cmp ~/first ~/second; devart task create Kept")?;
    let port = format!(". {DATA}/.devart/env; echo $API_BIND");
    let bind = it.out(&format!("{port}; {KILL}"))?;
    let _taken = crate::support::wait::eventually("the port is free", async || {
        std::net::TcpListener::bind(bind.trim()).ok()
    })
    .await;
    assert_has(&it.out("devart up; devart task list")?, &["Kept"]);
    assert_ne!(it.out(&port)?, bind);

    let version = format!("{DATA}/.devart/state/version");
    it.sh(&format!("echo 99.0.0 >{version}; devart up"))?
        .refused("Use the newer archive");
    let upgraded = it
        .sh(&format!(
            "echo 0.0.1 >{version}; devart up; devart task list"
        ))?
        .ok();
    assert_has(&upgraded.stdout, &["Kept"]);
    it.out(&format!(
        "test -s {DATA}/backups/0.0.1/postgres/data/PG_VERSION"
    ))?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn two_first_commands_follow_their_own_work_and_ctrl_c_pays_nothing_twice() -> Result<()> {
    let it = Newcomer::new().await?;
    let both = it.out(
        "mkdir ~/other; git clone -q . ~/other/shop; echo 'sed -i s/1.005/2/ shop.py' >~/fix.sh
         (cd ~/other/shop; OPENAI_API_KEY= devart assign --script ~/fix.sh --yes >~/scripted) & scripted=$!
         devart assign Explain --yes >~/explained & devart assign Round --yes >~/rounded
         wait $! && wait $scripted; grep -c '^+# In cents' ~/explained; ! grep -q 'In cents' ~/rounded
         grep -h '^+TOTAL' ~/{explained,rounded,scripted}",
    )?;
    assert_eq!(both, "1\n+TOTAL = 1.01\n+TOTAL = 1.01\n+TOTAL = 2\n");

    let calls = it.provider.served().calls;
    let gates = it.root.path().join("gates");
    std::fs::create_dir(&gates)?;
    let id = it.out(&format!(
        "set -m; devart assign Slowly --yes --mount {0} --env GATE={0}/open >~/slow 2>~/errors &
         until devart task logs \"$(head -1 ~/slow)\" 2>&1 | grep -q Thinking; do kill -0 $!; sleep 0.2; done
         kill -INT $!; wait $! && exit 1; grep -q -- --resume ~/errors; head -1 ~/slow",
        gates.display()
    ))?;
    std::fs::write(gates.join("open"), "")?;
    let resumed = it.out(&format!("devart down; cd; devart assign --resume {id}"))?;
    assert_has(&resumed, &["+TOTAL = 1.01"]);
    assert_eq!(it.provider.served().calls, calls + 1);
    Ok(())
}
