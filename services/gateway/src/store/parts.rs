//! A request as it is stored: parts that are named by their content, and groups of them
//! (docs/design/stored-messages.md).

use std::sync::Arc;

use bytes::Bytes;
use uuid::Uuid;

use crate::digest::{self, Sha256};
use crate::request::ModelRequest;

/// A longer list is divided into groups.
const LONGEST_LIST: usize = 4;
const LARGEST_GROUP: usize = 8;

/// A request's members other than its conversation, and its messages.
pub struct Parts([Vec<Part>; 2]);

/// A text, or a group with an empty text.
struct Part {
    digest: Uuid,
    text: Bytes,
    children: Vec<Self>,
    /// The number of parts that it has at any depth, including itself.
    span: i32,
    /// The number of texts from the start of its list to its end.
    count: i32,
}

/// A part as `store_model_bodies` takes it.
pub struct Sent {
    pub digest: Uuid,
    /// `None` if it is stored already.
    pub text: Option<String>,
    pub group: Option<String>,
    pub is_nested: bool,
    pub count: i32,
}

/// Lets parts refer to a request's body without copying it.
struct SharedBody(Arc<ModelRequest>);

impl AsRef<[u8]> for SharedBody {
    fn as_ref(&self) -> &[u8] {
        self.0.text().as_bytes()
    }
}

impl Parts {
    pub fn of(request: &Arc<ModelRequest>) -> Self {
        let messages = request.messages();
        let members = request.stored_members(!messages.is_empty());
        let body = Bytes::from_owner(SharedBody(Arc::clone(request)));
        let messages = messages
            .into_iter()
            .map(|it| body.slice_ref(it.get().as_bytes()));
        Self([texts(members), conversation(texts(messages))])
    }

    /// The digest and span of every part, with each group before its parts.
    pub fn outline(&self) -> (Vec<Uuid>, Vec<i32>) {
        let mut stack: Vec<&Part> = self.0.iter().flatten().rev().collect();
        let next = || {
            let part = stack.pop()?;
            stack.extend(part.children.iter().rev());
            Some((part.digest, part.span))
        };
        std::iter::from_fn(next).unzip()
    }

    /// The parts to send. `missing` lists ascending positions in the outline, from 1. With `None`,
    /// every part is sent.
    pub fn to_send(&self, missing: Option<&[i32]>) -> [Vec<Sent>; 2] {
        let mut place = 1;
        self.0.each_ref().map(|list| {
            let mut stack: Vec<_> = list.iter().rev().map(|it| (it, false)).collect();
            let next = || {
                let (part, is_nested) = stack.pop()?;
                let is_missing = missing.is_none_or(|it| it.binary_search(&place).is_ok());
                let children = if is_missing { &part.children[..] } else { &[] };
                stack.extend(children.iter().rev().map(|it| (it, true)));
                place += if is_missing { 1 } else { part.span };
                Some(Sent {
                    digest: part.digest,
                    text: is_missing.then(|| String::from_utf8_lossy(&part.text).into_owned()),
                    group: array_literal(children),
                    is_nested,
                    count: part.count,
                })
            };
            std::iter::from_fn(next).collect()
        })
    }
}

fn array_literal(parts: &[Part]) -> Option<String> {
    let digests: Vec<_> = parts.iter().map(|it| it.digest.to_string()).collect();
    (!digests.is_empty()).then(|| format!("{{{}}}", digests.join(",")))
}

fn texts(texts: impl IntoIterator<Item: Into<Bytes>>) -> Vec<Part> {
    let part = |(text, count): (Bytes, i32)| {
        let mut hash = Sha256::new_with_prefix("text");
        hash.update(&text);
        Part {
            digest: digest::short(hash),
            text,
            children: Vec::new(),
            span: 1,
            count,
        }
    };
    texts
        .into_iter()
        .map(Into::into)
        .zip(1..)
        .map(part)
        .collect()
}

fn group(children: Vec<Part>) -> Part {
    let mut hash = Sha256::new_with_prefix("group");
    children.iter().for_each(|it| hash.update(it.digest));
    Part {
        digest: digest::short(hash),
        text: Bytes::new(),
        span: 1 + children.iter().map(|it| it.span).sum::<i32>(),
        count: children.last().map_or(0, |it| it.count),
        children,
    }
}

/// Groups all messages but the first. That is usually the system prompt, which may change while the
/// others do not.
fn conversation(mut messages: Vec<Part>) -> Vec<Part> {
    let others = messages.split_off(messages.len().min(1));
    messages.extend(grouped(others));
    messages
}

/// Groups a long list of parts. Boundaries depend on the parts' digests, so the same messages form
/// the same groups at any position. Parts after the last boundary stay ungrouped, because later
/// calls append to them.
fn grouped(parts: Vec<Part>) -> Vec<Part> {
    if parts.len() <= LONGEST_LIST {
        return parts;
    }
    let (mut runs, mut tail) = (Vec::new(), Vec::new());
    for part in parts {
        let ends_run = part.digest.as_bytes()[0] < 64 && !tail.is_empty();
        tail.push(part);
        if ends_run || tail.len() == LARGEST_GROUP {
            runs.push(std::mem::take(&mut tail));
        }
    }
    let mut list = grouped(runs.into_iter().map(group).collect());
    list.extend(tail);
    list
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn a_turn_adds_few_parts_however_long_the_conversation_is() {
        for (window, most) in [(40, 2200), (usize::MAX, 1200)] {
            let (mut stored, mut listed) = (HashSet::new(), 0);
            for turn in 1..=500usize {
                let history = (turn.saturating_sub(window)..turn).map(|it| it.to_string());
                let list =
                    conversation(texts([format!("It is {turn}")].into_iter().chain(history)));
                listed += list.len();
                stored.extend(Parts([Vec::new(), list]).outline().0);
            }
            assert!((1000..most).contains(&stored.len()), "{}", stored.len());
            assert!(listed < 500 * 15, "{listed}");
        }
    }
}
