//! The router as a connector, so that the workers assign it, show its state, and can pause it.

use connect_model::settings::{Plugin, Problems};
use connector::{Class, Connector, Context, Kind, Step, Task, TaskContext};

use crate::names::ROUTER_PREFIX;

/// The class of routers. Its task has its own clients, so a worker calls [`crate::route`] instead of opening a source.
pub static ROUTER: Class = Class {
    plugin: Plugin {
        class: "milena.bus.RouterConnector",
        summary: "Routes [an event bus](event-bus.md). `milena bus create NAME` creates it as `bus-NAME`. It takes no other keys.",
        keys: &[],
        create: |_| Ok(Box::new(Router)),
    },
    kind: Kind::Source,
    task_class: "milena.bus.RouterTask",
    defaults: &[],
};

struct Router;

impl Connector for Router {
    fn check(&self, context: &Context) -> Result<(), Problems> {
        match context.name.starts_with(ROUTER_PREFIX) {
            true => Ok(()),
            false => Err(Problems::of("name", "must be bus- and the name of a bus")),
        }
    }

    fn open<'a>(&'a self, _: &'a TaskContext<'a>) -> Step<'a, Task> {
        unreachable!("the worker calls `route`")
    }
}
