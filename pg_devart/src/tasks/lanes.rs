//! The lanes of a project, which a session caches until any lane changes.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use pgrx::datum::Uuid;

use crate::pg::index::{Index, Key, Purpose};
use crate::pg::spi::Session;
use crate::pg::{cached, snapshot};
use crate::projects;

const ALL: Index = Index {
    schema: c"devart_private",
    table: c"lanes",
    name: c"lanes_pkey",
};

type ByProject = RefCell<BTreeMap<Uuid, Rc<[Lane]>>>;

/// The sorted capabilities and the lane, by project and capabilities as a task gave them.
type Resolved = RefCell<BTreeMap<(Uuid, Vec<String>), (Vec<String>, i32)>>;

const MAX_RESOLVED: usize = 100;

pub struct Lane {
    pub id: i32,
    pub required: Vec<String>,
}

/// Returns the project's lanes, without reading those of other projects.
pub fn of(session: &Session, project: Uuid) -> Rc<[Lane]> {
    let known = cached::get(session, &ALL, "lanes", |_| ByProject::default());
    if let Some(lanes) = known.borrow().get(&project) {
        return Rc::clone(lanes);
    }
    let lanes = read(session, &projects::LANES, &[Key::equals(project)]);
    // If a lane changed during the read, `known` is no longer the cached map.
    if !snapshot::is_for_the_whole_transaction() {
        known.borrow_mut().insert(project, Rc::clone(&lanes));
    }
    lanes
}

/// Returns a task's sorted capabilities and its lane, calling `look_up` unless they are cached.
pub fn resolve(
    project: Uuid,
    required: Vec<String>,
    look_up: impl FnOnce(Vec<String>) -> (Vec<String>, i32),
) -> (Vec<String>, i32) {
    if snapshot::is_for_the_whole_transaction() {
        return look_up(required);
    }
    let known = cached::get_by(&ALL, "resolved", Resolved::default);
    let key = (project, required);
    if let Some(found) = known.borrow().get(&key) {
        return found.clone();
    }
    // If this creates the lane, `known` is no longer the cached map.
    let found = look_up(key.1.clone());
    let mut known = known.borrow_mut();
    if known.len() >= MAX_RESOLVED {
        known.clear();
    }
    known.insert(key, found.clone());
    found
}

fn read(session: &Session, index: &Index, keys: &[Key]) -> Rc<[Lane]> {
    index.scan(session, Purpose::Read, keys.len(), |scan| {
        scan.seek(keys);
        let mut lanes = Vec::new();
        while let Some(lane) = scan.next() {
            lanes.push(Lane {
                id: lane.required(c"id"),
                required: lane.required(c"required_capabilities"),
            });
        }
        Rc::from(lanes)
    })
}
