//! A finished topology.

use std::fmt;
use std::sync::Arc;

use crate::engine::Factory;
use crate::graph::{Description, Graph};

/// What an application does, checked and ready to run. Clones are cheap, and threads can share it.
#[derive(Clone)]
pub struct Topology {
    pub(crate) graph: Arc<Graph>,
    pub(crate) factories: Arc<[Factory]>,
    pub(crate) description: Arc<Description>,
}

impl Topology {
    /// The subtopologies with their nodes, stores and topics.
    pub fn describe(&self) -> &Description {
        &self.description
    }
}

impl fmt::Debug for Topology {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.description, f)
    }
}
