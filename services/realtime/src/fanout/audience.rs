//! Determines which channels receive each change of a table.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use futures::{StreamExt, stream};

use super::record::Projection;
use super::row_security::{Judge, MOST_TRIES, Unjudged, projected};
use super::{Fanout, filter_queries};
use crate::filter::{Answers, Asked};
use crate::pgoutput::{Change, Row, Value};
use crate::protocol::{Happening, Serializer};
use crate::queue::Frame;
use crate::registry::{Channel, Follows};
use crate::snapshot::until_seen;
use crate::table::{Shape, Table, View};
use crate::viewer::Viewer;
use crate::wal::Told;

/// The number of groups whose row security is checked concurrently.
const AT_ONCE: usize = 4;

/// How much of a change a group is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Shown {
    Whole,
    /// Only the key of the old row, which is unknown or was not visible.
    WithoutOld,
    /// Only the key, because the row was deleted or became invisible.
    Gone,
}

/// The channels subscribed to a table, grouped by what they may see.
pub struct Audience<'a> {
    table: &'a Table,
    shape: Option<&'a Shape>,
    groups: Vec<Group>,
    listeners: Vec<Listener>,
    answers: Answers,
}

struct Group {
    view: Arc<View>,
    /// The role or claims that the members share.
    key: Arc<str>,
    viewers: Vec<Arc<Viewer>>,
    /// Indexes into `listeners`.
    listeners: Vec<usize>,
    /// The visibility of each row, keyed by the columns that the view's condition reads.
    seen: HashMap<String, bool>,
}

struct Listener {
    channel: Arc<Channel>,
    group: usize,
}

impl<'a> Audience<'a> {
    /// Groups a table's subscribers, and evaluates their filters and row security for these
    /// changes.
    pub async fn gather(fanout: &Fanout, table: &'a Table, changes: &[&Told]) -> Self {
        let mut audience = Self {
            table,
            shape: None,
            groups: Vec::new(),
            listeners: Vec::new(),
            answers: Answers::new(),
        };
        let relation = &table.relation;
        let channels = fanout.registry.followers(&relation.schema, &relation.name);
        if channels.is_empty() {
            return audience;
        }
        if let Err(error) = audience.divide(fanout, &channels).await {
            tracing::warn!(%error, "cannot query the catalog: {error}");
            fanout
                .registry
                .interrupt(&channels, "the database is unavailable");
            audience.listeners.clear();
            return audience;
        }
        audience.ask_filters(fanout, changes).await;
        audience.judge(fanout, changes).await;
        audience
    }

    /// The number of subscribed channels.
    pub fn len(&self) -> usize {
        self.listeners.len()
    }

    /// Groups the channels whose viewers see the same rows.
    async fn divide(&mut self, fanout: &Fanout, channels: &[Arc<Channel>]) -> sqlx::Result<()> {
        self.shape = Some(self.table.shape(&fanout.pool).await?);
        let mut places = HashMap::new();
        for channel in channels {
            let viewer = channel.viewer();
            let view = self.table.view(&fanout.pool, viewer.caller.role()).await?;
            let Some(view) = view.filter(|view| !view.is_empty()) else {
                continue;
            };
            let key = match view.by_role {
                true => viewer.by_role.clone(),
                false => viewer.by_claims.clone(),
            };
            let group = *places.entry(key).or_insert_with_key(|key| {
                self.groups.push(Group {
                    view,
                    key: Arc::clone(key),
                    viewers: Vec::new(),
                    listeners: Vec::new(),
                    seen: HashMap::new(),
                });
                self.groups.len() - 1
            });
            let members = &mut self.groups[group];
            members.listeners.push(self.listeners.len());
            if members.viewers.len() < MOST_TRIES {
                members.viewers.push(viewer);
            }
            self.listeners.push(Listener {
                channel: Arc::clone(channel),
                group,
            });
        }
        Ok(())
    }

    /// Evaluates the filter conditions that need Postgres, once per distinct condition. Slow
    /// filters must not delay other clients: a channel whose filter times out must rejoin, and is
    /// closed if that happens repeatedly.
    async fn ask_filters(&mut self, fanout: &Fanout, changes: &[&Told]) {
        let follows = self.listeners.iter().flat_map(|it| &it.channel.follows);
        let asked = follows.flat_map(|it| it.filter.asked()).collect();
        let rows: Vec<&Row> = changes.iter().flat_map(|it| rows(&it.change)).collect();
        let answered = filter_queries::ask(&fanout.filters, self.table, &rows, asked).await;
        self.answers = answered.answers;
        if !answered.slow.is_empty() {
            let (slow, reason) = (&answered.slow, "the filter of this channel takes too long");
            let exhausted = fanout.slow_filters.note(slow);
            fanout.registry.close(self.who_asks(&exhausted), reason);
            fanout.registry.interrupt(self.who_asks(slow), reason);
        }
        let unasked = self.who_asks(&answered.unasked);
        let reason = "the filters could not be evaluated in time; try again later";
        fanout.registry.interrupt(unasked, reason);
    }

    /// The channels with one of these conditions.
    fn who_asks<'b>(&'b self, asked: &'b [Arc<Asked>]) -> impl Iterator<Item = &'b Arc<Channel>> {
        let asked: HashSet<&Arc<Asked>> = asked.iter().collect();
        let channels = self.listeners.iter().map(|it| &it.channel);
        channels.filter(move |channel| {
            let conditions = channel.follows.iter().flat_map(|it| it.filter.asked());
            conditions.into_iter().any(|(_, it)| asked.contains(it))
        })
    }

    /// Checks row security for each group, on the rows that any of its channels wants.
    async fn judge(&mut self, fanout: &Fanout, changes: &[&Told]) {
        let Some(shape) = self.shape else {
            return;
        };
        if self.groups.iter().any(|group| !group.view.by_role) {
            // These policies may read other rows written by the same transaction.
            let ids: HashSet<u32> = changes.iter().map(|told| told.transaction.id).collect();
            let ids: Vec<u32> = ids.into_iter().collect();
            if let Err(error) = until_seen(&fanout.pool, &ids).await {
                tracing::warn!(%error, "cannot check the visibility of changes: {error}");
            }
        }
        let questions = self.groups.iter().enumerate().map(|(place, group)| {
            let wanted = changes.iter().filter(|told| self.is_wanted(place, told));
            let wanted = wanted.flat_map(|told| rows(&told.change));
            let wanted = wanted.filter_map(|row| projected(self.table, shape, &group.view, row));
            let wanted: HashSet<String> = wanted.collect();
            let wanted: Vec<String> = wanted.into_iter().collect();
            let table = self.table;
            async move {
                let known: Option<HashMap<String, bool>> = wanted
                    .iter()
                    .map(|row| Some((row.clone(), group.view.known(&group.key, row)?)))
                    .collect();
                if let Some(known) = known {
                    return (place, Ok(known));
                }
                let judge = Judge {
                    pool: &fanout.pool,
                    table,
                    shape,
                    view: &group.view,
                    viewers: &group.viewers,
                };
                let seen = judge.judge(&wanted).await;
                for (row, sees) in wanted.iter().zip(seen.iter().flatten()) {
                    group.view.learn(&group.key, row, *sees);
                }
                (
                    place,
                    seen.map(|seen| wanted.into_iter().zip(seen).collect()),
                )
            }
        });
        let questions: Vec<_> = questions.collect();
        let answers: Vec<_> = stream::iter(questions)
            .buffer_unordered(AT_ONCE)
            .collect()
            .await;
        for (place, seen) in answers {
            match seen {
                Ok(seen) => self.groups[place].seen = seen,
                Err(Unjudged) => {
                    let theirs = self.groups[place].listeners.iter();
                    let theirs = theirs.map(|it| &self.listeners[*it].channel);
                    fanout.registry.interrupt(theirs, "changes were missed");
                }
            }
        }
    }

    /// Whether any channel in a group wants this change. A role-based group always does, because it
    /// shares one check and checking every change costs no more.
    fn is_wanted(&self, group: usize, told: &Told) -> bool {
        let group = &self.groups[group];
        let mut listeners = group.listeners.iter().map(|it| &self.listeners[*it]);
        group.view.by_role
            || listeners.any(|listener| {
                let follows = &listener.channel.follows;
                let mut rows = rows(&told.change);
                rows.any(|row| follows.iter().any(|it| self.matches(it, row, true)))
            })
    }

    /// Sends a change to every channel that wants it and may see it.
    pub fn tell(&self, fanout: &Fanout, told: &Told) {
        let Some(shape) = self.shape else {
            return;
        };
        let mut written = Written::default();
        let groups: Vec<_> = self.groups.iter().map(|it| self.shown(it, told)).collect();
        for listener in &self.listeners {
            let Some((happening, shown)) = groups[listener.group] else {
                continue;
            };
            let channel = &listener.channel;
            if !channel.is_open() {
                continue;
            }
            for (select, ids) in self.ids(channel, told, happening) {
                let projection = Projection {
                    table: self.table,
                    shape,
                    view: &self.groups[listener.group].view,
                    select,
                };
                let frame = written.frame(channel, &projection, told, (happening, shown), ids);
                if channel.queue.push_change(frame).is_err() {
                    fanout.give_up_on(channel);
                    break;
                }
            }
        }
        metrics::counter!("devart_realtime_changes_total").increment(1);
    }

    /// The event that a group sees for a change, or `None` if the change is hidden.
    fn shown(&self, group: &Group, told: &Told) -> Option<(Happening, Shown)> {
        if group.seen.is_empty() {
            return None;
        }
        let sees = |row: &Row| {
            let row = projected(self.table, self.shape?, &group.view, row)?;
            group.seen.get(&row).copied()
        };
        match &told.change {
            Change::Insert(new) => sees(new)?.then_some((Happening::Insert, Shown::Whole)),
            // Only the key is replicated. A deleted task's project is added for the policies alone.
            Change::Delete(old) if self.table.is_tasks() && old.contains(&Value::Unknown) => {
                sees(old)?.then_some((Happening::Delete, Shown::Gone))
            }
            Change::Delete(old) => sees(old)?.then_some((Happening::Delete, Shown::Whole)),
            Change::Update { old, new } => match (sees(new)?, old.as_ref().and_then(sees)) {
                (true, Some(true)) => Some((Happening::Update, Shown::Whole)),
                (true, _) => Some((Happening::Update, Shown::WithoutOld)),
                (false, Some(true)) => Some((Happening::Delete, Shown::Gone)),
                (false, _) => None,
            },
        }
    }

    /// The IDs of the channel's bindings that match a change, grouped by their selected columns.
    fn ids<'c>(
        &self,
        channel: &'c Channel,
        told: &Told,
        happening: Happening,
    ) -> Vec<(Option<&'c [String]>, Vec<u64>)> {
        let row = match (&told.change, happening) {
            // For a deletion, filters apply to the old row, of which only the key may be known.
            (Change::Delete(old), _) => old,
            (Change::Update { old: Some(old), .. }, Happening::Delete) => old,
            (Change::Insert(new) | Change::Update { new, .. }, _) => new,
        };
        let is_deletion = happening == Happening::Delete;
        let mut ids: Vec<(Option<&[String]>, Vec<u64>)> = Vec::new();
        for follows in &channel.follows {
            let binding = &follows.binding;
            if binding.event.is_some_and(|event| event != happening)
                || !self.matches(follows, row, is_deletion)
            {
                continue;
            }
            let select = binding.select.as_deref();
            match ids.iter_mut().find(|(known, _)| *known == select) {
                Some((_, ids)) => ids.push(binding.id),
                None => ids.push((select, vec![binding.id])),
            }
        }
        ids
    }

    /// Whether a row matches a subscription. `unknown` is the result for a value that was not
    /// replicated.
    fn matches(&self, follows: &Follows, row: &Row, unknown: bool) -> bool {
        let (schema, table) = (&follows.binding.schema, &follows.binding.table);
        let relation = &self.table.relation;
        let value = |column: &str| row.get(self.table.place(column)?);
        (schema == "*" || *schema == relation.schema)
            && (table == "*" || *table == relation.name)
            && follows.filter.matches(value, &self.answers, unknown)
    }
}

/// The replicated versions of a change's row, old and new.
fn rows(change: &Change) -> impl Iterator<Item = &Row> {
    let [old, new] = match change {
        Change::Insert(new) => [None, Some(new)],
        Change::Update { old, new } => [old.as_ref(), Some(new)],
        Change::Delete(old) => [Some(old), None],
    };
    old.into_iter().chain(new)
}

/// Caches the serialized forms of one change, which channels can share.
#[derive(Default)]
struct Written<'a> {
    data: HashMap<DataKey<'a>, String>,
    frames: HashMap<FrameKey<'a>, Frame>,
}

/// The view, the selected columns, and how much of the change the recipient may see.
type DataKey<'a> = (usize, Option<&'a [String]>, Shown);

/// The data, the serializer, the topic and the binding IDs.
type FrameKey<'a> = (DataKey<'a>, Serializer, &'a str, Vec<u64>);

impl<'a> Written<'a> {
    fn frame(
        &mut self,
        channel: &'a Channel,
        projection: &Projection<'a>,
        told: &Told,
        (happening, shown): (Happening, Shown),
        ids: Vec<u64>,
    ) -> Frame {
        // The groups keep their views alive, so the address is a stable key.
        let view = std::ptr::from_ref(projection.view) as usize;
        let (serializer, topic) = (channel.serializer, channel.topic.as_str());
        let key = ((view, projection.select, shown), serializer, topic, ids);
        if let Some(frame) = self.frames.get(&key) {
            return frame.clone();
        }
        let data = self.data.entry(key.0);
        let data = data.or_insert_with(|| projection.data(told, happening, shown));
        let payload = format!("{{\"ids\":{:?},\"data\":{data}}}", key.3);
        let text = serializer.write(None, None, topic, "postgres_changes", &payload);
        let frame = Frame::new(text);
        self.frames.insert(key, frame.clone());
        frame
    }
}
