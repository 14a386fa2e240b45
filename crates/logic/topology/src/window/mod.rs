//! Aggregates by key and window.

mod aggregate;
mod cogroup;
mod custom;
mod grouped;
mod hopping;
mod kinds;
mod late;
mod session;
mod shape;
mod sliding;
mod totals;

pub use cogroup::WindowedCogroup;
pub use custom::CustomWindows;
pub use grouped::WindowedGroup;
pub use kinds::{Hopping, Sessions, Sliding, Tumbling, Unlimited, Windows};
