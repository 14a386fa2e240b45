//! Applies schemas to the members of an object and to the items of an array.

use std::ops::RangeInclusive;

use super::Walk;
use crate::data::{Checked, Fault};
use crate::json::Json;
use crate::json_schema::constraints::{Id, Properties};

impl Walk<'_> {
    pub(super) fn properties(&mut self, properties: &Properties, members: &[(String, Json)]) -> Checked {
        for (at, (name, value)) in members.iter().enumerate() {
            self.property(properties, name, at, value).map_err(|fault| fault.in_member(name))?;
        }
        Ok(())
    }

    pub(super) fn property(
        &mut self,
        properties: &Properties,
        name: &str,
        at: usize,
        value: &Json,
    ) -> Checked {
        self.steps.read(name)?;
        let mut additional = properties.additional;
        for (matcher, id) in &properties.patterns {
            if matcher.matches(name, &mut self.steps)? {
                additional = None;
                self.part(*id, at, value)?;
            }
        }
        let Some(id) = properties.named.get(name).copied().or(additional) else { return Ok(()) };
        self.part(id, at, value)
    }

    pub(super) fn names(&mut self, id: Id, members: &[(String, Json)]) -> Checked {
        for (name, _) in members {
            self.steps.read(name)?;
            self.schema(id, &name.as_str().into())
                .map_err(|fault| fault.after("in the name: ").in_member(name))?;
        }
        Ok(())
    }

    pub(super) fn items(&mut self, first: &[Id], rest: Option<Id>, items: &[Json]) -> Checked {
        for (at, item) in items.iter().enumerate() {
            let Some(id) = first.get(at).copied().or(rest) else { break };
            self.part(id, at, item).map_err(|fault| fault.in_item(at))?;
        }
        Ok(())
    }

    pub(super) fn contains(&mut self, id: Id, allowed: &RangeInclusive<usize>, items: &[Json]) -> Checked {
        let mut count = 0;
        for (at, item) in items.iter().enumerate() {
            let attempt = self.part(id, at, item);
            count += usize::from(self.steps.mismatch(attempt).map_err(|fault| fault.in_item(at))?.is_none());
        }
        if allowed.contains(&count) {
            return Ok(());
        }
        let (side, limit) =
            if count < *allowed.start() { ("least", allowed.start()) } else { ("most", allowed.end()) };
        Err(Fault::invalid(format!("at {side} {limit} of the items must fit \"contains\", found {count}")))
    }

    pub(super) fn other_members(&mut self, id: Id, members: &[(String, Json)], start: usize) -> Checked {
        for at in self.unevaluated(members.len(), start)? {
            self.part(id, at, &members[at].1).map_err(|fault| fault.in_member(&members[at].0))?;
        }
        Ok(())
    }

    pub(super) fn other_items(&mut self, id: Id, items: &[Json], start: usize) -> Checked {
        for at in self.unevaluated(items.len(), start)? {
            self.part(id, at, &items[at]).map_err(|fault| fault.in_item(at))?;
        }
        Ok(())
    }

    fn unevaluated(&mut self, count: usize, start: usize) -> Checked<Vec<usize>> {
        self.steps.spend(count + self.evaluated.len() - start)?;
        let mut is_evaluated = vec![false; count];
        self.evaluated[start..].iter().for_each(|&at| is_evaluated[at] = true);
        Ok((0..count).filter(|&at| !is_evaluated[at]).collect())
    }

    /// Checks the member or item at the position `at`, which is then evaluated.
    fn part(&mut self, id: Id, at: usize, value: &Json) -> Checked {
        let start = self.evaluated.len();
        self.schema(id, value)?;
        if self.constraints.has_unevaluated {
            // The entries from `start` on are positions inside the part.
            self.evaluated.truncate(start);
            self.evaluated.push(at);
            self.steps.spend(size_of::<usize>())?;
        }
        Ok(())
    }
}
