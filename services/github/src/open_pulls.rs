//! Follows the pull requests of assignments, with a token as with an App: whether each is open, and
//! what it waits for. The database says whose checks must be read.

mod allowance;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::access::Access;
use crate::commit_checks::Cost;
use crate::github::Github;
use crate::pull_facts::{self, Facts, MOST_IN_QUERY, Place};
use crate::refusal::{Kind, Refusal};
use crate::remote::Remote;
use crate::repository::Repository;
use crate::store::{OpenPull, Store};
use crate::topics::Bridge;
use allowance::Allowance;

/// The database marks a batch as looked at, so a crash delays at most this many by one interval.
const BATCH: u16 = 500;

/// GitHub gives a query ten seconds. One that fails is repeated in parts of this size.
const SMALL_QUERY: usize = 10;

/// The pull requests that one installation, or the token, can read.
struct Group {
    access: Arc<Access>,
    pulls: Vec<(Repository, OpenPull)>,
}

struct Look<'a> {
    github: &'a Github,
    store: &'a Store,
    access: &'a Arc<Access>,
    allowance: &'a mut Allowance,
}

pub async fn watch(bridge: Arc<Bridge>, interval: Duration) {
    let (Some(github), store) = (&bridge.github, &bridge.store) else {
        return;
    };
    let mut allowances = HashMap::new();
    loop {
        let pulls = store
            .pulls_to_check(interval, BATCH)
            .await
            .unwrap_or_else(|error| {
                tracing::warn!("cannot list the open pull requests of assignments: {error}");
                Vec::new()
            });
        let is_last = pulls.len() < BATCH.into();
        for (installation, Group { access, pulls }) in group(github, store, pulls).await {
            let new = || Allowance::new(interval, Instant::now());
            let mut look = Look {
                github,
                store,
                access: &access,
                allowance: allowances.entry(installation).or_insert_with(new),
            };
            for pulls in pulls.chunks(MOST_IN_QUERY) {
                look.at_all(pulls).await;
            }
        }
        if is_last {
            tokio::time::sleep(interval / 4).await;
        }
    }
}

async fn group(
    github: &Github,
    store: &Store,
    pulls: Vec<OpenPull>,
) -> BTreeMap<Option<u64>, Group> {
    let mut groups = BTreeMap::new();
    for pull in pulls {
        let Some(repository) = Repository::parse(&pull.repository) else {
            continue;
        };
        let installation_id = pull.installation_id.and_then(|it| it.try_into().ok());
        match github.access(&repository, installation_id).await {
            Ok(access) => {
                let entry = groups.entry(access.installation_id());
                let pulls = Vec::new();
                let group = entry.or_insert(Group { access, pulls });
                group.pulls.push((repository, pull));
            }
            Err(refusal) => warn(&pull, report_unread(store, &pull, refusal).await),
        }
    }
    groups
}

/// The next list of repositories brings the new name of one whose name was taken.
async fn report_unread(store: &Store, pull: &OpenPull, refusal: Refusal) -> Result<(), Refusal> {
    match refusal.is_permanent() {
        true => store.report_missing_pull(&pull.id).await,
        false => Err(refusal),
    }
}

fn warn(pull: &OpenPull, outcome: Result<(), Refusal>) {
    if let Err(error) = outcome {
        let (repository, number) = (&pull.repository, pull.pull_number);
        tracing::warn!("cannot look at {repository}#{number}: {error}");
    }
}

impl Look<'_> {
    async fn at_all(&mut self, pulls: &[(Repository, OpenPull)]) {
        let mut outcome = self.query(pulls).await;
        let has_failed = outcome.as_ref().is_err_and(|it| it.kind == Kind::Failed);
        if has_failed && pulls.len() > SMALL_QUERY {
            for pulls in pulls.chunks(SMALL_QUERY) {
                if self.allowance.has_room(Instant::now()) {
                    let cost = Cost {
                        requests: 1,
                        counted: 1,
                    };
                    self.allowance.spend(&cost);
                    outcome = self.query(pulls).await;
                }
            }
        }
        if let Err(error) = outcome {
            tracing::warn!("cannot look at the pull requests of assignments: {error}");
        }
    }

    async fn query(&mut self, pulls: &[(Repository, OpenPull)]) -> Result<(), Refusal> {
        let places = Vec::from_iter(pulls.iter().map(|(repository, it)| Place {
            repository,
            repository_key: &it.repository_key,
            number: it.pull_number,
        }));
        let found = pull_facts::read(self.access, &places).await?;
        for ((repository, pull), facts) in pulls.iter().zip(found) {
            let outcome = match facts {
                Ok(facts) => self.report(repository, pull, &facts).await,
                Err(refusal) => report_unread(self.store, pull, refusal).await,
            };
            warn(pull, outcome);
        }
        Ok(())
    }

    /// Checks for which the allowance has no room stay due, and a later look reads them.
    async fn report(
        &mut self,
        repository: &Repository,
        pull: &OpenPull,
        facts: &Facts,
    ) -> Result<(), Refusal> {
        let commit = self.store.report_pull(&pull.id, facts).await?;
        let Some(commit) = commit.filter(|_| self.allowance.has_room(Instant::now())) else {
            return Ok(());
        };
        let remote = Remote {
            github: self.github,
            access: Arc::clone(self.access),
            repository,
        };
        let mut cost = Cost::default();
        let checks = self
            .github
            .checks
            .read(&remote, facts, &commit, &mut cost)
            .await;
        self.allowance.spend(&cost);
        self.store.report_checks(&pull.id, &commit, &checks?).await
    }
}
