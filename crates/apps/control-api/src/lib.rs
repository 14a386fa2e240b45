//! The control API of `milena start --ephemeral --control`: an embedded cluster over HTTP, for tests in any language.
//!
//! | file | content |
//! |---|---|
//! | `routes` | every route, and the check of the token |
//! | `call`, `problem` | what a handler gets, and how it fails |
//! | `cluster` | the cluster as a whole: its description, a reset, and its clock |
//! | `nodes`, `rules`, `topics`, `records` | the handlers for each of these |
//!
//! docs/testing-reference.md describes the routes.
//!
//! *Invariant:* the data of the cluster is in memory, so no request can harm real data.
//! *Boundary:* failures, time and resets are implemented in `milena-embedded`. A handler only translates JSON.

mod call;
mod cluster;
mod nodes;
mod problem;
mod records;
mod routes;
mod rules;
mod topics;

pub use call::Services;
pub use routes::Control;
