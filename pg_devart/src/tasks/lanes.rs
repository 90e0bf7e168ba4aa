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
    let lanes = match projects::exist() {
        true => read(session, &projects::LANES, &[Key::equals(project)]),
        false => read(session, &ALL, &[]),
    };
    // If a lane changed during the read, `known` is no longer the cached map.
    if !snapshot::is_for_the_whole_transaction() {
        known.borrow_mut().insert(project, Rc::clone(&lanes));
    }
    lanes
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
