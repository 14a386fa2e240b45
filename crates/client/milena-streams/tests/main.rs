//! Applications on an embedded broker.

mod bounded;
mod failures;
mod fixture;
mod instances;
mod names;
mod queries;
mod restarts;
