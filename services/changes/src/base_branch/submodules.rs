//! The submodules of a base branch.

use futures::future::try_join_all;
use serde::Serialize;

use super::gitmodules;
use crate::host::Host;
use crate::proposal::CONCURRENT_READS;
use crate::proposal::trees::Trees;
use crate::refusal::Refusal;

pub const PATH: &str = ".gitmodules";

/// Enough for 200 submodules.
const LARGEST_FILE: usize = 32 << 10;

#[derive(Serialize)]
pub struct Submodule {
    pub path: String,
    pub url: String,
    #[serde(flatten)]
    pub origin: Origin,
}

#[derive(Serialize)]
#[serde(untagged)]
pub enum Origin {
    Github { repository: String, is_public: bool },
    Unsupported { problem: &'static str },
}

pub async fn read(host: &impl Host, trees: &Trees) -> Result<Vec<Submodule>, Refusal> {
    let Some(file) = trees.file(PATH).filter(|it| it.is_regular_file()) else {
        return Ok(Vec::new());
    };
    if file.size > LARGEST_FILE {
        let problem = "No submodule is fetched until .gitmodules is smaller than 32 KiB.";
        return Ok(vec![Submodule {
            path: PATH.to_owned(),
            url: String::new(),
            origin: Origin::Unsupported { problem },
        }]);
    }
    // Postgres cannot store NUL.
    let text = String::from_utf8_lossy(&host.blob(&file.id).await?).replace('\0', "\u{fffd}");
    let mut submodules = Vec::new();
    for batch in gitmodules::parse(&text).chunks(CONCURRENT_READS) {
        let described = batch.iter().map(|(path, url)| host.submodule(path, url));
        submodules.extend(try_join_all(described).await?);
    }
    Ok(submodules)
}
