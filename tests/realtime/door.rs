//! WebSockets through the API: somebody else answers behind it, and what they say is theirs.

use anyhow::Result;
use devart_stack::ports;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::support::Database;
use crate::support::api::Api;

const PATH: &str = "/realtime/v1/websocket?apikey=k&vsn=2.0.0";

/// An API, and the listener of whoever is behind it.
async fn api_before_a_server(db: &Database) -> Result<(Api, TcpListener)> {
    let server = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}", server.local_addr()?);
    let settings = [("REALTIME_URL", url.as_str())];
    let api = Api::start_with(&db.authenticator_url(), &settings).await?;
    Ok((api, server))
}

/// A connection on which a browser has asked for a WebSocket.
async fn browser(api: &Api) -> Result<TcpStream> {
    let mut browser = TcpStream::connect(api.url.trim_start_matches("http://")).await?;
    let head = format!(
        "GET {PATH} HTTP/1.1\r\nhost: console\r\norigin: http://console\r\nconnection: Upgrade\r\n\
         upgrade: websocket\r\nsec-websocket-version: 13\r\nsec-websocket-key: a2V5\r\n\
         cookie: secret\r\nx-forwarded-for: 192.0.2.1\r\n\r\n"
    );
    browser.write_all(head.as_bytes()).await?;
    Ok(browser)
}

async fn head(stream: &mut TcpStream) -> Result<String> {
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        head.push(stream.read_u8().await?);
    }
    Ok(String::from_utf8(head)?)
}

#[tokio::test]
async fn proxy_relays_both_directions_until_the_api_stops() -> Result<()> {
    let db = Database::create().await?;
    let (mut api, server) = api_before_a_server(&db).await?;
    let mut browser = browser(&api).await?;
    let (mut server, _) = server.accept().await?;
    let asked = head(&mut server).await?.to_lowercase();
    assert!(
        asked.starts_with(&format!("get {PATH} http/1.1")),
        "{asked}"
    );
    for line in [
        "host: console",
        "sec-websocket-key: a2v5",
        "x-forwarded-for: 127.0.0.1",
    ] {
        assert!(
            asked.contains(&format!("\r\n{line}\r\n")),
            "{line}: {asked}"
        );
    }
    assert!(
        !asked.contains("secret") && !asked.contains("192.0.2.1"),
        "{asked}"
    );
    let answer = "HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: websocket\r\n\
                  sec-websocket-accept: yes\r\n\r\nhello";
    server.write_all(answer.as_bytes()).await?;
    let answer = head(&mut browser).await?;
    assert!(answer.starts_with("HTTP/1.1 101 "), "{answer}");
    assert!(answer.contains("sec-websocket-accept: yes\r\n"), "{answer}");
    let mut heard = [0; 5];
    browser.read_exact(&mut heard).await?;
    assert_eq!(&heard, b"hello");
    browser.write_all(b"hello").await?;
    server.read_exact(&mut heard).await?;
    assert_eq!(&heard, b"hello");
    api.ask_to_stop();
    assert_eq!(browser.read(&mut heard).await?, 0);
    assert_eq!(server.read(&mut heard).await?, 0);
    drop(browser);
    assert!(api.wait_for_end().await.success());
    Ok(())
}

#[tokio::test]
async fn a_refusal_is_passed_on() -> Result<()> {
    let db = Database::create().await?;
    let (api, server) = api_before_a_server(&db).await?;
    let mut browser = browser(&api).await?;
    let (mut server, _) = server.accept().await?;
    head(&mut server).await?;
    let refusal = "HTTP/1.1 401 Unauthorized\r\ncontent-type: application/json\r\n\
                   content-length: 2\r\n\r\n{}";
    server.write_all(refusal.as_bytes()).await?;
    let answer = head(&mut browser).await?;
    assert!(answer.starts_with("HTTP/1.1 401 "), "{answer}");
    assert!(
        answer.contains("content-type: application/json\r\n"),
        "{answer}"
    );
    let mut body = [0; 2];
    browser.read_exact(&mut body).await?;
    assert_eq!(&body, b"{}");
    Ok(())
}

#[tokio::test]
async fn api_reports_an_unreachable_realtime_service() -> Result<()> {
    let db = Database::create().await?;
    let nobody = format!("http://127.0.0.1:{}", ports::any_free()?);
    let supabase = ("SUPABASE_URL", "https://p.example.org");
    let cases: [(&[(&str, &str)], u16); 3] = [
        (&[("REALTIME_URL", &nobody)], 503),
        (&[("REALTIME_URL", "")], 404),
        (&[("REALTIME_URL", &nobody), supabase], 404),
    ];
    for (settings, status) in cases {
        let api = Api::start_with(&db.authenticator_url(), settings).await?;
        api.anonymous.get(PATH).await?.problem(status);
    }
    Ok(())
}
