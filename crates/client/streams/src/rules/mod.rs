//! The decisions of the runtime, without IO. Times and offsets are arguments.

pub(crate) mod bounded;
pub(crate) mod budget;
pub(crate) mod commit;
pub(crate) mod lifecycle;
pub(crate) mod patience;
pub(crate) mod positions;
pub(crate) mod turn;
