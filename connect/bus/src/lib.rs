//! The event bus. A bus is a topic, and a connector that routes it. docs/decisions/0034-event-bus.md has the reasons.
//!
//! | module | content |
//! |---|---|
//! | `model`, `store` | rules as users write them, and the two topics that keep rules and progress |
//! | `event` | a record as a CloudEvent, and in the envelope of EventBridge |
//! | `plan`, `schedule`, `rule_set` | what rules make of an event; without IO |
//! | `router` | the task of a bus: one loop, which writes results and positions in one transaction |
//! | `webhook`, `connections`, `rates` | the requests for the events in the queues of a bus, and how many a worker makes |
//! | `session`, `rights`, `rest` | what a user can do, who may do it, and the routes for it |
//!
//! *Invariant:* a position is committed only with the results of all earlier events: a record in a topic or a queue, a held one, or a dead letter.
//! *Invariant:* an event meets the version of a rule that was in force when the event was appended.

mod connections;
mod error;
mod event;
#[cfg(test)]
mod fixtures;
mod json;
mod metrics_page;
mod model;
mod names;
mod plan;
mod rates;
mod reader;
mod registry_finder;
pub mod rest;
mod rights;
mod router;
mod rule_set;
mod schedule;
mod session;
mod settings;
mod store;
mod topics;
mod webhook;

pub use error::{Error, Outcome};
pub use event::{Account, Message, new_event_id};
pub use metrics_page::METRICS;
pub use model::{Login, Mode, NewBus, NewReplay, Notes, Order, Rule, Target, View, Webhook};
pub use names::is_router_name;
pub use names::{DEFAULT_BUS, router_name};
pub use registry_finder::{AnnouncedRegistry, RegistryFinder, Sighting};
pub use router::{ROUTER, Round, route};
pub use session::{BusInfo, Buses, ReplayInfo, ReplayState, RouterState, Routers, Saved, Session};
pub use settings::BusSettings;
