//! What a program in a sandbox sees and reaches.

use anyhow::Result;
use serde_json::json;
use tokio::net::TcpListener;

use super::World;

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn sandbox_has_no_network_access() -> Result<()> {
    let world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    // It is there for everybody else on this machine.
    let server = TcpListener::bind("0.0.0.0:0").await?;
    let port = server.local_addr()?.port();
    for host in ["127.0.0.1", "192.0.2.1", "example.com"] {
        let url = format!("http://{host}:{port}/");
        let command = ["curl", "--max-time", "20", &url];
        let outcome = world.machine.run(id, &command).await?;
        assert_ne!(outcome["exit_code"], 0, "{url}");
    }
    // A network of its own does not hold these: the host of a virtual machine, and packets.
    for family in [40, 17] {
        let script = format!("import socket; socket.socket({family}, socket.SOCK_DGRAM)");
        let outcome = world.machine.run(id, &["python3", "-c", &script]).await?;
        let refusal = outcome["stderr"].as_str().expect("text");
        assert!(refusal.contains("not supported"), "{outcome}");
    }
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn sandbox_writes_only_its_own_files() -> Result<()> {
    let world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    let places = "/ /usr /usr/bin /etc /dev /run /devart /proc/sys/kernel";
    let script = format!("for it in {places}; do touch $it/mine 2>/dev/null && echo $it; done; :");
    assert_eq!(world.machine.sh(id, &script).await?, "");
    let script = "for it in /work /tmp /dev/shm; do touch $it/mine && echo $it; done";
    assert_eq!(world.machine.sh(id, script).await?, "/work\n/tmp\n/dev/shm");
    let other = world.sandbox(json!({})).await?;
    assert_eq!(
        world
            .machine
            .sh(other, "ls /work /dev/shm | grep mine; :")
            .await?,
        ""
    );
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn sandbox_sees_no_other_process_or_secret_and_has_no_privileges() -> Result<()> {
    let world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    let environments = world
        .machine
        .sh(id, "cat /proc/[0-9]*/environ | tr '\\0' '\\n'")
        .await?;
    assert!(environments.contains("DEVART_SANDBOX_ID"), "{environments}");
    for secret in ["BRIDGE_", "SANDBOX_SECRET", "postgres", "RUST_LOG"] {
        assert!(!environments.contains(secret), "{environments}");
    }
    // Bubblewrap, the first process, the shell, ls and wc.
    let seen = world.machine.sh(id, "ls -d /proc/[0-9]* | wc -l").await?;
    assert!(seen.parse::<u32>()? <= 5, "{seen}");
    let rights = world
        .machine
        .sh(id, "grep CapEff /proc/self/status; id -u")
        .await?;
    assert_eq!(rights, "CapEff:\t0000000000000000\n65534");
    for way_out in [
        "unshare --user true",
        "unshare --mount true",
        "chroot / true",
    ] {
        let outcome = world.machine.run(id, &["sh", "-c", way_out]).await?;
        assert_ne!(outcome["exit_code"], 0, "{way_out}");
    }
    Ok(())
}

/// Says into which of the processes that make the sandbox it gets.
const BURGLAR: &str = "
import ctypes
libc = ctypes.CDLL(None)
found = []
for it in (1, 2):
    if libc.ptrace(16, it, None, None) == 0:
        found.append(('attached', it))
    if libc.process_vm_readv(it, None, 0, None, 0, 0) == 0:
        found.append(('read', it))
    try:
        open(f'/proc/{it}/mem', 'r+b')
        found.append(('opened', it))
    except OSError:
        pass
print(found)
";

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn sandbox_cannot_attach_to_unconfined_processes() -> Result<()> {
    let world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    let outcome = world.machine.run(id, &["python3", "-c", BURGLAR]).await?;
    assert_eq!(outcome["stdout"], "[]\n", "{outcome}");
    // A program may look into what it has begun itself.
    let own = "
import ctypes, os, signal, time
child = os.fork()
if child == 0:
    time.sleep(60)
print(ctypes.CDLL(None).ptrace(16, child, None, None))
os.kill(child, signal.SIGKILL)
";
    let outcome = world.machine.run(id, &["python3", "-c", own]).await?;
    assert_eq!(outcome["stdout"], "0\n", "{outcome}");
    Ok(())
}
