//! The limits on the memory and the time that clients can take.

use std::time::Duration;

/// The limits of a server.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// The memory for the head of a request; at least 8 KiB. Default: 64 KiB, because a URL or `Last-Event-ID` may have an offset for each
    /// of thousands of partitions.
    pub head_bytes_max: usize,
    /// The size of a whole body, or of a line of a streamed one. Default: 8 MiB.
    pub body_bytes_max: usize,
    /// The size of all bodies of requests in memory. The first 16 KiB of each do not count. Default: 128 MiB.
    pub in_flight_bytes_max: usize,
    /// The size of all unsent responses above which requests are refused. The first 16 KiB of each do not count. Default: 128 MiB.
    pub unsent_bytes_max: usize,
    /// Connections at one time. Another one takes the place of the one that has been silent for longest. Default: 5,000.
    pub connections_max: usize,
    /// Streamed responses at one time. Default: 4,000.
    pub streams_max: usize,
    /// How long the server waits for the head of a request, or for the next part of a streamed body. Default: 75 seconds, which is longer
    /// than the minute for which proxies commonly keep a connection.
    pub idle_time: Duration,
    /// How long a client may take for the handshake of TLS, to send a whole body, or to read more of a response. Default: 30 seconds.
    pub transfer_time: Duration,
    /// How long a client may take to read a whole response, or the rest of a stream that has ended. Default: 10 minutes.
    pub response_time: Duration,
    /// How long the application may have nothing to send to a client that has closed its sending side, and may have gone. Default:
    /// 5 seconds.
    pub half_closed_time: Duration,
    /// How long running requests may take when the server stops. Default: 5 seconds.
    pub stop_time: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            head_bytes_max: 64 << 10,
            body_bytes_max: 8 << 20,
            in_flight_bytes_max: 128 << 20,
            unsent_bytes_max: 128 << 20,
            connections_max: 5000,
            streams_max: 4000,
            idle_time: Duration::from_secs(75),
            transfer_time: Duration::from_secs(30),
            response_time: Duration::from_secs(600),
            half_closed_time: Duration::from_secs(5),
            stop_time: Duration::from_secs(5),
        }
    }
}
