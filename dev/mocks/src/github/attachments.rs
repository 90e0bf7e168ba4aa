//! The files that users attach to texts. Only a text's HTML has an address that serves one.

use std::collections::BTreeMap;

use axum::response::{IntoResponse, Redirect, Response};
use hyper::StatusCode;
use serde_json::{Value, json};

const ADDRESS: &str = "https://github.com/user-attachments/assets/";
const SIGNATURE: &str = "jwt=signed&expires=300";

/// What an attachment's signed address responds with.
pub enum Attachment {
    /// The file.
    Content(Vec<u8>),
    /// A redirect to this address.
    Moved(String),
}

#[derive(Default)]
pub struct Attachments(BTreeMap<String, Attachment>);

impl Attachments {
    /// Returns the address that GitHub's editor puts into the text.
    pub fn add(&mut self, attachment: Attachment) -> String {
        let id = format!("{:08x}-a6d4-4d84-9bec-79a39001f9ca", self.0.len());
        self.0.insert(id.clone(), attachment);
        format!("{ADDRESS}{id}")
    }

    /// Adds `body_html` to a text or to each of a list. It has only the pictures.
    pub fn render(&self, texts: &mut Value, host: &str) {
        if let Some(list) = texts.as_array_mut() {
            list.iter_mut().for_each(|it| self.render(it, host));
        } else if let Some(body) = texts["body"].as_str() {
            let is_shown = |id: &&String| {
                let forms = [format!("]({ADDRESS}{id})"), format!("src=\"{ADDRESS}{id}")];
                forms.iter().any(|it| body.contains(it))
            };
            let query = SIGNATURE.replace('&', "&amp;");
            let image =
                |id| format!(r#"<img alt="" src="http://{host}/_pictures/1-{id}?{query}">"#);
            let html = String::from_iter(self.0.keys().filter(is_shown).map(image));
            texts["body_html"] = json!(html);
        }
    }

    /// The storage refuses GitHub's tokens.
    pub fn serve(&self, name: &str, query: Option<&str>, has_token: bool) -> Response {
        let is_allowed = query == Some(SIGNATURE) && !has_token;
        let id = name.strip_prefix("1-").filter(|_| is_allowed);
        match id.and_then(|it| self.0.get(it)) {
            Some(Attachment::Content(content)) => content.clone().into_response(),
            Some(Attachment::Moved(to)) => Redirect::temporary(to).into_response(),
            None => StatusCode::NOT_FOUND.into_response(),
        }
    }
}
