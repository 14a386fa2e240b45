//! Turns keys and values with a schema id into JSON before they are printed. What cannot be decoded keeps its bytes.

use std::cell::LazyCell;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use record::RecordView;
use registry_client::{Encoded, JsonStyle, Matchable, Part, RegistryClient, RegistryError};
use terminal::failure::Failure;
use terminal::log_output;
use terminal::output::words;
use tokio::runtime::Handle;
use types::TopicPartition;

use crate::registry;

/// After this many warnings for keys or for values, there is one each time that the count has doubled.
const WARNINGS_MAX: u64 = 8;

type Connect = Box<dyn FnOnce() -> Option<RegistryClient> + Send>;

/// Decodes the records of a [`super::Printer`]. Other threads must drive its runtime.
pub struct Decoder {
    registry: LazyCell<Option<RegistryClient>, Connect>,
    runtime: Handle,
    style: JsonStyle,
    demand: Demand,
    undecoded: Arc<Undecoded>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Demand {
    Required,
    /// The registry has not given a schema yet, and may not exist.
    Hoped,
    /// Not required, but the user has seen decoded records.
    Expected,
    GivenUp,
}

/// The numbers of keys and values that a decoder has warned of.
#[derive(Default)]
pub struct Undecoded {
    keys: AtomicU64,
    values: AtomicU64,
}

impl Undecoded {
    /// Keys do not count, because a binary number also begins with the byte 0.
    ///
    /// # Errors
    /// If a value was not decoded.
    pub fn check(&self) -> Result<(), Failure> {
        match self.values.load(Ordering::Relaxed) {
            0 => Ok(()),
            count => Err(Failure::runtime(
                "not-decoded",
                format!("the output has {} that could not be decoded", words::counted(count, "value")),
            )),
        }
    }
}

impl Decoder {
    /// For `--decode`: each value should have a schema, and a failure of the registry ends the printing.
    pub fn required(
        registry: RegistryClient,
        runtime: Handle,
        style: JsonStyle,
        undecoded: Arc<Undecoded>,
    ) -> Self {
        Self {
            style,
            undecoded,
            demand: Demand::Required,
            ..Self::optional(Box::new(|| Some(registry)), runtime)
        }
    }

    /// For a terminal or a table: `connect` is called at the first schema id, and a failure of the registry only ends the decoding.
    pub fn optional(connect: Connect, runtime: Handle) -> Self {
        Self {
            registry: LazyCell::new(connect),
            runtime,
            style: JsonStyle::Plain,
            demand: Demand::Hoped,
            undecoded: Arc::default(),
        }
    }

    /// The registry, if a record has needed it, and values are decoded as conditions expect.
    pub(super) fn plain_registry(&self) -> Option<&RegistryClient> {
        let is_decoding =
            self.style == JsonStyle::Plain && matches!(self.demand, Demand::Required | Demand::Expected);
        LazyCell::get(&self.registry)?.as_ref().filter(|_| is_decoding)
    }

    /// The JSON of a part of the record; `None` if that part stays as it is.
    pub(super) fn json(
        &mut self,
        partition: &TopicPartition,
        part: Part,
        record: &RecordView<'_>,
    ) -> Result<Option<Matchable>, Failure> {
        let Some(encoded) = Encoded::of(&partition.topic, part, record) else { return Ok(None) };
        let needs_id = self.demand == Demand::Required && part == Part::Value;
        if self.demand == Demand::GivenUp || (!needs_id && encoded.id().is_none()) {
            return Ok(None);
        }
        let Some(registry) = &*self.registry else { return Ok(None) };
        let place =
            || format!("the {} at offset {} of {partition} is not decoded", part.name(), record.offset);
        match (
            registry
                .codec_of_blocking(&self.runtime, encoded)
                .and_then(|codec| encoded.matchable(&codec, self.style)),
            self.demand,
        ) {
            (Ok(decoded), demand) => {
                if demand == Demand::Hoped {
                    self.demand = Demand::Expected;
                }
                return Ok(Some(decoded));
            }
            (Err(error), _) if error.is_about_record() => {
                let count = if part == Part::Key { &self.undecoded.keys } else { &self.undecoded.values };
                match count.fetch_add(1, Ordering::Relaxed) + 1 {
                    ..=WARNINGS_MAX => log_output::print(format_args!("warning: {}: {error}", place())),
                    count if count.is_power_of_two() => log_output::print(format_args!(
                        "warning: {}: {error} ({count} such {}s so far)",
                        place(),
                        part.name()
                    )),
                    _ => {}
                }
            }
            (Err(error), Demand::Required) => return Err(registry::failure(error).about(place())),
            (Err(error), demand) => {
                self.demand = Demand::GivenUp;
                if demand == Demand::Expected
                    || matches!(error, RegistryError::Refused { status: 401 | 403 | 500.., .. })
                {
                    log_output::print(format_args!("warning: {}, nor is any later record: {error}", place()));
                }
            }
        }
        Ok(None)
    }
}
