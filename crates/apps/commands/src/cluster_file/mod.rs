//! `milena export` and `milena apply`: a cluster as one YAML file, with a section for each kind of resource.
//!
//! | file | content |
//! |---|---|
//! | `export`, `apply` | the two commands |
//! | `yaml`, `node` | from text to a tree that knows its line numbers |
//! | `shape`, `json_schema` | what a section may contain: one table for the validation and for the JSON Schema |
//! | `kind`, `kinds` | what every kind of resource provides, and a file for each kind |
//! | `session` | the cluster and its services |
//! | `plan` | the differences between the file and the cluster, and the steps that remove them |
//! | `secret` | references to secrets |
//! | `configs` | the settings of topics, brokers and groups |
//!
//! *Invariant:* planning changes nothing. Every change is a step of the [`plan::Plan`].
//! *Invariant:* a section that the file lacks is neither read nor changed.
//! *Invariant:* neither an export nor a plan contains a secret.

mod apply;
mod configs;
mod export;
mod json_schema;
mod kind;
mod kinds;
mod node;
mod plan;
mod secret;
mod session;
mod shape;
mod yaml;

pub(crate) use self::apply::reconcile;
pub use self::apply::{ApplyArguments, apply};
pub use self::export::{ExportArguments, export};
pub(crate) use self::kinds::{acl_subjects, user_subject};
pub(crate) use self::node::Node;
pub(crate) use self::plan::{Options, Prune};
pub(crate) use self::session::Session;
