//! Records that were read. They are copies, because decoding can wait for the schema registry.

use std::mem::take;
use std::ops::ControlFlow;

use client::consumer::PartitionRecords;
use client::share_consumer::ShareRecord;
use record_formats::filter::check_headers;
use registry_client::{Encoded, Part};
use types::{Offset, TopicPartition};

use crate::error::{Code, Result};

/// About this much is copied at one time. A compressed poll can hold far more.
pub(crate) const COPIED_BYTES_MAX: usize = 1 << 20;

type Header = (Vec<u8>, Option<Vec<u8>>);

pub(crate) struct Polled {
    pub(crate) of: TopicPartition,
    pub(crate) offset: Offset,
    /// Milliseconds since 1970.
    pub(crate) timestamp: i64,
    pub(crate) key: Option<Vec<u8>>,
    pub(crate) value: Option<Vec<u8>>,
    pub(crate) headers: Vec<Header>,
}

impl Polled {
    /// Copies records until they have `bytes_max`, and moves the position of `records` past them. The result is empty if none are left.
    ///
    /// # Errors
    /// If the first record cannot be read. A later one fails the next call.
    pub(crate) fn take_first(records: &mut PartitionRecords, bytes_max: usize) -> Result<Vec<Self>> {
        let (mut copies, mut bytes) = (Vec::<Self>::new(), 0);
        if records.position >= records.next_position {
            return Ok(copies);
        }
        let visited = record_formats::for_each_record(records, |_, record| {
            if let Err(failure) = check_headers(records.partition.partition.0, &record) {
                return ControlFlow::Break(Some(Code::TooLarge.because(failure)));
            }
            let copy = Self {
                of: records.partition.clone(),
                offset: record.offset,
                timestamp: record.timestamp,
                key: record.key.map(<[u8]>::to_vec),
                value: record.value.map(<[u8]>::to_vec),
                headers: record
                    .headers
                    .iter()
                    .map(|it| (it.key.to_vec(), it.value.map(<[u8]>::to_vec)))
                    .collect(),
            };
            let of_header = |(name, value): &Header| size_of::<Header>() + name.len() + length(value);
            bytes +=
                size_of::<Self>() + copy.data_bytes() + copy.headers.iter().map(of_header).sum::<usize>();
            copies.push(copy);
            if bytes < bytes_max { ControlFlow::Continue(()) } else { ControlFlow::Break(None) }
        });
        records.position = match (visited, copies.last()) {
            (Err(_) | Ok(ControlFlow::Break(_)), Some(last)) => last.offset.plus(1),
            (Err(error), None) => return Err(error.into()),
            (Ok(ControlFlow::Break(Some(error))), None) => return Err(error),
            (Ok(_), _) => records.next_position,
        };
        Ok(copies)
    }

    /// Moves the data out of a record, which can still be acknowledged.
    pub(crate) fn take_data(record: &mut ShareRecord) -> Self {
        Self {
            of: record.partition.clone(),
            offset: record.offset,
            timestamp: record.timestamp,
            key: record.key.take(),
            value: record.value.take(),
            headers: take(&mut record.headers),
        }
    }

    /// The size of the key and the value.
    pub(crate) fn data_bytes(&self) -> usize {
        length(&self.key) + length(&self.value)
    }

    /// The key or the value; `None` for null.
    pub(crate) fn part(&self, part: Part) -> Option<Encoded<'_>> {
        let bytes = if part == Part::Key { &self.key } else { &self.value }.as_deref()?;
        let header = self.headers.iter().rfind(|(name, _)| name == part.header().as_bytes());
        Some(Encoded {
            topic: &self.of.topic,
            part,
            header: header.and_then(|(_, value)| value.as_deref()),
            bytes,
        })
    }
}

fn length(bytes: &Option<Vec<u8>>) -> usize {
    bytes.as_ref().map_or(0, Vec::len)
}
