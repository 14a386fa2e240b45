//! Options of commands that send records.

use clap::{Args, ValueEnum};
use client::producer::{Acks, Codec, Compression};

/// Acknowledgement and compression.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Delivery")]
pub struct DeliveryArguments {
    /// all: acknowledged by every in-sync replica, and written only once, even after retries; 1: acknowledged
    /// by the leader; 0: not acknowledged.
    #[arg(long, default_value = "all", allow_negative_numbers = true)]
    pub acks: AcksArgument,

    /// The compression of batches.
    #[arg(short = 'z', long, default_value = "none")]
    pub compression: CompressionArgument,
}

/// See [`DeliveryArguments::acks`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs, reason = "the names are Kafka's own")]
pub enum AcksArgument {
    #[value(alias = "-1")]
    All,
    #[value(name = "1")]
    Leader,
    #[value(name = "0")]
    None,
}

/// The codecs of Kafka.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs, reason = "the names are Kafka's own")]
pub enum CompressionArgument {
    None,
    Gzip,
    Snappy,
    Lz4,
    Zstd,
}

impl AcksArgument {
    /// The value for Kafka's `acks`.
    pub fn name(self) -> &'static str {
        match self {
            Self::All => "all",
            Self::Leader => "1",
            Self::None => "0",
        }
    }
}

impl CompressionArgument {
    fn codec(self) -> Codec {
        match self {
            Self::None => Codec::None,
            Self::Gzip => Codec::Gzip,
            Self::Snappy => Codec::Snappy,
            Self::Lz4 => Codec::Lz4,
            Self::Zstd => Codec::Zstd,
        }
    }

    /// The value for Kafka's `compression.type`.
    pub fn name(self) -> &'static str {
        self.codec().name()
    }
}

impl DeliveryArguments {
    /// The producer's `acks`.
    pub fn acks(&self) -> Acks {
        match self.acks {
            AcksArgument::All => Acks::All,
            AcksArgument::Leader => Acks::Leader,
            AcksArgument::None => Acks::None,
        }
    }

    /// The producer's compression.
    pub fn compression(&self) -> Compression {
        Compression::of(self.compression.codec())
    }
}
