//! Reads and decompresses a request's body, within limits of size and time.

use std::io::{self, Read};
use std::time::Duration;

use axum::body::Body;
use axum::http::header::CONTENT_ENCODING;
use axum::http::{HeaderMap, StatusCode};
use flate2::bufread::MultiGzDecoder;
use http_body_util::BodyExt;
use ruzstd::decoding::StreamingDecoder;
use tokio::sync::Semaphore;

use crate::error::GatewayError;

pub const LARGEST_BODY: usize = 32 * 1024 * 1024;

/// A larger body is read this far and discarded: most clients read no response until they have sent
/// everything, and would see a broken connection instead of the error.
const MOST_DISCARDED: usize = 8 * LARGEST_BODY;

const TIMEOUT: Duration = Duration::from_secs(120);

/// Limits the cores that decompress, since a few kilobytes can expand to the largest body.
static DECODERS: Semaphore = Semaphore::const_new(2);

pub async fn read(body: Body) -> Result<Vec<u8>, GatewayError> {
    tokio::time::timeout(TIMEOUT, receive(body))
        .await
        .map_err(|_| GatewayError::invalid_request("Timed out reading the request body."))?
}

/// Reads a body that may be compressed. If it is, `authenticate` runs first, so that a client
/// without a valid key cannot occupy more memory than it sends.
pub async fn read_decoded<T>(
    headers: &HeaderMap,
    body: Body,
    authenticate: impl Future<Output = Result<T, GatewayError>>,
) -> Result<Vec<u8>, GatewayError> {
    let bytes = read(body).await?;
    // Some clients put a charset in this header, and some proxies keep it after decompressing.
    let encoding = headers.get(CONTENT_ENCODING);
    let Some(encoding) = encoding.filter(|_| str::from_utf8(&bytes).is_err()) else {
        return Ok(bytes);
    };
    let encoding = encoding.to_str().unwrap_or_default().to_ascii_lowercase();
    authenticate.await?;
    let permit = DECODERS.acquire().await;
    let decoded = tokio::task::spawn_blocking(move || {
        let _permit = permit;
        decode(&encoding, bytes, LARGEST_BODY)
    });
    decoded
        .await
        .map_err(|_| GatewayError::invalid_request("The body cannot be decompressed."))?
}

async fn receive(mut body: Body) -> Result<Vec<u8>, GatewayError> {
    if axum::body::HttpBody::size_hint(&body).lower() > MOST_DISCARDED as u64 {
        return Err(too_large());
    }
    let expected = axum::body::HttpBody::size_hint(&body).lower().min(1 << 20);
    let (mut bytes, mut length) = (Vec::with_capacity(expected as usize), 0);
    while length <= MOST_DISCARDED
        && let Some(frame) = body.frame().await
    {
        let frame =
            frame.map_err(|_| GatewayError::invalid_request("The request body is incomplete."))?;
        let data = frame.into_data().unwrap_or_default();
        length += data.len();
        match length <= LARGEST_BODY {
            true => bytes.extend_from_slice(&data),
            false => bytes = Vec::new(),
        }
    }
    (length <= LARGEST_BODY)
        .then_some(bytes)
        .ok_or_else(too_large)
}

fn decode(encoding: &str, bytes: Vec<u8>, limit: usize) -> Result<Vec<u8>, GatewayError> {
    let decoded = match encoding {
        "identity" => Ok(bytes),
        "gzip" | "x-gzip" => decode_gzip(&bytes, limit + 1),
        "zstd" => decode_zstd(&bytes, limit + 1),
        _ => {
            let message =
                format!("Content-Encoding {encoding:.40} is not supported. Use gzip or zstd.");
            let status = StatusCode::UNSUPPORTED_MEDIA_TYPE;
            return Err(GatewayError::new(status, "unsupported_encoding", message));
        }
    };
    match decoded {
        Ok(body) if body.len() > limit => Err(too_large()),
        Ok(body) => Ok(body),
        Err(error) => Err(GatewayError::invalid_request(format!(
            "The body is not valid {encoding}: {error}"
        ))),
    }
}

fn decode_gzip(bytes: &[u8], most: usize) -> io::Result<Vec<u8>> {
    let mut body = Vec::new();
    MultiGzDecoder::new(bytes)
        .take(most as u64)
        .read_to_end(&mut body)?;
    Ok(body)
}

fn decode_zstd(mut bytes: &[u8], most: usize) -> io::Result<Vec<u8>> {
    let mut body = Vec::new();
    while !bytes.is_empty() && body.len() < most {
        let mut frame = StreamingDecoder::new(&mut bytes).map_err(io::Error::other)?;
        let room = (most - body.len()) as u64;
        frame.by_ref().take(room).read_to_end(&mut body)?;
        let stated = frame.decoder.get_checksum_from_data();
        if body.len() < most
            && stated.is_some()
            && stated != frame.decoder.get_calculated_checksum()
        {
            return Err(io::Error::other("its checksum does not match"));
        }
    }
    Ok(body)
}

fn too_large() -> GatewayError {
    let message = "The request is larger than 32 MiB.";
    GatewayError::new(StatusCode::PAYLOAD_TOO_LARGE, "request_too_large", message)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// "ab" 500 times, from zlib and from libzstd.
    const SAMPLES: [(&str, &str); 2] = [
        (
            "gzip",
            "1f8b08000000000002034b4c4a1c85a370140e73080048c5c757e8030000",
        ),
        ("zstd", "28b52ffd64e8024d00001061620100e3ab1c1695ed709d"),
    ];

    fn samples() -> [(&'static str, Vec<u8>); 2] {
        SAMPLES.map(|(encoding, bytes)| (encoding, hex::decode(bytes).expect("hex")))
    }

    fn decoded(encoding: &str, bytes: &[u8], limit: usize) -> Result<Vec<u8>, u16> {
        decode(encoding, bytes.to_vec(), limit).map_err(|it| it.status.as_u16())
    }

    #[test]
    fn size_limit_applies_to_all_decompressed_frames() {
        for (encoding, bytes) in samples() {
            let twice = bytes.repeat(2);
            assert_eq!(decoded(encoding, &twice, 2000), Ok(b"ab".repeat(1000)));
            for limit in [10, 999, 1000, 1999] {
                assert_eq!(decoded(encoding, &twice, limit), Err(413), "{encoding}");
            }
        }
    }

    #[test]
    fn damaged_body_is_refused_or_decoded_correctly() {
        for (encoding, bytes) in samples() {
            for at in 1..bytes.len() {
                assert_eq!(decoded(encoding, &bytes[..at], 2000), Err(400));
                let mut changed = bytes.clone();
                changed[at] ^= 1;
                if let Ok(body) = decoded(encoding, &changed, 2000) {
                    assert_eq!(body, b"ab".repeat(500), "{encoding} at {at}");
                }
            }
        }
    }
}
