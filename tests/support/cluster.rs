//! The servers of the tests: two for all, and one of its own for a test that stops its server.

use std::ops::Deref;
use std::sync::OnceLock;
use std::thread;

pub use crate::cluster::{DATABASE, Guarded, directory};
use anyhow::Result;
use devart_stack::cluster::ClusterOptions;

use super::operator;

/// A server of a test's own, with a migrated database: [`DATABASE`]. When it goes, its test fails if
/// it leaves there what it must not (leftovers.rs).
pub struct Own(Guarded);

impl Deref for Own {
    type Target = Guarded;

    fn deref(&self) -> &Guarded {
        &self.0
    }
}

impl Drop for Own {
    fn drop(&mut self) {
        if !thread::panicking() {
            let left = operator::left_in(&self.0.url(DATABASE), true);
            assert!(left.is_empty(), "left behind: {left:#?}");
        }
    }
}

/// A server of its own, for a test that needs settings.
pub fn own(options: ClusterOptions) -> Result<Own> {
    Ok(Own(Guarded::migrated(options)?))
}

/// The server of all tests' databases, copied from [`DATABASE`] in it. `pg_devart` is not in its
/// `shared_preload_libraries`, since everything must work like that too.
pub fn shared() -> &'static Guarded {
    static SHARED: OnceLock<Guarded> = OnceLock::new();
    SHARED.get_or_init(|| {
        let options = ClusterOptions {
            preload: false,
            settings: vec![("max_connections".to_owned(), "400".to_owned())],
            ..ClusterOptions::for_tests()
        };
        let cluster = Guarded::migrated(options).expect("the tests' cluster starts");
        create_light_template(&cluster).expect("the template is created");
        cluster
    })
}

/// A copy of [`DATABASE`] in the shared cluster, without its rows in `pg_shdepend`. Copying and
/// deleting those would be half the cost of each test's database. Owners and privileges are intact,
/// but `drop role`, `drop owned` and `devart backup` do not find them.
pub const LIGHT_TEMPLATE: &str = "light_template";

fn create_light_template(cluster: &Guarded) -> Result<()> {
    let copy = format!("create database {LIGHT_TEMPLATE} template {DATABASE} strategy file_copy");
    cluster.psql("postgres", &copy)?;
    let forget = "delete from pg_shdepend
        where dbid = (select oid from pg_database where datname = current_database())";
    cluster.psql(LIGHT_TEMPLATE, forget)?;
    cluster.psql(LIGHT_TEMPLATE, "vacuum pg_shdepend").map(drop)
}

/// The server for wake-ups, with `pg_devart` preloaded and a notifier, which serves [`DATABASE`] and
/// no other one. Tests use topics of their own, few of them: the notifier has room for 64.
pub async fn notified() -> &'static Guarded {
    static NOTIFIED: OnceLock<Guarded> = OnceLock::new();
    let cluster = NOTIFIED.get_or_init(|| {
        Guarded::migrated(ClusterOptions::for_tests()).expect("the cluster with a notifier starts")
    });
    cluster.notifier(None).await;
    cluster
}

/// A server of its own, preloaded and durable, for a test that restarts it.
pub async fn durable() -> Result<Own> {
    own(ClusterOptions::for_crashes())
}

/// A server of its own with a notifier, for a test that ends the notifier, fills it, or needs settings.
pub async fn with_notifier(options: ClusterOptions) -> Result<Own> {
    let cluster = own(ClusterOptions {
        preload: true,
        ..options
    })?;
    cluster.notifier(None).await;
    Ok(cluster)
}
