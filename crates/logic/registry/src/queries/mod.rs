//! The reads of the API. Lists are returned whole, so that a route can drop what the user may not see before it
//! takes a [`Page`].

mod compatibility;
mod ids;
mod lists;
mod look_up;
mod presentation;
mod references;
mod relations;
mod settings;
mod versions;
mod work;

pub use lists::{ListedSchema, Page, SchemaSearch};
pub use look_up::Normalize;
pub(crate) use look_up::Search;
pub use presentation::Presentation;
pub use settings::Fallback;
pub(crate) use work::Work;
