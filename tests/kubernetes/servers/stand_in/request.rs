//! What a request to an API server of Kubernetes asks for.

use std::collections::HashMap;

use axum::http::{Method, Uri};
use reqwest::Url;
use serde_json::Value;

/// An object; or several, where it has no name.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    /// None is the one without a name.
    pub group: String,
    pub plural: String,
    /// None for what belongs to no namespace, and for all of them.
    pub namespace: String,
    pub name: String,
}

/// A request.
#[derive(Debug)]
pub struct Asked {
    /// As roles call it.
    pub verb: &'static str,
    pub key: Key,
    /// Of the object, if only that is meant.
    pub part: String,
    parameters: HashMap<String, String>,
}

impl Asked {
    /// None when that is no request for objects.
    pub fn read(method: &Method, uri: &Uri) -> Option<Self> {
        let url = Url::parse(&format!("http://cluster{uri}")).ok()?;
        let path: Vec<&str> = url.path_segments()?.collect();
        let (group, rest) = match &path[..] {
            ["api", _version, rest @ ..] => ("", rest),
            ["apis", group, _version, rest @ ..] => (*group, rest),
            _ => return None,
        };
        let (namespace, rest) = match rest {
            ["namespaces", namespace, rest @ ..] if !rest.is_empty() => (*namespace, rest),
            rest => ("", rest),
        };
        let (plural, rest) = rest.split_first()?;
        let parameters: HashMap<_, _> = url.query_pairs().into_owned().collect();
        let selected = parameters.get("fieldSelector").map(String::as_str);
        let selected = selected.and_then(|it| it.strip_prefix("metadata.name="));
        let name = rest.first().copied();
        Some(Self {
            verb: match *method {
                Method::POST => "create",
                Method::PATCH => "patch",
                Method::DELETE => "delete",
                _ if parameters.contains_key("watch") => "watch",
                _ if name.is_none() => "list",
                _ => "get",
            },
            key: Key {
                group: group.to_owned(),
                plural: (*plural).to_owned(),
                namespace: namespace.to_owned(),
                name: name.or(selected).unwrap_or_default().to_owned(),
            },
            part: rest.get(1).copied().unwrap_or_default().to_owned(),
            parameters,
        })
    }

    /// The value of a parameter; nothing when it is not there.
    pub fn parameter(&self, name: &str) -> &str {
        self.parameters.get(name).map_or("", String::as_str)
    }

    /// Whether an object is among those that are asked for.
    pub fn means(&self, key: &Key, object: &Value) -> bool {
        let is_any_or = |wanted: &str, own: &str| wanted.is_empty() || wanted == own;
        (&self.key.group, &self.key.plural) == (&key.group, &key.plural)
            && is_any_or(&self.key.namespace, &key.namespace)
            && is_any_or(&self.key.name, &key.name)
            && has_labels(object, self.parameter("labelSelector"))
    }
}

/// `a=b,c!=d,e`: one label is that, another one is not, and a third one is there.
fn has_labels(object: &Value, wanted: &str) -> bool {
    let labels = &object["metadata"]["labels"];
    let mut wanted = wanted.split(',').filter(|it| !it.is_empty());
    wanted.all(|it| match (it.split_once("!="), it.split_once('=')) {
        (Some((name, value)), _) => labels[name] != value,
        (None, Some((name, value))) => labels[name] == value,
        (None, None) => !labels[it].is_null(),
    })
}
