//! Fetches the pictures that a turn's message shows. An attachment's own address needs a user's
//! session, but the text's HTML has a signed address that needs no credential.

use std::collections::HashMap;
use std::sync::LazyLock;
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use futures::future::join_all;
use regex::Regex;
use reqwest::Url;
use reqwest::header::LOCATION;
use serde::Serialize;
use serde_json::Value;

use crate::downloads::{Downloads, failed};
use crate::refusal::{Kind, OfGithub, Refusal};
use crate::remote::Remote;

const MOST_PICTURES: usize = 8;
/// Model providers take no larger picture.
const LARGEST: usize = 5_000_000;
const MOST_REDIRECTS: usize = 3;
const TIMEOUT: Duration = Duration::from_secs(20);
/// After this many, the turn starts without a picture whose server fails.
const ATTEMPTS: u32 = 2;
/// Where github.com keeps attachments.
const HOSTS: [&str; 3] = [
    "private-user-images.githubusercontent.com",
    "user-images.githubusercontent.com",
    "github-production-user-asset-6210df.s3.amazonaws.com",
];

/// An attachment's address, with its id unless it is a file other than a picture or a video.
static ATTACHMENT: LazyLock<Regex> = LazyLock::new(|| {
    pattern(
        r#"(?x) https://[\w.-]+/user-attachments/files/\d+/[^\s"<>()]{1,200} |
        https://(?: [\w.-]+/(?: user-attachments/assets | [\w.-]+/[\w.-]+/assets/\d+ )/
            | (?:private-)?user-images\.githubusercontent\.com/\d+/\d+- )
        ([0-9a-f]{8} (?:-[0-9a-f]{4}){3} -[0-9a-f]{12}) (?:\.\w{1,5})?"#,
    )
});
static IMAGE: LazyLock<Regex> = LazyLock::new(|| pattern(r#"<img (?:[^>]*? )?src="([^"]+)""#));

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("a valid pattern")
}

/// The attachments of a message.
#[derive(Default)]
pub struct Attachments {
    pub pictures: Vec<Picture>,
    pub unfetched: usize,
    /// Continues the message, with a paragraph for each.
    pub notes: String,
}

/// An input file of the turn.
#[derive(Serialize)]
pub struct Picture {
    name: String,
    base64: String,
}

/// `sources` are the paths of the issue and of the lists from which the message was composed.
pub(super) async fn attachments(
    remote: &Remote<'_>,
    message: &str,
    sources: &[String],
    attempt: u32,
) -> Result<Attachments, Refusal> {
    let (mut found, all) = (Attachments::default(), addresses(message));
    let (first, others) = all.split_at(all.len().min(MOST_PICTURES));
    let ids = Vec::from_iter(first.iter().filter_map(|it| it.1));
    let signed = signed_addresses(remote, sources, &ids).await?;
    let downloads = first.iter().map(async |(_, id)| {
        let url = id.and_then(|id| signed.get(id).map(|url| (id, url)));
        let (id, url) = url.ok_or_else(|| Refusal::invalid("it is not a picture"))?;
        download(&remote.github.downloads, id, url.clone()).await
    });
    for ((address, _), outcome) in first.iter().zip(join_all(downloads).await) {
        match outcome {
            Ok(picture) => {
                found.notes += &format!("\n\n{address} is the attached file {}.", picture.name);
                found.pictures.push(picture);
            }
            Err(refusal) if refusal.kind == Kind::Failed && attempt < ATTEMPTS => {
                return Err(refusal);
            }
            Err(refusal) => {
                found.notes += &format!(
                    "\n\n{address} was not fetched ({refusal}). Do not guess its content, and ask \
                     if you need it."
                );
            }
        }
    }
    if !others.is_empty() {
        found.notes += &format!(
            "\n\nThe attachments after the first {MOST_PICTURES} were not fetched. Do not guess \
             their content."
        );
    }
    found.unfetched = all.len() - found.pictures.len();
    Ok(found)
}

/// Each attachment once, with its id.
fn addresses(message: &str) -> Vec<(&str, Option<&str>)> {
    let mut found: Vec<(&str, Option<&str>)> = Vec::new();
    for it in ATTACHMENT.captures_iter(message) {
        let (address, id) = (it.get_match().as_str(), it.get(1).map(|it| it.as_str()));
        let is_same = |known: &(&str, _)| known.0 == address || id.is_some() && known.1 == id;
        if !found.iter().any(is_same) {
            found.push((address, id));
        }
    }
    found
}

/// The first address for each id. Nobody knows an id before its upload, so that is the uploader's.
async fn signed_addresses<'a>(
    remote: &Remote<'_>,
    sources: &[String],
    ids: &[&'a str],
) -> Result<HashMap<&'a str, Url>, Refusal> {
    let mut signed = HashMap::new();
    for path in sources {
        if signed.len() == ids.len() {
            break;
        }
        let texts: Vec<Value> = remote.rendered(path).await?;
        let html = texts.iter().filter_map(|it| it["body_html"].as_str());
        let images = html.flat_map(|it| IMAGE.captures_iter(it));
        let urls = images.filter_map(|it| Url::parse(&it[1].replace("&amp;", "&")).ok());
        for url in urls {
            if let Some(id) = ids.iter().find(|it| url.path().contains(**it)) {
                signed.entry(*id).or_insert(url);
            }
        }
    }
    Ok(signed)
}

/// The errors do not have the address, which is a secret.
async fn download(downloads: &Downloads, id: &str, mut url: Url) -> Result<Picture, Refusal> {
    for _ in 0..=MOST_REDIRECTS {
        if !is_github(&url, &downloads.git_url) {
            return Err(Refusal::invalid("its address is not GitHub's"));
        }
        let request = downloads.client.get(url.clone()).timeout(TIMEOUT);
        let mut response = request.send().await.map_err(failed)?;
        let location = response.headers().get(LOCATION);
        let next = location.and_then(|it| url.join(it.to_str().ok()?).ok());
        if let Some(next) = next.filter(|_| response.status().is_redirection()) {
            url = next;
            continue;
        } else if !response.status().is_success() {
            return Err(Refusal::of_status(response.status()));
        }
        let mut content = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(failed)? {
            content.extend(&chunk[..]);
            if content.len() > LARGEST {
                return Err(Refusal::invalid("it is larger than 5 MB"));
            }
        }
        let extension = extension(&content)
            .ok_or_else(|| Refusal::invalid("it is not a PNG, JPEG, GIF or WebP picture"))?;
        return Ok(Picture {
            name: format!("picture-{id}.{extension}"),
            base64: BASE64_STANDARD.encode(content),
        });
    }
    Err(Refusal::invalid("it has too many redirects"))
}

/// GitHub Enterprise Server has attachments on its own host, or on its subdomain `media`.
fn is_github(url: &Url, server: &str) -> bool {
    let origin = url.origin().ascii_serialization();
    let is_known = |host: &&str| origin.strip_prefix("https://") == Some(*host);
    let own = Url::parse(server).map(|it| it.origin().ascii_serialization());
    url.username().is_empty()
        && (HOSTS.iter().any(is_known)
            || own.is_ok_and(|it| origin == it || origin == it.replacen("://", "://media.", 1)))
}

/// By the content, because providers refuse a picture whose declared type is wrong.
fn extension(content: &[u8]) -> Option<&'static str> {
    Some(match content {
        [0x89, b'P', b'N', b'G', ..] => "png",
        [0xff, 0xd8, 0xff, ..] => "jpg",
        [b'G', b'I', b'F', b'8', ..] => "gif",
        _ if content.starts_with(b"RIFF") && content.get(8..12) == Some(b"WEBP") => "webp",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "2d847f22-a6d4-4d84-9bec-79a39001f9ca";

    #[test]
    fn each_form_of_an_attachments_address_is_found_once() {
        for address in [
            format!("https://github.com/user-attachments/assets/{ID}"),
            format!("https://github.com/acme/app.js/assets/12/{ID}"),
            format!("https://user-images.githubusercontent.com/1/23-{ID}.png"),
        ] {
            let message = format!("![]({address}) <img src=\"{address}\">");
            assert_eq!(addresses(&message), [(address.as_str(), Some(ID))]);
        }
        let file = "https://github.com/user-attachments/files/7/crash.log";
        assert_eq!(addresses(&format!("[log]({file})")), [(file, None)]);
        assert_eq!(addresses(&format!("![](https://a.example/{ID}.png)")), []);
    }

    #[test]
    fn only_githubs_own_hosts_are_contacted() -> Result<(), Box<dyn std::error::Error>> {
        for (url, is_allowed) in [
            ("https://private-user-images.githubusercontent.com/a", true),
            ("https://git.example/storage/a", true),
            ("https://media.git.example/a", true),
            ("http://private-user-images.githubusercontent.com/a", false),
            ("https://user-images.githubusercontent.com:8443/a", false),
            ("https://raw.githubusercontent.com/a", false),
            ("https://git.example.other.example/a", false),
            ("https://git.example@other.example/a", false),
            ("https://user@git.example/a", false),
        ] {
            let found = is_github(&url.parse()?, "https://git.example");
            assert_eq!(found, is_allowed, "{url}");
        }
        Ok(())
    }
}
