//! Follows the slot: when batches end, and what is confirmed to the server.
//!
//! *Invariant:* only the LSN of an offset that Kafka has committed is confirmed.

use std::pin::pin;
use std::time::Duration;

use change_events::progress;
use connector::{Commit, Fault};
use postgres_connection::{Frame, Purpose, identifier, malformed, number};
use tokio::time::{Instant, Interval, MissedTickBehavior, interval, sleep, sleep_until};

use super::decoding::Decoder;
use super::feed::{Feed, no_publication};
use super::incremental::Incremental;
use super::unread::Unread;
use super::{Capture, partition};
use crate::database::{self, LOG_END, slot::Slot};
use crate::pgoutput::{self, Message};
use crate::position::{Lsn, Position};

struct Stream<'a, 'b> {
    capture: &'a mut Capture<'b>,
    feed: Feed,
    decoder: Decoder,
    incremental: Incremental,
    ticks: Interval,
    /// The position of the slot at the start.
    confirmed: Lsn,
    /// The position and the time of the last batch.
    sent: (Position, Instant),
    /// Whether the batch ends at the next opportunity, even without records.
    is_due: bool,
    /// The time of the last transaction when the lag was last measured.
    measured_us: i64,
}

/// Returns only with `unread`, when the stream has reached its view.
pub(super) async fn run(capture: &mut Capture<'_>, unread: Option<Unread>) -> Result<(), Fault> {
    let (options, start) = (capture.options, capture.position.start());
    let mut connection = database::connect(capture.server, Purpose::Replication).await?;
    let [process] = connection.row("SELECT pg_backend_pid()").await?;
    // The name of the host can lead to another server by now.
    capture.history = database::history(&mut connection).await?;
    // Commands of replication know no escapes with backslashes.
    let publication = identifier(&options.publication).replace('\'', "''");
    let messages = if capture.facts.version >= 14 { ", messages 'true'" } else { "" };
    let flags = format!("proto_version '1', publication_names '{publication}'{messages}");
    connection
        .start(&format!("START_REPLICATION SLOT \"{}\" LOGICAL {start} ({flags})", options.slot))
        .await?;
    connection.next_of(b'W').await?.ok_or_else(malformed)?;
    // Only from now on can no other session move the slot.
    let slot = Slot::find(&mut capture.side, &options.slot, Some(&process)).await?;
    let confirmed = capture.check(slot, &capture.position)?;
    tracing::info!(options.slot, %start, %confirmed, "streaming changes");

    let patience = capture.facts.sender_timeout.unwrap_or(Duration::MAX).min(options.login.query_time);
    let mut ticks = interval(options.status_interval.min(patience / 3));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let sent = (capture.position.clone(), Instant::now());
    let mut stream = Stream {
        capture,
        feed: Feed::new(connection),
        decoder: Decoder::new(unread),
        incremental: Incremental::new(),
        ticks,
        confirmed,
        measured_us: sent.0.time_us,
        sent,
        is_due: false,
    };
    stream.follow().await?;
    stream.send().await?;
    stream.feed.connection.close().await;
    Ok(())
}

impl Stream<'_, '_> {
    async fn follow(&mut self) -> Result<(), Fault> {
        let options = self.capture.options;
        let mut heartbeat = pin!(sleep(options.heartbeat_interval));
        // Counted in ticks, so that a wait for Kafka is not taken for silence.
        let mut silence = Duration::ZERO;
        while !self.decoder.has_reached_view {
            let is_between = !self.decoder.is_in_transaction();
            let snapshots = &self.capture.events.snapshots;
            let has_step = is_between
                && self.capture.position.snapshot.is_none()
                && (snapshots.has_work() || snapshots.is_open());
            tokio::select! {
                biased;
                _ = self.ticks.tick() => {
                    silence += self.ticks.period();
                    if silence > options.login.query_time {
                        return Err(Fault::temporary(format!("the stream has been silent for {silence:?}")));
                    }
                    self.confirm().await?;
                    self.capture.watch().await?;
                    self.measure().await?;
                    self.is_due |= self.capture.position != self.sent.0;
                }
                add = self.capture.signals.next() => {
                    add(&mut self.capture.events.snapshots);
                    self.is_due = true;
                }
                () = &mut heartbeat, if !self.is_due => {
                    if let Some(sql) = &options.heartbeat_query {
                        for sql in [database::USER_PATH, sql, database::OWN_PATH] {
                            self.capture.side.execute(sql).await.map_err(|fault| fault.about("heartbeat.action.query"))?;
                        }
                    }
                    self.capture.events.heartbeat();
                    self.is_due = true;
                    heartbeat.set(sleep(options.heartbeat_interval));
                }
                () = async {
                    sleep_until(self.sent.1 + self.capture.events.pace.linger()).await;
                    self.capture.outlet.ready().await;
                }, if is_between && (self.is_due || self.capture.events.count() > 0) => self.send().await?,
                () = sleep_until(self.incremental.due_at), if has_step && !self.capture.events.snapshots.is_open() => {
                    Box::pin(self.incremental.step(self.capture)).await?;
                    self.is_due = true;
                    self.finish_chunk(false).await?;
                }
                frame = self.feed.next() => {
                    silence = Duration::ZERO;
                    self.handle(frame?).await?;
                    while !self.decoder.has_reached_view && let Some(frame) = self.feed.buffered()? {
                        self.handle(frame).await?;
                    }
                }
                () = sleep_until(self.incremental.due_at), if has_step => self.finish_chunk(true).await?,
            }
        }
        Ok(())
    }

    async fn handle(&mut self, frame: Frame) -> Result<(), Fault> {
        let (lsn, message) = match frame.tag {
            b'd' => pgoutput::parse(&frame.body).ok_or_else(malformed)?,
            b'c' | b'C' => return Err(Fault::temporary("the server has ended the stream")),
            // From version 18 on, the server only warns of a missing publication, and skips the changes.
            b'N' if frame.body.split(|byte| *byte == 0).any(|field| field == b"C55000") => {
                return Err(no_publication());
            }
            _ => return Ok(()),
        };
        match message {
            // A server that shuts down waits until its log is confirmed, or else received if the reply confirms nothing.
            Message::Keepalive { wants_reply: true } => self.report(lsn, None).await?,
            Message::Commit | Message::Keepalive { .. } => {}
            // After an offset at the first of several rows with one LSN, Debezium would skip the others.
            _ if (self.is_due || self.capture.events.is_full()) && !self.decoder.is_second_at(lsn) => {
                self.send().await?
            }
            _ => {}
        }
        let is_commit = matches!(message, Message::Commit);
        if let Message::Begin { xid, .. } = message {
            self.incremental.streamed(xid);
        }
        self.decoder.apply(self.capture, &mut self.feed, lsn, message).await?;
        // With `transaction.boundary=connector`, the earlier parts of a divided transaction wait for this boundary.
        // A batch that is half full ends here, too, so that small transactions are not divided.
        if is_commit && (self.sent.0.partial.is_some() || self.capture.events.is_half_full()) {
            self.send().await?;
        }
        self.finish_chunk(false).await
    }

    /// Sends the chunk of an incremental snapshot, if the stream has reached it or has nothing more.
    async fn finish_chunk(&mut self, is_silent: bool) -> Result<(), Fault> {
        if self.decoder.is_in_transaction() || !is_silent && !self.incremental.is_reached(self.capture) {
            return Ok(());
        }
        self.incremental.finish(self.capture);
        self.send().await
    }

    async fn measure(&mut self) -> Result<(), Fault> {
        let Capture { options, side, position, notices, .. } = &mut *self.capture;
        let sizes = format!(
            "SELECT {LOG_END} - '{}', coalesce({LOG_END} - restart_lsn, 0) FROM pg_replication_slots",
            position.start()
        );
        for [unread, retained] in side.query(&format!("{sizes} WHERE slot_name = '{}'", options.slot)).await?
        {
            progress::log(number(&unread)?, number(&retained)?, notices);
        }
        let is_idle = !self.decoder.is_in_transaction()
            && position.time_us == std::mem::replace(&mut self.measured_us, position.time_us);
        progress::lag((!is_idle).then_some(position.time_us), notices);
        Ok(())
    }

    /// Keeps the stream alive while the worker is busy or paused.
    async fn send(&mut self) -> Result<(), Fault> {
        loop {
            tokio::select! {
                biased;
                _ = self.ticks.tick() => self.confirm().await?,
                () = self.capture.outlet.ready() => break,
            }
        }
        self.capture
            .send(if self.decoder.is_in_transaction() { Commit::Later } else { Commit::Boundary })
            .await?;
        self.is_due = false;
        self.sent = (self.capture.position.clone(), Instant::now());
        Ok(())
    }

    async fn confirm(&mut self) -> Result<(), Fault> {
        let durable = self
            .capture
            .outlet
            .durable()
            .borrow()
            .offsets
            .number(&partition(self.capture.options), "lsn_commit")?;
        let confirmed = self.confirmed.max(Lsn(durable.unwrap_or(0)));
        self.report(confirmed, Some(confirmed)).await
    }

    async fn report(&mut self, received: Lsn, confirmed: Option<Lsn>) -> Result<(), Fault> {
        self.feed
            .connection
            .send_data(&pgoutput::status(received, confirmed, io::Clock::System.now_ms()))
            .await
    }
}
