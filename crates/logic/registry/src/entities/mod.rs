//! What requests, responses and records are made of. Nothing here knows the state of the registry.

mod config;
mod content;
mod guid;
mod level;
mod metadata;
mod mode;
mod request;
mod rules;
mod shape;
mod subject;
mod tags;
mod verdict;
mod version;

pub use config::{Config, ConfigUpdate};
pub use content::{Content, Reference};
pub use guid::Guid;
pub use level::Level;
pub use metadata::Metadata;
pub use mode::Mode;
pub use request::{SchemaRequest, VersionId};
pub use rules::RuleSet;
pub use subject::{ContextId, Subject, SubjectVersion};
pub use tags::{TagChanges, TagRequest};
pub use verdict::{Verbosity, Verdict};
pub use version::{Deleted, Fields, Version, View};
