//! Compressed requests.

use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use ruzstd::encoding::{CompressionLevel, compress_to_vec};

use super::*;
use crate::support::http::send;

fn gzip(bytes: &[u8]) -> Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(bytes)?;
    Ok(encoder.finish()?)
}

async fn post(client: &Http, encoding: &str, body: Vec<u8>) -> Result<Answer> {
    let request = client.request(Method::POST, RESPONSES);
    send(request.header("content-encoding", encoding).body(body)).await
}

#[tokio::test]
async fn compressed_request_is_served_metered_and_limited_like_a_plain_one() -> Result<()> {
    let world = World::start().await?;
    let body = request(RESPONSES, &"Grüße. ".repeat(100));
    let plain = body.to_string().into_bytes();
    for (encoding, bytes) in [
        ("gzip", gzip(&plain)?),
        (
            "ZSTD",
            compress_to_vec(&plain[..], CompressionLevel::Fastest),
        ),
        ("gzip", plain.clone()),
        ("utf-8", plain.clone()),
    ] {
        post(&world.client, encoding, bytes).await?.expect(200);
        assert_eq!(world.sent()["input"], body["input"], "{encoding}");
        assert_eq!(stored(&world).await?.0, body, "{encoding}");
    }
    for (encoding, bytes, status, message) in [
        (
            "gzip",
            gzip(&vec![b' '; 1 << 20])?.repeat(33),
            413,
            "32 MiB",
        ),
        ("zstd", gzip(&plain)?, 400, "not valid zstd"),
        ("br", gzip(&plain)?, 415, "Use gzip or zstd"),
    ] {
        let answer = post(&world.client, encoding, bytes).await?;
        assert!(answer.text.contains(message), "{}", answer.said());
        answer.expect(status);
    }
    let stranger = world.client.with_token("dvk_unknown_key");
    post(&stranger, "zstd", gzip(&plain)?).await?.expect(401);
    assert_eq!(world.provider.served().calls, 4);
    assert_eq!(world.spent().await?, world.served_usd());
    Ok(())
}
