//! Links to pages of the console.

use std::str::FromStr;

use url::Url;
use uuid::Uuid;

/// The console's address.
#[derive(Debug, Clone)]
pub struct Links(String);

impl Links {
    /// The URL of an approval request in the inbox.
    pub fn approval(&self, project: Option<&str>, id: Uuid) -> String {
        self.page(project.unwrap_or("default"), &format!("/inbox?item={id}"))
    }

    /// The URL of a page, such as `/tasks/ID`, in the project of this name.
    pub fn page(&self, project: &str, path: &str) -> String {
        match project {
            "default" => format!("{}{path}", self.0),
            _ => format!("{}/p/{project}{path}", self.0),
        }
    }
}

impl FromStr for Links {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let url = Url::parse(text).ok();
        url.filter(|url| matches!(url.scheme(), "http" | "https"))
            .map(|url| Self(url.as_str().trim_end_matches('/').to_owned()))
            .ok_or("API_PUBLIC_URL must be an http:// or https:// URL")
    }
}
