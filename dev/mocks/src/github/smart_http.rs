//! Serves fetches over git's smart HTTP protocol, from `git upload-pack`.

use std::io::{self, Read};
use std::process::Stdio;

use axum::body::{Body, Bytes};
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use flate2::read::GzDecoder;
use futures::{StreamExt, stream};
use hyper::StatusCode;
use hyper::http::request::Parts;
use tokio::io::AsyncReadExt;
use tokio::process::Command;

use super::bare::file_with;
use super::text;
use super::world::World;

pub fn serve(world: &World, head: &Parts, body: &[u8]) -> io::Result<Response> {
    let (repository, route) = head.uri.path()[1..].split_once(".git/").unwrap_or_default();
    let found = world.by_any_name(repository);
    let repository = found.map_or(repository, |it| &it.name);
    let token = token(&text(&head.headers, "authorization"));
    let may_read = |token: &str| {
        world.grants.is_replicated(token)
            && world.grants.allows(token, repository, "contents", false)
    };
    let hosted = match found {
        Some(hosted) if hosted.is_public && (token.is_some() || !world.throttles_anonymous) => {
            hosted
        }
        Some(hosted) if token.as_deref().is_some_and(may_read) => hosted,
        _ if token.is_none() => {
            let challenge = [("www-authenticate", "Basic realm=\"GitHub\"")];
            return Ok((StatusCode::UNAUTHORIZED, challenge).into_response());
        }
        _ => return Ok((StatusCode::NOT_FOUND, "Repository not found.").into_response()),
    };
    let protocol = text(&head.headers, "git-protocol");
    let mut git = Command::from(hosted.bare.command());
    git.env("GIT_PROTOCOL", &protocol)
        .args(["upload-pack", "--stateless-rpc", "."]);
    let (kind, preamble) = match (route, head.uri.query()) {
        ("info/refs", Some("service=git-upload-pack")) => {
            git.arg("--advertise-refs");
            ("advertisement", "001e# service=git-upload-pack\n0000")
        }
        ("git-upload-pack", _) => ("result", ""),
        _ if hosted.is_read_only
            || hosted.is_outside_token
            || !token.is_some_and(|it| world.grants.allows(&it, repository, "contents", true)) =>
        {
            let refusal = "Write access to repository not granted.";
            return Ok((StatusCode::FORBIDDEN, refusal).into_response());
        }
        _ => return Ok((StatusCode::FORBIDDEN, "Push with POST /_actions.").into_response()),
    };
    let mut input = Vec::new();
    if text(&head.headers, "content-encoding") == "gzip" {
        GzDecoder::new(body).read_to_end(&mut input)?;
    } else {
        input.extend(body);
    }
    let output = git
        .stdin(file_with(&input)?)
        .stdout(Stdio::piped())
        .spawn()?
        .stdout;
    let output = output.ok_or_else(|| io::Error::other("git has no output"))?;
    let chunks = stream::try_unfold(output, |mut output| async {
        let mut chunk = Vec::with_capacity(64 << 10);
        let length = output.read_buf(&mut chunk).await?;
        io::Result::Ok((length > 0).then(|| (Bytes::from(chunk), output)))
    });
    let body = Body::from_stream(stream::iter([Ok(Bytes::from(preamble))]).chain(chunks));
    Ok((
        [(
            "content-type",
            format!("application/x-git-upload-pack-{kind}"),
        )],
        body,
    )
        .into_response())
}

/// GitHub's git servers refuse bearer tokens.
fn token(authorization: &str) -> Option<String> {
    let login = BASE64_STANDARD
        .decode(authorization.strip_prefix("Basic ")?)
        .ok()?;
    Some(str::from_utf8(&login).ok()?.split_once(':')?.1.to_owned())
}
