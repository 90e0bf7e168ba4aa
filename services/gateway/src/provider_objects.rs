//! The ids of responses, threads, items, conversations, containers and files that a provider stores.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;
use uuid::Uuid;

use crate::conversation::digest;
use crate::request::ModelRequest;
use crate::usage::items;
use crate::walk::{Found, Place};

/// An input item, without its content.
#[derive(Deserialize)]
struct Item {
    #[serde(default)]
    id: Value,
    #[serde(default)]
    container_id: Value,
    encrypted_content: Option<IgnoredAny>,
    content: Option<IgnoredAny>,
    role: Option<IgnoredAny>,
    r#type: Option<String>,
}

impl Item {
    /// Whether the provider must look up its content.
    fn is_reference(&self) -> bool {
        match self.r#type.as_deref() {
            None => self.role.is_none(),
            Some("message") => false,
            Some(kind) => !kind.starts_with("function_call") && self.encrypted_content.is_none(),
        }
    }
}

/// The digest of an id, or of an object's id.
fn id(object: &Value) -> Option<Uuid> {
    digest(object.get("id").unwrap_or(object))
}

/// The files, stores, caches, skills and prompts that a request refers to. They are created outside
/// the gateway.
pub fn uploads_in_request(request: &ModelRequest, found: &[Found]) -> Vec<Uuid> {
    let upload = |it: &Found| match it.place {
        // The provider's own skills, such as `pptx`, have names instead of ids.
        Place::Uploaded if it.name.starts_with("skill") && !it.text().starts_with("skill_") => None,
        Place::Uploaded => digest(&it.value()),
        Place::File if it.name.ends_with("ri") => gemini_file(&it.value()),
        _ => None,
    };
    let named = ["prompt", "cachedContent", "cached_content"].map(|it| id(&request.value(it)));
    let all = found.iter().map(upload).chain(named);
    Vec::from_iter(all.flatten().collect::<BTreeSet<Uuid>>())
}

/// Gemini takes a file's name, `files/ID`, or its URL.
fn gemini_file(uri: &Value) -> Option<Uuid> {
    let (before, id) = uri.as_str()?.rsplit_once("files/")?;
    let is_geminis = before.is_empty() || before.contains("//generativelanguage.googleapis.com/");
    digest(&format!("files/{id}").into()).filter(|_| is_geminis)
}

/// The other objects that a request refers to.
pub fn in_request(request: &ModelRequest, found: &[Found]) -> Vec<Uuid> {
    let mut ids = vec![id(&request.previous_response())];
    ids.extend(["conversation", "container"].map(|name| id(&request.value(name))));
    if request.route.is_responses() {
        let containers = found.iter().filter(|it| it.place == Place::Container);
        ids.extend(containers.map(|it| id(&it.value())));
        for item in request.messages() {
            if let Some(item) = crate::request::read::<Item>(item.get()) {
                ids.extend([
                    id(&item.id).filter(|_| item.is_reference()),
                    id(&item.container_id),
                ]);
            }
        }
    }
    ids.into_iter().flatten().collect()
}

/// The stored output items that a request has only by their ids.
pub fn items_without_content(request: &ModelRequest) -> Vec<Uuid> {
    let is_bare = |item: &Item| {
        matches!(
            item.r#type.as_deref(),
            None | Some("item_reference" | "reasoning")
        ) && item.is_reference()
            && item.content.is_none()
    };
    let items = request.messages().into_iter();
    let items = items.filter_map(|it| crate::request::read::<Item>(it.get()));
    items.filter(is_bare).filter_map(|it| id(&it.id)).collect()
}

/// The objects that a response has created or added to.
pub fn in_response(request: &ModelRequest, response: &Value) -> Vec<Uuid> {
    let mut ids = vec![id(&response["container"])];
    if request.has_thread() {
        ids.push(id(response));
    }
    if request.route.is_responses() {
        ids.push(id(&response["conversation"]));
        let output = || items(&response["output"]);
        ids.extend(output().map(|item| id(&item["container_id"])));
        ids.extend(output().map(|item| id(&item["environment"]["container_id"])));
        if request.value("store") != false {
            ids.extend(output().chain([response]).map(id));
        }
    }
    ids.into_iter().flatten().collect()
}
