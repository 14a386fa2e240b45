//! Finds what the reader's schema cannot read of the writer's data. Messages are paired by name, and fields by number.

mod wording;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::linker::Linked;
use super::pool::{Id, Kind, Pool, Slot, Type};
use super::scalar::Scalar;
use super::tree::Label;
use crate::{Direction, Incompatibility};
use wording::{Change, Finding, Wording};

const FINDINGS_MAX: usize = 100;
const STEPS_MAX: usize = 10_000_000;
const STEPS_PER_FIELD: usize = 10;

pub(super) fn compare(
    new: &Linked,
    old: &Linked,
    direction: Direction,
    steps: &mut usize,
) -> Vec<Incompatibility> {
    let (reader, writer) = if direction == Direction::Backward { (new, old) } else { (old, new) };
    let wording = Wording { reader: &reader.pool, writer: &writer.pool, direction };
    let mut comparison = Comparison {
        reader: &reader.pool,
        writer: &writer.pool,
        seen: BTreeSet::new(),
        waiting: VecDeque::new(),
        findings: Vec::new(),
        steps: 0,
    };
    if new.file.package != old.file.package {
        comparison
            .findings
            .push((writer.package, Finding::Package { new: &new.file.package, old: &old.file.package }));
    }
    comparison.pair_by_name(&reader.top_level, &writer.top_level);
    while comparison.findings.len() < FINDINGS_MAX
        && let Some((read, written)) = comparison.waiting.pop_front()
    {
        if comparison.steps > STEPS_MAX {
            comparison.findings.push((written, Finding::TooComplex));
            break;
        }
        comparison.message(read, written);
    }
    *steps += comparison.steps;
    comparison
        .findings
        .iter()
        .take(FINDINGS_MAX)
        .map(|(message, finding)| wording.explain(*message, finding))
        .collect()
}

struct Comparison<'a> {
    reader: &'a Pool,
    writer: &'a Pool,
    /// Pairs of the reader's and the writer's message. A queue keeps long chains of messages off the stack.
    seen: BTreeSet<(Id, Id)>,
    waiting: VecDeque<(Id, Id)>,
    /// Each with the writer's message.
    findings: Vec<(Id, Finding<'a>)>,
    steps: usize,
}

impl Comparison<'_> {
    fn pair(&mut self, read: Id, written: Id) {
        if self.seen.insert((read, written)) {
            self.waiting.push_back((read, written));
        }
    }

    fn pair_by_name(&mut self, read: &[Id], written: &[Id]) {
        let Self { reader, writer, .. } = *self;
        self.steps += STEPS_PER_FIELD * (read.len() + written.len());
        let by_name: BTreeMap<_, _> = read.iter().map(|id| (&reader[*id].name, *id)).collect();
        for &id in written.iter().filter(|id| writer[**id].kind != Kind::MapEntry) {
            match by_name.get(&writer[id].name) {
                Some(namesake) => self.pair(*namesake, id),
                None => self.findings.push((id, Finding::MessageUnknown)),
            }
        }
    }

    fn message(&mut self, read: Id, written: Id) {
        let Self { reader, writer, .. } = *self;
        let mut found = Vec::new();
        // For each oneof of the reader, the fields that the writer has too.
        let mut shared = vec![Vec::new(); reader[read].oneofs.len()];
        let mut surviving_oneofs: BTreeSet<_> = reader[read].oneofs.iter().collect();
        self.steps += STEPS_PER_FIELD
            * (reader.slots_of(read).count() + writer.slots_of(written).count() + shared.len());
        for slot in reader.slots_of(read).filter(is_field) {
            let namesake = writer.number(written, &slot.name).and_then(|it| writer.slots.get(&(written, it)));
            if let Some(namesake) = namesake.filter(|it| it.name == slot.name && it.number != slot.number) {
                found.push(Finding::Renumbered {
                    name: &slot.name,
                    read: slot.number,
                    written: namesake.number,
                });
            }
            let Some(source) = writer.slots.get(&(written, slot.number)).filter(is_field) else {
                found.extend(
                    (slot.label == Some(Label::Required)).then_some(Finding::RequiredUnwritten(slot)),
                );
                continue;
            };
            surviving_oneofs.extend(source.oneof.map(|at| &writer[written].oneofs[at]));
            if let Some(at) = slot.oneof {
                shared[at].push(source);
            }
            let oneof = slot.oneof.map(|at| reader[read].oneofs[at].as_str());
            found.extend(self.change(slot, source).map(|change| Finding::Changed {
                change,
                oneof,
                read: slot,
                written: source,
            }));
        }
        for slot in writer
            .slots_of(written)
            .filter(is_field)
            .filter(|slot| reader.slots.get(&(read, slot.number)).filter(is_field).is_none())
        {
            match slot.oneof.map(|at| &writer[written].oneofs[at]) {
                Some(oneof) if surviving_oneofs.contains(oneof) => {
                    found.push(Finding::ChoiceUnknown(oneof, slot))
                }
                None if slot.label == Some(Label::Required) => found.push(Finding::RequiredUnknown(slot)),
                _ => {}
            }
        }
        for (oneof, sources) in reader[read].oneofs.iter().zip(shared) {
            if let Some(other) = sources
                .iter()
                .skip(1)
                .find(|source| source.oneof.is_none() || source.oneof != sources[0].oneof)
            {
                let from_outside = sources.iter().filter(|source| source.oneof.is_none()).count();
                found.push(Finding::Exclusive { oneof, fields: [sources[0], *other], from_outside });
            }
        }
        self.findings.extend(found.into_iter().map(|finding| (written, finding)));
        self.pair_by_name(&reader[read].nested, &writer[written].nested);
    }

    fn change(&mut self, read: &Slot, written: &Slot) -> Option<Change> {
        match (self.reader.map(read), self.writer.map(written)) {
            (Some((_, key, value)), Some((_, written_key, written_value))) => self
                .type_change(key.holds, written_key.holds)
                .or(self.type_change(value.holds, written_value.holds)),
            (None, None) => self.type_change(read.holds, written.holds).or_else(|| {
                if written.is_repeated() && !read.is_repeated() {
                    return Some(Change::Label);
                }
                // As in Confluent's registry, a field without a label agrees with every other label.
                (read.holds.scalar()?.family() != Scalar::String && read.label? != written.label?)
                    .then_some(Change::Label)
            }),
            _ => Some(Change::Kind),
        }
    }

    fn type_change(&mut self, read: Type, written: Type) -> Option<Change> {
        if let (Type::Message(read), Type::Message(written)) | (Type::Group(read), Type::Group(written)) =
            (read, written)
        {
            if self.reader.local_name(read) != self.writer.local_name(written) {
                return Some(Change::Message);
            }
            self.pair(read, written);
            return None;
        }
        if let (Type::Enum(read), Type::Enum(written)) = (read, written) {
            return self.enums(read, written);
        }
        match read.scalar().zip(written.scalar()) {
            Some((read, written)) if read.family() != written.family() => Some(Change::Scalar),
            Some((read, written)) => (!read.keeps(written)).then_some(Change::Narrowed),
            None => Some(Change::Kind),
        }
    }

    /// Constants must keep their numbers. An enum with another name counts as the same one if it has all the constants.
    fn enums(&mut self, read: Id, written: Id) -> Option<Change> {
        let Self { reader, writer, .. } = *self;
        if !self.seen.insert((read, written)) {
            return None;
        }
        let mut lacks_constants = false;
        for (&(_, number), name) in writer.constants.range((written, i32::MIN)..=(written, i32::MAX)) {
            self.steps += STEPS_PER_FIELD;
            match reader.number(read, name) {
                Some(other) if other != number => {
                    self.findings.push((written, Finding::Renumbered { name, read: other, written: number }));
                }
                found => lacks_constants |= found.is_none(),
            }
        }
        (lacks_constants && reader.local_name(read) != writer.local_name(written)).then_some(Change::Message)
    }
}

fn is_field(slot: &&Slot) -> bool {
    slot.extension.is_none()
}
