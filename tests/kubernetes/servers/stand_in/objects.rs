//! Objects, and all that has happened to them: the number of an event is a version.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use uuid::Uuid;

use super::request::{Asked, Key};
use super::{ALREADY_EXISTS, CONFLICT, NOT_FOUND, Refusal};

/// All of a cluster.
#[derive(Default)]
pub struct Objects {
    there: BTreeMap<Key, Value>,
    events: Vec<(&'static str, Key, Value)>,
}

impl Objects {
    pub fn get(&self, key: &Key) -> Option<&Value> {
        self.there.get(key)
    }

    pub fn list(&self, asked: &Asked) -> Value {
        let items = self.there.iter().filter(|(key, it)| asked.means(key, it));
        let items: Vec<&Value> = items.map(|(_, it)| it).collect();
        let version = self.events.len().to_string();
        json!({
            "apiVersion": "v1", "kind": "List", "items": items,
            "metadata": {"resourceVersion": version},
        })
    }

    /// What has happened after a version, a line each, and the version now.
    pub fn since(&self, version: usize, asked: &Asked) -> (String, usize) {
        let news = self.events.iter().skip(version);
        let news = news.filter(|(_, key, it)| asked.means(key, it));
        let lines = news.map(|(what, _, it)| format!("{}\n", json!({"type": what, "object": it})));
        (lines.collect(), self.events.len())
    }

    pub fn create(
        &mut self,
        among: &Key,
        mut object: Value,
        is_trial: bool,
    ) -> Result<Value, Refusal> {
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        let key = Key {
            name: name.to_owned(),
            ..among.clone()
        };
        if self.there.contains_key(&key) {
            return Err(ALREADY_EXISTS);
        }
        let namespace = Some(&key.namespace).filter(|it| !it.is_empty());
        let own = json!({"metadata": {
            "namespace": namespace, "uid": Uuid::new_v4(), "creationTimestamp": moment(0),
        }});
        merge(&mut object, own);
        match is_trial {
            true => Ok(object),
            false => Ok(self.put("ADDED", &key, object)),
        }
    }

    /// Merges something into an object. Whoever names a version means no other one.
    pub fn change(&mut self, key: &Key, patch: Value) -> Result<Value, Refusal> {
        let before = self.there.get(key).ok_or(NOT_FOUND)?;
        let version = &patch["metadata"]["resourceVersion"];
        if !version.is_null() && *version != before["metadata"]["resourceVersion"] {
            return Err(CONFLICT);
        }
        let mut object = before.clone();
        merge(&mut object, patch);
        match object == *before {
            true => Ok(object),
            false => Ok(self.put("MODIFIED", key, object)),
        }
    }

    /// A pod that a node has is only asked to end, unless there is no grace: that is how the node
    /// says that it has ended.
    pub fn delete(&mut self, key: &Key, how: &Value) -> Result<Value, Refusal> {
        let object = self.there.get(key).ok_or(NOT_FOUND)?;
        let wanted = &how["preconditions"]["uid"];
        if !wanted.is_null() && *wanted != object["metadata"]["uid"] {
            return Err(CONFLICT);
        }
        let grace = how["gracePeriodSeconds"].as_i64();
        let grace = grace.or(object["spec"]["terminationGracePeriodSeconds"].as_i64());
        let grace = grace.unwrap_or(30);
        if key.plural != "pods" || object["spec"]["nodeName"].is_null() || grace == 0 {
            let object = self.there.remove(key).ok_or(NOT_FOUND)?;
            return Ok(self.tell("DELETED", key, object));
        }
        let before = object["metadata"]["deletionGracePeriodSeconds"].as_i64();
        if before.is_some_and(|it| it <= grace) {
            return Ok(object.clone());
        }
        let ending = json!({"metadata": {
            "deletionTimestamp": moment(grace), "deletionGracePeriodSeconds": grace,
        }});
        self.change(key, ending)
    }

    /// Whether a role of the namespace, or of the cluster, has a right. Who has which role is not
    /// looked at: there is one service account.
    pub fn allow(&self, asked: &Asked) -> bool {
        let Key {
            group,
            plural,
            namespace,
            name,
        } = &asked.key;
        // A namespace is in itself.
        let place = if plural == "namespaces" {
            name
        } else {
            namespace
        };
        let resource = match &*asked.part {
            "" => plural.clone(),
            part => format!("{plural}/{part}"),
        };
        let has =
            |list: &Value, it: &str| list.as_array().is_some_and(|all| all.contains(&json!(it)));
        let roles = self.there.iter().filter(|(key, _)| match &*key.plural {
            "roles" => key.namespace == *place,
            plural => plural == "clusterroles",
        });
        let mut rules = roles.filter_map(|(_, it)| it["rules"].as_array()).flatten();
        rules.any(|it| {
            has(&it["apiGroups"], group)
                && has(&it["resources"], &resource)
                && has(&it["verbs"], asked.verb)
                && (it["resourceNames"].is_null() || has(&it["resourceNames"], name))
        })
    }

    fn put(&mut self, what: &'static str, key: &Key, object: Value) -> Value {
        let object = self.tell(what, key, object);
        self.there.insert(key.clone(), object.clone());
        object
    }

    fn tell(&mut self, what: &'static str, key: &Key, mut object: Value) -> Value {
        let version = self.events.len() + 1;
        object["metadata"]["resourceVersion"] = json!(version.to_string());
        self.events.push((what, key.clone(), object.clone()));
        object
    }
}

/// As a merge patch does, and one with directives to delete as far as lists of named things go.
fn merge(into: &mut Value, patch: Value) {
    match patch {
        Value::Object(patch) => {
            if !into.is_object() {
                *into = json!({});
            }
            for (name, value) in patch {
                match value {
                    Value::Null => drop(into.as_object_mut().and_then(|it| it.remove(&name))),
                    value => merge(&mut into[&name], value),
                }
            }
        }
        Value::Array(patch) if patch.iter().any(|it| it["$patch"] == "delete") => {
            if let Some(all) = into.as_array_mut() {
                all.retain(|it| patch.iter().all(|gone| gone["name"] != it["name"]));
            }
        }
        patch => *into = patch,
    }
}

/// So many seconds from now, in whole ones, as Kubernetes has them.
fn moment(after: i64) -> Value {
    let moment = OffsetDateTime::now_utc() + time::Duration::seconds(after);
    let moment = moment.replace_nanosecond(0).expect("no nanoseconds");
    json!(moment.format(&Rfc3339).expect("a time"))
}
