//! Follows the binlog: when batches end, and what happens between two transactions.

use std::pin::pin;
use std::time::Duration;

use change_events::progress;
use connector::{Commit, Fault};
use mysql_connection::malformed;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep, sleep_until};

use super::decoding::Decoder;
use super::incremental::Incremental;
use super::unread::Unread;
use super::{Capture, Site, survey};
use crate::binlog::{self, Binlog, Content, Event, HEARTBEAT_TIME};
use crate::position::Position;

/// How often the position of an idle connector is committed, so that the server can purge older files.
const TICK_TIME: Duration = Duration::from_secs(5);
/// The server sends heartbeats, but not while it looks for the place of a set of GTIDs.
const SILENCE_TIME_MAX: Duration = Duration::from_secs(120);

struct Stream<'a, 'b> {
    capture: &'a mut Capture<'b>,
    binlog: Binlog,
    decoder: Decoder,
    incremental: Incremental,
    /// The position and the time of the last batch.
    sent: (Position, Instant),
    /// Whether the batch ends at the next opportunity, even without records.
    is_due: bool,
    /// Whether the server's last event has said that it has no more.
    is_idle: bool,
}

/// Returns only with `unread`, when the stream has reached its view.
pub(super) async fn run(capture: &mut Capture<'_>, unread: Option<Unread>) -> Result<(), Fault> {
    let Site { options, facts, .. } = capture.site;
    let binlog = Binlog::open(
        capture.site.connect().await?,
        facts,
        &capture.position.place,
        Some(capture.server_id),
        options.has_queries,
    )
    .await?;
    tracing::info!(place = %capture.position.place, "streaming changes");
    let (decoder, sent) = (Decoder::new(capture, unread), (capture.position.clone(), Instant::now()));
    let mut stream = Stream {
        capture,
        binlog,
        decoder,
        incremental: Incremental::new(),
        sent,
        is_due: false,
        is_idle: true,
    };
    stream.follow().await?;
    stream.send().await;
    Ok(())
}

impl Stream<'_, '_> {
    async fn follow(&mut self) -> Result<(), Fault> {
        let options = self.capture.site.options;
        let (mut heartbeat, mut ticks) = (pin!(sleep(options.heartbeat_interval)), interval(TICK_TIME));
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        // Counted in ticks, so that a wait for Kafka is not taken for silence.
        let mut silence = Duration::ZERO;
        while !self.decoder.has_reached_view(&self.capture.position) {
            let is_between = !self.decoder.is_in_transaction();
            let has_step = is_between
                && self.capture.position.snapshot.is_none()
                && self.capture.events.snapshots.has_work();
            tokio::select! {
                biased;
                _ = ticks.tick() => {
                    silence += TICK_TIME;
                    if silence > SILENCE_TIME_MAX.min(options.query_time.max(2 * TICK_TIME + HEARTBEAT_TIME)) {
                        return Err(Fault::temporary(format!("the stream has been silent for {silence:?}")));
                    }
                    self.measure().await?;
                    survey::check_replication(self.capture.site, &mut self.capture.side).await?;
                    if std::mem::take(&mut self.capture.has_new_ddl) {
                        Box::pin(survey::run(self.capture.site, &mut self.capture.side)).await?;
                    }
                    self.is_due |= self.capture.position != self.sent.0;
                }
                add = self.capture.signals.next() => {
                    add(&mut self.capture.events.snapshots);
                    self.is_due = true;
                }
                () = &mut heartbeat, if !self.is_due => {
                    if let Some(sql) = &options.heartbeat_query {
                        self.capture.side.execute(sql).await.map_err(|fault| fault.about("heartbeat.action.query"))?;
                    }
                    self.capture.events.heartbeat();
                    self.is_due = true;
                    heartbeat.set(sleep(options.heartbeat_interval));
                }
                () = async {
                    sleep_until(self.sent.1 + self.capture.events.pace.linger()).await;
                    self.capture.outlet.ready().await;
                }, if is_between && (self.is_due || self.capture.events.count() > 0) => self.send().await,
                () = sleep_until(self.incremental.due_at), if has_step => {
                    Box::pin(self.incremental.step(self.capture)).await?;
                    self.is_due = true;
                    self.finish_chunk().await;
                }
                event = self.binlog.next() => {
                    let mut next = Some(event?.ok_or_else(|| Fault::temporary("the server has ended the stream"))?);
                    silence = Duration::ZERO;
                    while let Some(event) = next.filter(|_| !self.decoder.has_reached_view(&self.capture.position)) {
                        self.receive(&event).await?;
                        next = self.binlog.buffered()?;
                    }
                    if self.binlog.has_ended {
                        return Err(Fault::temporary("the server has ended the stream"));
                    }
                }
            }
        }
        Ok(())
    }

    async fn receive(&mut self, event: &Event) -> Result<(), Fault> {
        let content = event.content().ok_or_else(malformed)?;
        self.is_idle = matches!(content, Content::Heartbeat);
        let Content::Compressed(payload) = &content else { return self.handle(event, content).await };
        let mut reader = payload.decompressed().map_err(|_| malformed())?;
        while let Some(inner) = binlog::unpack(&mut reader, event)? {
            Box::pin(self.handle(&inner, inner.content().ok_or_else(malformed)?)).await?;
        }
        Ok(())
    }

    async fn handle(&mut self, event: &Event, content: Content<'_>) -> Result<(), Fault> {
        if matches!(content, Content::Rows(_) | Content::Group { .. })
            && (self.is_due || self.capture.events.is_full())
        {
            self.send().await;
        }
        self.decoder.apply(self.capture, &self.binlog.file, event, content).await?;
        if !self.decoder.is_in_transaction() {
            // With `transaction.boundary=connector`, the earlier parts of a divided transaction wait for this boundary.
            // A batch that is half full ends here, too, so that small transactions are not divided.
            if self.sent.0.partial.is_some() && self.capture.position.partial.is_none()
                || self.capture.events.is_half_full()
            {
                self.send().await;
            }
            self.finish_chunk().await;
        }
        Ok(())
    }

    async fn finish_chunk(&mut self) {
        if self.incremental.finish(self.capture) {
            self.send().await;
        }
    }

    async fn send(&mut self) {
        self.capture
            .send(if self.decoder.is_in_transaction() { Commit::Later } else { Commit::Boundary })
            .await;
        self.is_due = false;
        self.sent = (self.capture.position.clone(), Instant::now());
    }

    async fn measure(&mut self) -> Result<(), Fault> {
        let (Capture { site, side, position, .. }, mut unread, mut retained) = (&mut *self.capture, 0, 0);
        for file in side.files().await? {
            let read = if file.file == position.place.file { position.place.pos } else { 0 };
            unread += if file.rank() >= position.place.rank() && !self.is_idle {
                file.pos.saturating_sub(read)
            } else {
                0
            };
            retained += file.pos;
        }
        progress::log(unread.cast_signed(), retained.cast_signed(), site.notices);
        progress::lag((unread > 0).then_some(position.time_s * 1_000_000), site.notices);
        Ok(())
    }
}
