//! The user data of subscriptions and assignments. Numbers are varlongs; lists and texts begin with their lengths.
//!
//! Readers ignore bytes at the end, so a later release can add fields there. Any other change needs a new [`VERSION`].

use std::collections::BTreeSet;

use bytes::Bytes;
use protocol::{Reader, Writer};
use topology::Description;
use topology::runtime::TaskId;
use types::PartitionIndex;
use types::java_order::hash_of_text;

use crate::rules::assignor::{Claim, Share};
use crate::rules::lifecycle::{Role, Roles};

const VERSION: u8 = 1;
const ROLES: [Role; 3] = [Role::Active, Role::Standby, Role::Warmup];

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Assignment {
    pub share: Share,
    /// The fingerprint of the leader's plan.
    pub plan: i32,
    /// The tasks of each member that has an `application.server`.
    pub endpoints: Vec<((String, u16), Roles)>,
}

/// A coordinator admits only members with the group's protocol. This name keeps out Java's members, and those whose
/// tasks have other topics or stores.
pub(super) fn protocol_name(topology: &Description) -> String {
    let mut names = Vec::new();
    for part in &topology.subtopologies {
        let stores = part.stores.iter().map(|store| &*store.name);
        names.extend(
            part.sources.iter().map(|it| &*it.name).chain(stores).map(|name| format!("{} {name}", part.id)),
        );
    }
    names.sort();
    format!("milena-streams-{VERSION}-{:08x}", hash_of_text(&names.join(" ")))
}

pub(super) fn encode_claim(claim: &Claim) -> Bytes {
    let mut out = Out(Writer::new());
    out.text(&claim.process_id);
    out.list(claim.endpoint.iter(), Out::endpoint);
    out.list(claim.tags.iter(), |out, tag| out.text(tag));
    out.0.varlong(claim.generation.into());
    out.roles(&claim.held);
    out.list(claim.goal.iter(), Out::task);
    out.list(claim.positions.iter(), |out, (id, (position, end))| {
        out.task(id);
        out.0.varlong(*position);
        out.0.varlong(end.unwrap_or(-1));
    });
    out.0.into_bytes()
}

pub(super) fn decode_claim(bytes: Bytes) -> Option<Claim> {
    let mut fields = In(Reader::new(bytes));
    let position =
        |it: &mut In| Some((it.task()?, (it.number()?, Some(it.number::<i64>()?).filter(|end| *end >= 0))));
    Some(Claim {
        process_id: fields.text()?,
        endpoint: fields.list(In::endpoint)?.pop(),
        tags: fields.list(In::text)?,
        generation: fields.number()?,
        held: fields.roles()?,
        goal: fields.tasks()?,
        positions: fields.list(position)?.into_iter().collect(),
    })
}

pub(super) fn encode_assignment(Assignment { share, plan, endpoints }: &Assignment) -> Bytes {
    let mut out = Out(Writer::new());
    out.roles(&share.roles);
    out.list(share.goal.iter(), Out::task);
    out.list(share.awaited.iter(), Out::task);
    out.0.bool(share.must_release);
    out.0.varlong((*plan).into());
    out.list(endpoints.iter(), |out, (endpoint, roles)| {
        out.endpoint(endpoint);
        out.roles(roles);
    });
    out.0.into_bytes()
}

pub(super) fn decode_assignment(bytes: Bytes) -> Option<Assignment> {
    let mut fields = In(Reader::new(bytes));
    let (roles, goal, awaited) = (fields.roles()?, fields.tasks()?, fields.tasks()?);
    Some(Assignment {
        share: Share { roles, goal, awaited, must_release: fields.0.bool().ok()? },
        plan: fields.number()?,
        endpoints: fields.list(|it| Some((it.endpoint()?, it.roles()?)))?,
    })
}

struct Out(Writer);

impl Out {
    fn list<T>(&mut self, items: impl ExactSizeIterator<Item = T>, write: fn(&mut Self, T)) {
        self.0.varlong(items.len() as i64);
        items.for_each(|item| write(self, item));
    }

    fn text(&mut self, text: &str) {
        self.0.varlong(text.len() as i64);
        self.0.raw(text.as_bytes());
    }

    fn endpoint(&mut self, (host, port): &(String, u16)) {
        self.text(host);
        self.0.varlong((*port).into());
    }

    fn task(&mut self, id: &TaskId) {
        self.0.varlong(id.subtopology as i64);
        self.0.varlong(id.partition.0.into());
    }

    fn roles(&mut self, roles: &Roles) {
        for wanted in ROLES {
            let ids = Vec::from_iter(roles.keys().filter(|id| roles[id] == wanted));
            self.list(ids.into_iter(), Self::task);
        }
    }
}

struct In(Reader);

impl In {
    fn number<T: TryFrom<i64>>(&mut self) -> Option<T> {
        self.0.varlong().ok()?.try_into().ok()
    }

    /// Reserves no memory, because the length may be wrong.
    fn list<T>(&mut self, read: fn(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        let mut items = Vec::new();
        for _ in 0..self.number::<usize>()? {
            items.push(read(self)?);
        }
        Some(items)
    }

    fn text(&mut self) -> Option<String> {
        let length = self.number()?;
        String::from_utf8(self.0.slice(length).ok()?.into()).ok()
    }

    fn endpoint(&mut self) -> Option<(String, u16)> {
        Some((self.text()?, self.number()?))
    }

    fn task(&mut self) -> Option<TaskId> {
        Some(TaskId {
            subtopology: self.number()?,
            partition: PartitionIndex(self.number().filter(|it: &i32| *it >= 0)?),
        })
    }

    fn tasks(&mut self) -> Option<BTreeSet<TaskId>> {
        Some(self.list(Self::task)?.into_iter().collect())
    }

    fn roles(&mut self) -> Option<Roles> {
        let mut roles = Roles::new();
        for role in ROLES {
            roles.extend(self.list(Self::task)?.into_iter().map(|id| (id, role)));
        }
        Some(roles)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_keep_their_bytes_and_incomplete_ones_are_refused() {
        let (id, endpoint) = (TaskId { subtopology: 1, partition: PartitionIndex(2) }, ("h".to_owned(), 3));
        let (roles, goal) = (Roles::from([(id, Role::Warmup)]), BTreeSet::from([id]));
        let claim = Claim {
            process_id: "p".into(),
            endpoint: Some(endpoint.clone()),
            tags: vec!["t".into()],
            generation: 4,
            held: roles.clone(),
            goal: goal.clone(),
            positions: [(id, (5, None))].into(),
        };
        let bytes = encode_claim(&claim);
        assert_eq!(*bytes, [2, b'p', 2, 2, b'h', 6, 2, 2, b't', 8, 0, 0, 2, 2, 4, 2, 2, 4, 2, 2, 4, 10, 1]);
        assert!((0..bytes.len()).all(|end| decode_claim(bytes.slice(..end)).is_none()));
        assert_eq!(decode_claim(bytes), Some(claim));

        let share = Share { goal, must_release: true, ..Share::default() };
        let assignment = Assignment { share, plan: -2, endpoints: vec![(endpoint, roles)] };
        let bytes = encode_assignment(&assignment);
        assert_eq!(*bytes, [0, 0, 0, 2, 2, 4, 0, 1, 3, 2, 2, b'h', 6, 0, 0, 2, 2, 4]);
        assert_eq!(decode_assignment(bytes), Some(assignment));
    }
}
