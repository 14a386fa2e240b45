//! A finished topology.

use std::fmt;
use std::sync::Arc;

use crate::engine::Factory;
use crate::graph::{Description, GLOBAL, Graph, SourceTopic};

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

    /// The id of the subtopology that reads a topic, and its source: one with that name, or with a pattern that matches.
    pub fn source_of(&self, topic: &str) -> Option<(usize, &SourceTopic)> {
        let node = self.graph.reader_of(topic).filter(|node| node.subtopology != GLOBAL)?;
        Some((node.subtopology, node.source.as_ref()?))
    }
}

impl fmt::Debug for Topology {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.description, f)
    }
}
