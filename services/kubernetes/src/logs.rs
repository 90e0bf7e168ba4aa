//! Reads a sandbox's log.

use std::io;

use bytes::Bytes;
use devart_kit::sandbox::{Logs, LogsWanted, RunnerError};
use futures::{AsyncReadExt, StreamExt, stream};
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::LogParams;
use uuid::Uuid;

use crate::manifest::CONTAINER;
use crate::refusal::in_words;

/// The chunk size.
const PIECE: usize = 16 * 1024;

/// Streams the log of a sandbox's pod.
///
/// # Errors
/// When there is no such pod, or it has not started.
pub async fn read(pods: &Api<Pod>, id: Uuid, wanted: LogsWanted) -> Result<Logs, RunnerError> {
    let wanted = LogParams {
        container: Some(CONTAINER.to_owned()),
        follow: wanted.follow,
        tail_lines: wanted.tail_lines.map(i64::from),
        ..LogParams::default()
    };
    let log = pods.log_stream(&id.to_string(), &wanted).await;
    let log = Box::pin(log.map_err(|error| match error {
        kube::Error::Api(status) if status.code == 404 => RunnerError::NotFound,
        // The container has not started yet.
        kube::Error::Api(status) if status.code == 400 => RunnerError::WrongState(status.message),
        error => in_words(error),
    })?);
    let pieces = stream::try_unfold(log, async |mut log| {
        let mut piece = vec![0; PIECE];
        let length = log.read(&mut piece).await?;
        piece.truncate(length);
        Ok::<_, io::Error>((length > 0).then(|| (Bytes::from(piece), log)))
    });
    Ok(pieces.boxed())
}
