//! The task of the source. While Kafka is slow or the connector is paused, it stops reading and goes on with its pings.

mod backlog;
mod inbox;
mod options;
mod subscriptions;

use std::time::Duration;

use connect_model::Map;
use connector::{Durable, Fault, Notices, Offsets, Outlet, Source, Step, TaskContext};
use mqttbytes::QoS;
use mqttbytes::v4::{
    Disconnect, Packet, PingReq, PubAck, PubComp, PubRec, Publish, SubAck, Subscribe, SubscribeReasonCode,
    Unsubscribe,
};
use tokio::time::{Instant, sleep_until, timeout};

use crate::connection::Connection;
use crate::decoder::Received;
use crate::server::Server;
use backlog::Backlog;
use inbox::Inbox;
pub(crate) use options::SourceOptions;
use subscriptions::{Subscriptions, loss_partition};

const CLOSING_TIME: Duration = Duration::from_secs(1);
const LOST: &str = "the MQTT server has lost the session, so messages can be missing";
const RETAINED: &str = "retained messages";
const LONGER_QUEUE: &str =
    "raise the server's limit (max_queued_messages in Mosquitto), and set mqtt.server.queue.size to it";

pub(crate) struct MqttSource {
    options: SourceOptions,
    connection: Connection,
    notices: Notices,
    ping_interval: Duration,
    inbox: Inbox,
    /// `None` as soon as the task has subscribed.
    backlog: Option<Backlog>,
    /// The retained messages that the server has queued since then.
    retained: usize,
    /// The number of subscriptions that the server has not granted yet.
    unanswered: usize,
    /// The filters to drop after that, so that a topic that an old and a new filter match has no gap.
    outdated: Vec<String>,
    /// The offsets to remove when the server has dropped those filters.
    removals: Offsets,
    /// Whether the task has to fail for a lost session. It subscribes first, so that the new session collects messages.
    stops_at_loss: bool,
}

impl Source for MqttSource {
    fn run<'a>(&'a mut self, outlet: &'a mut Outlet) -> Step<'a> {
        Box::pin(async {
            let ended = self.copy(outlet).await;
            // The server does not repeat messages with QoS 0, and it may have lost the session.
            while self.inbox.has_batch() {
                outlet.send(self.inbox.batch(self.options.batch_max)).await;
            }
            // The connection is sound after a lasting fault. Without this, each restart would repeat the earlier messages.
            if ended.as_ref().is_err_and(|fault| !fault.is_temporary()) {
                let (mut durable, batch) = (outlet.durable(), self.inbox.batches);
                if durable.wait_for(|durable| durable.batch >= batch).await.is_ok() {
                    self.close(&Durable { batch, ..Durable::default() }).await?;
                }
            }
            ended
        })
    }

    fn close<'a>(&'a mut self, durable: &'a Durable) -> Step<'a> {
        Box::pin(async {
            self.acknowledge(durable.batch);
            self.connection.queue(|out| Disconnect.write(out));
            // Closing a socket with unread data resets it, and the server could miss the acknowledgements.
            let closing = async {
                _ = self.connection.flush().await;
                while self.connection.receive().await.is_ok() {}
            };
            _ = timeout(CLOSING_TIME, closing).await;
            Ok(())
        })
    }
}

impl MqttSource {
    pub(crate) async fn open(
        server: &Server,
        options: SourceOptions,
        task: &TaskContext<'_>,
    ) -> Result<Self, Fault> {
        let (connection, client_id) = (Connection::open(server).await?, &server.greeting.client_id);
        let is_clean = server.greeting.clean_session;
        // A clean session leaves no filters behind, so a later task must not miss them.
        let kept = if is_clean { &[][..] } else { &options.filters };
        let Subscriptions { are_known, additions: mut changes, mut outdated, mut removals } =
            Subscriptions::compare(client_id, kept, &task.offsets);
        // A new filter must not wait, because the server keeps nothing for it. After a reset of the offsets, all only seem new.
        let can_wait = connection.has_session && (!are_known || changes.iter().next().is_none());
        if is_clean {
            outdated.clear();
            changes = std::mem::take(&mut removals);
        }
        let notices = task.connector.notices.clone();
        notices.clear(RETAINED);
        let was_lost = task.offsets.get(&loss_partition(client_id)).is_some();
        let is_lost = !is_clean && (was_lost || are_known && !connection.has_session);
        if is_lost {
            notices.warn(client_id, LOST);
        }
        let stops_at_loss = is_lost && options.checks_continuity;
        if stops_at_loss != was_lost {
            changes.set(
                loss_partition(client_id),
                stops_at_loss.then(|| Map::from_iter([("session_lost", true)])),
            );
        }
        let backlog = Some(Backlog::new(if can_wait { options.server_queue } else { 0 }));
        let (ping_interval, unanswered) = (server.ping_interval(), options.filters.len());
        let mut source = Self {
            options,
            connection,
            notices,
            ping_interval,
            inbox: Inbox::new(changes),
            backlog,
            retained: 0,
            unanswered,
            outdated,
            removals,
            stops_at_loss,
        };
        source.subscribe_if_due();
        source.connection.flush().await?;
        Ok(source)
    }

    fn subscribe_if_due(&mut self) {
        if self.backlog.take_if(|backlog| backlog.is_over()).is_some() {
            for (pkid, filter) in (1..).zip(&self.options.filters) {
                self.connection
                    .queue(|out| Subscribe { pkid, ..Subscribe::new(filter, self.options.qos) }.write(out));
            }
        }
    }

    /// Returns only with a fault.
    async fn copy(&mut self, outlet: &mut Outlet) -> Result<(), Fault> {
        let (mut durable, mut next_ping) = (outlet.durable(), Instant::now());
        loop {
            tokio::select! {
                biased;
                () = sleep_until(next_ping) => {
                    self.connection.queue(|out| PingReq.write(out));
                    if let Some(backlog) = &mut self.backlog {
                        backlog.handle_ping(self.inbox.unacknowledged());
                    }
                    next_ping = Instant::now() + self.ping_interval;
                }
                Ok(()) = durable.changed() => self.acknowledge(durable.borrow_and_update().batch),
                () = outlet.ready(), if self.inbox.has_batch() => {
                    outlet.send(self.inbox.batch(self.options.batch_max)).await;
                }
                received = self.connection.receive(), if self.inbox.has_room(self.options.waiting_max) => {
                    self.handle(received?)?;
                    while self.inbox.has_room(self.options.waiting_max) && let Some(next) = self.connection.buffered()? {
                        self.handle(next)?;
                    }
                }
            }
            self.subscribe_if_due();
            if self.backlog.as_ref().is_some_and(|backlog| backlog.wants_ping(self.inbox.unacknowledged())) {
                next_ping = next_ping.min(Instant::now());
            }
            self.connection.flush().await?;
            if self.stops_at_loss && self.unanswered == 0 {
                return Err(self.connection.named(Fault::lasting(
                    "it has lost the session, so messages can be missing; a new session collects the further ones",
                    "stop the connector, reset its offsets, and resume it; with milena.check.continuity=false it only warns",
                )));
            }
        }
    }

    /// Follows the server's queue, which drops messages without a sign when it is full.
    fn watch_queue(&mut self, received: &Received) -> Result<(), Fault> {
        match (received, &mut self.backlog) {
            (Received::Packet(Packet::Publish(message)) | Received::Oversized(message, _), backlog)
                if message.qos != QoS::AtMostOnce =>
            {
                match backlog {
                    Some(backlog) => backlog.handle_message(),
                    None if message.retain => self.count_retained()?,
                    None => {}
                }
            }
            (Received::Packet(Packet::PubRel(_)), Some(backlog)) => backlog.handle_release(),
            (Received::Packet(Packet::PingResp), Some(backlog)) => backlog.handle_answer(),
            _ => {}
        }
        Ok(())
    }

    /// Below the size of the queue, the server has had room for all retained messages, and a failed task would only let it fill up.
    fn count_retained(&mut self) -> Result<(), Fault> {
        self.retained += 1;
        if self.retained == self.options.server_queue / 2 + 1 {
            let text =
                "they fill more than half of the MQTT server's queue, so a burst of new ones can be dropped";
            self.notices.warn(RETAINED, format_args!("{text}; {LONGER_QUEUE}"));
        }
        if self.retained >= self.options.server_queue {
            return Err(self.connection.named(Fault::lasting(
                "retained messages fill its queue, so it drops further messages",
                LONGER_QUEUE,
            )));
        }
        Ok(())
    }

    fn handle(&mut self, received: Received) -> Result<(), Fault> {
        self.watch_queue(&received)?;
        let packet = match received {
            Received::Packet(packet) => packet,
            Received::Oversized(message, size_bytes) => return self.pass_over(&message, size_bytes),
        };
        match packet {
            Packet::Publish(message) if self.options.skips(&message) => {
                return self.pass_over(&message, message.payload.len());
            }
            Packet::Publish(message) => self.inbox.add(&message, Some(self.options.record(&message))),
            Packet::PubRel(release) => self.connection.queue(|out| PubComp::new(release.pkid).write(out)),
            Packet::SubAck(answer) => {
                self.check_subscription(&answer)?;
                self.unanswered = self.unanswered.saturating_sub(1);
                if self.unanswered == 0 && !self.outdated.is_empty() {
                    let topics = std::mem::take(&mut self.outdated);
                    self.connection.queue(|out| Unsubscribe { pkid: 1, topics }.write(out));
                }
            }
            Packet::UnsubAck(_) => self.inbox.offsets.update(std::mem::take(&mut self.removals)),
            Packet::PingResp => {}
            _ => return Err(self.connection.unexpected()),
        }
        Ok(())
    }

    fn pass_over(&mut self, message: &Publish, size_bytes: usize) -> Result<(), Fault> {
        let reason = if self.options.skips(message) {
            "retained messages, by mqtt.retained.messages"
        } else if self.options.skips_oversized {
            "messages above mqtt.message.max.bytes"
        } else {
            return Err(self.connection.named(Fault::lasting(
                format!("a message has {size_bytes} bytes, more than mqtt.message.max.bytes"),
                "raise this limit and those of Kafka",
            )));
        };
        self.notices.dropped(reason, 1, format_args!("packet {} with {size_bytes} bytes", message.pkid));
        self.inbox.add(message, None);
        Ok(())
    }

    fn check_subscription(&self, answer: &SubAck) -> Result<(), Fault> {
        let filter = self.options.filters.get(usize::from(answer.pkid).wrapping_sub(1));
        match (filter, &answer.return_codes[..]) {
            (Some(filter), [SubscribeReasonCode::Failure]) => Err(self.connection.named(Fault::lasting(
                format!("it rejects the subscription to {filter:.300}"),
                "allow the user this filter and restart, or remove it from mqtt.topics",
            ))),
            (Some(filter), [SubscribeReasonCode::Success(QoS::AtMostOnce)])
                if self.options.qos != QoS::AtMostOnce =>
            {
                Err(self.connection.named(Fault::lasting(
                    format!("it grants only QoS 0 for {filter:.300}, which can lose messages"),
                    "allow QoS 1 in the server and restart, or accept losses with mqtt.qos=0",
                )))
            }
            (Some(_), [SubscribeReasonCode::Success(_)]) => Ok(()),
            _ => Err(self.connection.unexpected()),
        }
    }

    fn acknowledge(&mut self, durable_batch: u64) {
        while let Some((qos, pkid)) = self.inbox.next_receipt(durable_batch) {
            match qos {
                QoS::AtMostOnce => {}
                QoS::AtLeastOnce => self.connection.queue(|out| PubAck::new(pkid).write(out)),
                QoS::ExactlyOnce => self.connection.queue(|out| PubRec::new(pkid).write(out)),
            }
        }
    }
}
