//! What a sandboxed command can reach.

use anyhow::{Context, Result};
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};

use super::{output, shell};
use crate::runner::World;
use crate::sandboxes::local::egress::{address, serve};

const SERVICES: &str = r#"
curl -fsS -o /dev/null -H "Authorization: Bearer $DEVART_TASK_TOKEN" \
    $DEVART_API_URL/api/tasks/$DEVART_TASK_ID
curl -fsS -o /dev/null -H "Authorization: Bearer $OPENAI_API_KEY" $OPENAI_BASE_URL/models
"#;

async fn server() -> Result<u16> {
    let listener = TcpListener::bind("0.0.0.0:0").await?;
    let port = listener.local_addr()?.port();
    tokio::spawn(serve(listener));
    Ok(port)
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn command_reaches_only_devart_its_egress_and_its_own_server() -> Result<()> {
    let world = World::start().await?;
    let host = address().context("this machine has no address but loopback")?;
    let (listed, other) = (format!("{host}:{}", server().await?), server().await?);
    let _runner = shell(&world, &["--egress", &listed])?.spawn()?;
    let script = format!("{SERVICES} curl -fsS {listed}");
    assert_eq!(output(&world, &script).await?, "reached");

    let script = format!(
        "for host in {host} 127.0.0.1; do for direct in '*' ''
         do curl -fs --noproxy \"$direct\" $host:{other} || printf 'no '; done; done"
    );
    assert_eq!(output(&world, &script).await?, "no no no no ");
    let script = "printf own >page; python3 -m http.server 1234 >&2 &
                  until curl -fs 127.0.0.1:1234/page; do sleep 0.1; done
                  getent hosts localhost >&2; curl -fsS localhost:1234/page";
    assert_eq!(output(&world, script).await?, "ownown");
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn an_api_at_a_private_address_needs_no_egress() -> Result<()> {
    let world = World::start().await?;
    let host = address().context("this machine has no address but loopback")?;
    let listener = TcpListener::bind((host, 0)).await?;
    let url = format!("http://{}", listener.local_addr()?);
    let api = world.api.url.replace("http://", "");
    tokio::spawn(async move {
        while let Ok((mut client, _)) = listener.accept().await {
            let connecting = TcpStream::connect(api.clone());
            tokio::spawn(
                async move { copy_bidirectional(&mut client, &mut connecting.await?).await },
            );
        }
    });
    let _runner = shell(&world, &[])?.env("DEVART_API_URL", url).spawn()?;
    output(&world, SERVICES).await.map(drop)
}
