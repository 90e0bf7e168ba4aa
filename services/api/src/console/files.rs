//! Serves the console's embedded files.

use std::collections::HashMap;
use std::sync::{LazyLock, OnceLock};

use axum::body::Body;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use axum::response::{Html, IntoResponse, Response};
use include_dir::{Dir, include_dir};
use sha2::{Digest, Sha256};

static DIST: Dir<'static> = include_dir!("$CARGO_MANIFEST_DIR/../../dashboards/console/dist");

/// All files by path, including the compressed variants.
static FILES: LazyLock<HashMap<&'static str, File>> = LazyLock::new(|| {
    let files = files_in(&DIST).into_iter();
    let named = files.filter_map(|it| Some((it.path().to_str()?, File::new(it.contents()))));
    named.collect()
});

/// Content encodings and their file suffixes, best first (`dashboards/console/compress.mjs`).
const COMPRESSED: [(&str, &str); 2] = [("br", ".br"), ("gzip", ".gz")];

/// Files in this folder have a content hash in their names, so they never change.
pub const HASHED: &str = "assets/";

struct File {
    bytes: &'static [u8],
    tag: OnceLock<HeaderValue>,
}

impl File {
    fn new(bytes: &'static [u8]) -> Self {
        let tag = OnceLock::new();
        Self { bytes, tag }
    }

    /// The ETag. It is computed at first use, because hashing every file would slow the start.
    fn tag(&self) -> &HeaderValue {
        self.tag.get_or_init(|| {
            let hash = hex::encode(&Sha256::digest(self.bytes)[..16]);
            HeaderValue::from_str(&format!("\"{hash}\"")).expect("digits and letters")
        })
    }
}

fn files_in(folder: &'static Dir<'static>) -> Vec<&'static include_dir::File<'static>> {
    let below = folder.dirs().flat_map(files_in);
    folder.files().chain(below).collect()
}

/// Whether there is a file at a path.
pub fn has(path: &str) -> bool {
    FILES.contains_key(path)
}

/// `index.html` for a console that is served below `base_path`. The page is the only file with
/// absolute paths; scripts and styles refer to each other by relative ones.
pub fn page_below(base_path: &str) -> Option<Response> {
    let page = String::from_utf8_lossy(FILES.get("index.html")?.bytes);
    let page = page.replace("=\"/", &format!("=\"{base_path}/"));
    Some(([(header::CACHE_CONTROL, "no-cache")], Html(page)).into_response())
}

/// Returns the file at `path`, compressed if the browser accepts that, or 304 if it is cached.
pub fn answer(path: &str, asked: &HeaderMap) -> Option<Response> {
    let media_type = media_type(path)?;
    let whole = FILES.get(path)?;
    let smaller = COMPRESSED.iter().find_map(|(encoding, suffix)| {
        let file = FILES.get(format!("{path}{suffix}").as_str())?;
        takes(asked, encoding).then_some((file, *encoding))
    });
    let file = smaller.map_or(whole, |(file, _)| file);
    let mut response = match knows(asked, file.tag()) {
        true => StatusCode::NOT_MODIFIED.into_response(),
        false => whole_answer(file, media_type, smaller.map(|(_, encoding)| encoding)),
    };
    let headers = response.headers_mut();
    headers.insert(header::ETAG, file.tag().clone());
    headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
    let lifetime = match path.starts_with(HASHED) {
        true => "public, max-age=31536000, immutable",
        false => "no-cache",
    };
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static(lifetime));
    Some(response)
}

fn whole_answer(file: &File, media_type: HeaderValue, encoding: Option<&'static str>) -> Response {
    let mut response = Body::from(file.bytes).into_response();
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, media_type);
    if let Some(encoding) = encoding {
        let encoding = HeaderValue::from_static(encoding);
        headers.insert(header::CONTENT_ENCODING, encoding);
    }
    response
}

/// The media type for a file name. The console's text files are in UTF-8.
fn media_type(path: &str) -> Option<HeaderValue> {
    let name = mime_guess::from_path(path).first_raw()?;
    match name.starts_with("text/") {
        true => format!("{name}; charset=utf-8").parse().ok(),
        false => Some(HeaderValue::from_static(name)),
    }
}

/// The items of a comma-separated header.
pub fn listed(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &str> {
    let values = headers.get_all(name).into_iter();
    let values = values.filter_map(|value| value.to_str().ok());
    values.flat_map(|value| value.split(',')).map(str::trim)
}

fn takes(asked: &HeaderMap, encoding: &str) -> bool {
    listed(asked, header::ACCEPT_ENCODING).any(|it| {
        let (name, weight) = it.split_once(';').unwrap_or((it, "q=1"));
        let weight = weight.trim().strip_prefix("q=");
        let is_refused = weight.and_then(|it| it.parse().ok()) == Some(0.0_f32);
        name.trim() == encoding && !is_refused
    })
}

/// Whether If-None-Match contains this ETag. A proxy may have turned it into a weak one.
fn knows(asked: &HeaderMap, tag: &HeaderValue) -> bool {
    let mut known = listed(asked, header::IF_NONE_MATCH);
    known.any(|it| it.trim_start_matches("W/").as_bytes() == tag.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn asked(name: HeaderName, value: &'static str) -> HeaderMap {
        HeaderMap::from_iter([(name, HeaderValue::from_static(value))])
    }

    #[test]
    fn encoding_is_used_only_if_accepted() {
        let takes = |list| takes(&asked(header::ACCEPT_ENCODING, list), "br");
        assert!(takes("gzip, deflate, br, zstd"));
        assert!(takes("gzip;q=0.5, br;q=1.0"));
        for list in ["gzip", "br;q=0", "br; q=0.000", "brotli", ""] {
            assert!(!takes(list), "{list}");
        }
    }

    #[test]
    fn weak_etag_matches() {
        let tag = HeaderValue::from_static("\"a\"");
        let knows = |list| knows(&asked(header::IF_NONE_MATCH, list), &tag);
        assert!(knows("\"b\", W/\"a\""));
        assert!(knows("\"a\""));
        assert!(!knows("\"b\"") && !knows("a"));
    }

    #[test]
    fn every_built_file_can_be_asked_for() {
        let is_compressed = |path: &str| COMPRESSED.iter().any(|(_, end)| path.ends_with(end));
        for path in FILES.keys().filter(|path| !path.starts_with('.')) {
            assert!(is_compressed(path) || media_type(path).is_some(), "{path}");
        }
    }
}
