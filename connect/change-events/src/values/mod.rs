//! Values and their schemas, under Debezium's handling modes.

mod binary;
mod numbers;
mod schemas;
mod times;

pub use binary::Binary;
pub use numbers::{Decimals, Number};
pub use schemas::{enumeration, named, optional, structure};
pub use times::{Temporal, Times, Unit};
