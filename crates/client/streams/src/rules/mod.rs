//! The decisions of the runtime, without IO. Times and offsets are arguments.

pub(crate) mod assignor;
pub(crate) mod bounded;
pub(crate) mod budget;
pub(crate) mod changelog_limits;
pub(crate) mod commit;
pub(crate) mod contact;
pub(crate) mod holding;
pub(crate) mod layout;
pub(crate) mod lifecycle;
pub(crate) mod patience;
pub(crate) mod placement;
pub(crate) mod positions;
pub(crate) mod refusals;
pub(crate) mod topics;
pub(crate) mod turn;
