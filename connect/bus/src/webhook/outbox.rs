//! What the courier has settled, until the router commits it.

use std::collections::BTreeMap;

use connector::Positions;

use super::window::Exit;
use crate::event::Event;
use crate::model::{Route, Trouble};

const BYTES_MAX: usize = 8 << 20;

/// The positions may be committed only together with the exits.
#[derive(Default)]
pub(crate) struct Outbox {
    pub exits: Vec<(Exit, Event)>,
    pub positions: Positions,
    pub troubles: BTreeMap<Route, Option<Trouble>>,
    bytes: usize,
}

impl Outbox {
    pub(super) fn has_room(&self) -> bool {
        self.bytes < BYTES_MAX
    }

    pub(super) fn push(&mut self, exit: (Exit, Event)) {
        self.bytes += exit.1.message.size_bytes();
        self.exits.push(exit);
    }
}
