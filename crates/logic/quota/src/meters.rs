//! Measurements by user and client id. Those that have nothing left to say are dropped, so that clients which invent ids cost memory for a
//! moment only.

use std::collections::BTreeMap;

use crate::Client;

/// Below this number nothing is dropped.
const FEW: usize = 64;

/// A measurement for each group of clients that share a limit.
#[derive(Clone, Debug)]
pub(crate) struct Meters<M> {
    by_user: BTreeMap<Box<str>, BTreeMap<Box<str>, M>>,
    count: usize,
    /// How many there may be before the next look for those that can go.
    count_max: usize,
}

impl<M> Default for Meters<M> {
    fn default() -> Self {
        Self { by_user: BTreeMap::new(), count: 0, count_max: FEW }
    }
}

impl<M: Default> Meters<M> {
    /// The measurement of these clients, a new one if there is none. `is_needed` tells which ones have to stay.
    pub(crate) fn of(&mut self, shared_by: Client<'_>, is_needed: impl FnMut(&mut M) -> bool) -> &mut M {
        let Client { user, client_id } = shared_by;
        let is_known = self.by_user.get(user).is_some_and(|clients| clients.contains_key(client_id));
        if !is_known {
            if self.count >= self.count_max {
                self.drop_unneeded(is_needed);
            }
            self.by_user.entry(user.into()).or_default().insert(client_id.into(), M::default());
            self.count += 1;
        }
        let clients = self.by_user.get_mut(user).expect("it was there or has been added");
        clients.get_mut(client_id).expect("it was there or has been added")
    }

    /// Every measurement.
    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = (Client<'_>, &mut M)> {
        self.by_user.iter_mut().flat_map(|(user, clients)| {
            clients.iter_mut().map(move |(client_id, meter)| (Client { user, client_id }, meter))
        })
    }

    fn drop_unneeded(&mut self, mut is_needed: impl FnMut(&mut M) -> bool) {
        self.by_user.retain(|_, clients| {
            clients.retain(|_, meter| is_needed(meter));
            !clients.is_empty()
        });
        self.count = self.by_user.values().map(BTreeMap::len).sum();
        self.count_max = (2 * self.count).max(FEW);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invented_ids_are_forgotten() {
        let mut meters = Meters::<u32>::default();
        for id in 0..10_000 {
            let client_id = id.to_string();
            *meters.of(Client { user: "", client_id: &client_id }, |seen| *seen > 1) = 1;
        }
        assert!(meters.count <= FEW, "{}", meters.count);
        *meters.of(Client { user: "ann", client_id: "app" }, |_| true) = 7;
        for id in 0..10_000 {
            let client_id = id.to_string();
            *meters.of(Client { user: "", client_id: &client_id }, |seen| *seen > 1) = 1;
        }
        assert_eq!(*meters.of(Client { user: "ann", client_id: "app" }, |_| true), 7);
    }
}
