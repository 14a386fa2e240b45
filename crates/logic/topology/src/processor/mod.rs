//! The Processor API: operators that the application writes itself (KIP-478, KIP-820).

mod context;
mod process;

pub use context::ProcessorContext;

use crate::engine::Timer;
use crate::error::BoxError;
use crate::record::Record;

/// An operator with stores, timers and access to whole records. Each task has its own instance.
///
/// Errors of `process` and `punctuate` follow [`Builder::on_processing_error`](crate::Builder::on_processing_error).
/// Only what is in stores survives a restart.
///
/// ```
/// # use topology::*;
/// # let app = Builder::new("app");
/// # use std::time::Duration;
/// /// Emits the latest value of each key once a second.
/// struct Sample(KeyValueStore<i32, i32>);
///
/// impl Processor<i32, i32> for Sample {
///     type Key = i32;
///     type Value = i32;
///
///     fn init(&mut self, cx: &mut ProcessorContext<i32, i32>) -> Result<(), BoxError> {
///         cx.schedule(Schedule::wall_clock(Duration::from_secs(1)))?;
///         Ok(())
///     }
///
///     fn process(&mut self, cx: &mut ProcessorContext<i32, i32>, record: Record<i32, i32>) -> Result<(), BoxError> {
///         Ok(self.0.put(cx, &record.key, &record.value)?)
///     }
///
///     fn punctuate(&mut self, cx: &mut ProcessorContext<i32, i32>, _: Timer) -> Result<(), BoxError> {
///         let mut rows = self.0.all();
///         while let Some(row) = rows.next(cx)? {
///             self.0.delete(cx, &row.key)?;
///             cx.forward(row)?;
///         }
///         Ok(())
///     }
/// }
///
/// let latest = app.key_value_store("latest");
/// app.stream("in").process(&[&latest], move || Sample(latest)).to("out");
/// let mut driver = TestDriver::new(&app.build()?);
/// driver.send_all("in", [(1, 5), (1, 6)])?;
/// driver.advance_clock(Duration::from_secs(1))?;
/// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 6)]);
/// # Ok::<(), BoxError>(())
/// ```
pub trait Processor<K, V>: 'static {
    /// The keys that it forwards.
    type Key: 'static;
    /// The values that it forwards.
    type Value: 'static;

    /// Called once before the first record, when the stores are restored. An error stops the application.
    fn init(&mut self, _cx: &mut ProcessorContext<'_, Self::Key, Self::Value>) -> Result<(), BoxError> {
        Ok(())
    }

    /// Called for each record.
    fn process(
        &mut self,
        cx: &mut ProcessorContext<'_, Self::Key, Self::Value>,
        record: Record<K, V>,
    ) -> Result<(), BoxError>;

    /// Called when a timer is due. `cx.timestamp()` is the time of its clock.
    fn punctuate(
        &mut self,
        _cx: &mut ProcessorContext<'_, Self::Key, Self::Value>,
        _timer: Timer,
    ) -> Result<(), BoxError> {
        Err("the processor has a schedule, but does not implement `punctuate`".into())
    }

    /// Called when the task ends or moves, but not after a crash.
    fn close(&mut self) {}
}

/// A key that a processor can read and forward, but neither change nor create.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FixedKey<K>(K);

impl<K> std::ops::Deref for FixedKey<K> {
    type Target = K;

    fn deref(&self) -> &K {
        &self.0
    }
}
