//! The topic of the schemas.
//!
//! | file | content |
//! |---|---|
//! | `checks` | creates the topic, and checks that it keeps every schema |
//! | `replicas` | adds replicas when the cluster gets more brokers |
//! | `reader_driver` | the task that loads, follows and watches the topic |

mod checks;
mod reader_driver;
mod replicas;

pub(crate) use checks::Topic;
pub(crate) use reader_driver::{Loading, read};
