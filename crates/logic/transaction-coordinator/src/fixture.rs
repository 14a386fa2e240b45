//! A shard and its log, for tests. After every request, replaying the log gives the same shard.

use coordinator::{CoordinatorRecord, Now, Shard, Token};
use std::collections::{BTreeMap, BTreeSet};
pub(crate) use testkit::coordinator::at;

use testkit::coordinator::replayed;
use types::{LeaderEpoch, ProducerEpoch, ProducerId, TopicPartition, TransactionVersion};

use crate::{
    AddPartitions, Decision, Due, DueMarkers, EndTransaction, InitProducerId, MarkersWritten, Producer,
    Transaction, TransactionError, TransactionReply, TransactionRequest, TransactionSettings,
    TransactionShard, TransactionState,
};

pub(crate) const SETTINGS: TransactionSettings = TransactionSettings {
    timeout_ms_max: 900_000,
    expiration_ms: 604_800_000,
    abort_timed_out_interval_ms: 10_000,
    remove_expired_interval_ms: 3_600_000,
    has_two_phase_commit: false,
};

pub(crate) fn producer(id: i64, epoch: i16) -> Producer {
    Producer { id: ProducerId(id), epoch: ProducerEpoch(epoch) }
}

pub(crate) fn partitions(indexes: impl IntoIterator<Item = i32>) -> BTreeSet<TopicPartition> {
    indexes.into_iter().map(|index| TopicPartition::new("topic", index)).collect()
}

/// A shard, its records, and one client's view of it.
pub(crate) struct Fixture {
    pub(crate) shard: TransactionShard,
    pub(crate) log: Vec<CoordinatorRecord>,
    pub(crate) settings: TransactionSettings,
    pub(crate) server_version: TransactionVersion,
    /// The version that its client supports; V2 or V0.
    pub(crate) client_version: TransactionVersion,
    pub(crate) now: Now,
    next_token: u64,
    next_producer_id: i64,
    /// The replies so far.
    pub(crate) replies: BTreeMap<Token, TransactionReply>,
}

impl Fixture {
    /// Server and clients at V2.
    pub(crate) fn new() -> Self {
        Self::at_version(TransactionVersion::V2)
    }

    /// A server at `version`, with the matching clients.
    pub(crate) fn at_version(version: TransactionVersion) -> Self {
        let client_version = if version.bumps_epochs() { version } else { TransactionVersion::V0 };
        let mut fixture = Self {
            shard: TransactionShard::new(SETTINGS),
            log: Vec::new(),
            settings: SETTINGS,
            server_version: version,
            client_version,
            now: at(0),
            next_token: 0,
            next_producer_id: 1_000,
            replies: BTreeMap::new(),
        };
        fixture.reload();
        fixture
    }

    pub(crate) fn with_settings(settings: TransactionSettings) -> Self {
        let mut fixture = Self::new();
        fixture.settings = settings;
        fixture.reload();
        fixture
    }

    /// A shard that replayed the log.
    pub(crate) fn reloaded(&self) -> TransactionShard {
        let mut shard = replayed(TransactionShard::new(self.settings), &self.log);
        let step = shard.loaded(LeaderEpoch(7), self.now);
        assert!(step.records.is_empty() && step.replies.is_empty());
        shard
    }

    /// Loads the shard again, as after a crash or a change of leader.
    pub(crate) fn reload(&mut self) {
        self.shard = self.reloaded();
    }

    /// Sends a request, and returns the token of its reply.
    pub(crate) fn send(&mut self, request: TransactionRequest) -> Token {
        self.next_token += 1;
        let token = Token(self.next_token);
        let step = self.shard.handle(token, request, self.now);
        self.take(step);
        token
    }

    fn take(&mut self, step: crate::shard::TransactionStep) {
        self.log.extend(step.records);
        self.replies.extend(step.replies);
        self.check();
    }

    /// Checks that replaying the log gives the same shard.
    fn check(&self) {
        let fixture = |transaction: &Transaction| {
            let mut fixture = Transaction { last_epoch: ProducerEpoch::NONE, ..transaction.clone() };
            if self.server_version == TransactionVersion::V0 {
                (fixture.previous_producer_id, fixture.next_producer_id) =
                    (ProducerId::NONE, ProducerId::NONE);
                fixture.client_version = TransactionVersion::V0;
            }
            fixture
        };
        let reloaded = self.reloaded();
        let shards = [&self.shard, &reloaded];
        let [here, there] =
            shards.map(|shard| shard.transactions().map(|(id, it)| (id, fixture(it))).collect::<Vec<_>>());
        assert_eq!(here, there);
    }

    /// Sends a request, and returns its immediate reply.
    pub(crate) fn ask(&mut self, request: TransactionRequest) -> TransactionReply {
        let token = self.send(request);
        self.replies.remove(&token).expect("a reply at once")
    }

    pub(crate) fn fresh(&mut self) -> ProducerId {
        self.next_producer_id += 1;
        ProducerId(self.next_producer_id)
    }

    /// Advances the clock, with every timeout in between.
    pub(crate) fn pass(&mut self, ms: i64) {
        let end_ms = self.now.uptime_ms + ms;
        while let Some(due_ms) = self.shard.next_deadline_ms().filter(|due_ms| *due_ms <= end_ms) {
            self.now = at(due_ms.max(self.now.uptime_ms));
            let step = self.shard.handle_timeout(self.now);
            self.take(step);
        }
        self.now = at(end_ms);
    }

    pub(crate) fn init_request(&self, id: &str) -> InitProducerId {
        InitProducerId {
            transactional_id: id.to_owned(),
            timeout_ms: 60_000,
            is_two_phase_commit: false,
            keeps_prepared: false,
            expected: None,
            fresh_producer_id: None,
            server_version: self.server_version,
        }
    }

    /// InitProducerId, with an unused id if one is required.
    pub(crate) fn init_as(&mut self, mut request: InitProducerId) -> Result<Producer, TransactionError> {
        loop {
            match self.ask(TransactionRequest::InitProducerId(request.clone())) {
                TransactionReply::InitProducerId(Err(TransactionError::NeedsProducerId)) => {
                    assert_eq!(request.fresh_producer_id, None, "one id is enough");
                    request.fresh_producer_id = Some(self.fresh());
                }
                TransactionReply::InitProducerId(reply) => return reply,
                other => panic!("{other:?}"),
            }
        }
    }

    pub(crate) fn init(&mut self, id: &str) -> Result<Producer, TransactionError> {
        self.init_as(self.init_request(id))
    }

    /// A client that continues after an error.
    pub(crate) fn resume(&mut self, id: &str, expected: Producer) -> Result<Producer, TransactionError> {
        self.init_as(InitProducerId { expected: Some(expected), ..self.init_request(id) })
    }

    pub(crate) fn add(
        &mut self,
        id: &str,
        producer: Producer,
        indexes: impl IntoIterator<Item = i32>,
    ) -> Result<(), TransactionError> {
        let request = AddPartitions {
            transactional_id: id.to_owned(),
            producer,
            partitions: partitions(indexes),
            client_version: self.client_version,
            server_version: self.server_version,
        };
        match self.ask(TransactionRequest::AddPartitions(request)) {
            TransactionReply::AddPartitions(reply) => reply,
            other => panic!("{other:?}"),
        }
    }

    /// EndTxn, with an unused id if one is required.
    pub(crate) fn end(
        &mut self,
        id: &str,
        producer: Producer,
        decision: Decision,
    ) -> Result<Producer, TransactionError> {
        let mut request = EndTransaction {
            transactional_id: id.to_owned(),
            producer,
            decision,
            client_version: self.client_version,
            fresh_producer_id: None,
            server_version: self.server_version,
        };
        loop {
            match self.ask(TransactionRequest::End(request.clone())) {
                TransactionReply::End(Err(TransactionError::NeedsProducerId)) => {
                    assert_eq!(request.fresh_producer_id, None, "one id is enough");
                    request.fresh_producer_id = Some(self.fresh());
                }
                TransactionReply::End(reply) => return reply,
                other => panic!("{other:?}"),
            }
        }
    }

    /// Parks a request of the driver.
    pub(crate) fn await_due(&mut self, is_anew: bool) -> Token {
        self.send(TransactionRequest::AwaitDue { is_anew })
    }

    /// The reply to the parked request of the driver.
    pub(crate) fn due(&mut self, token: Token) -> Option<Due> {
        match self.replies.remove(&token)? {
            TransactionReply::AwaitDue(due) => Some(due),
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn report(
        &mut self,
        markers: &DueMarkers,
        written: &[TopicPartition],
    ) -> Result<bool, TransactionError> {
        let request = MarkersWritten {
            transactional_id: markers.transactional_id.clone(),
            handed_out: markers.handed_out,
            partitions: written.to_vec(),
            server_version: self.server_version,
        };
        match self.ask(TransactionRequest::MarkersWritten(request)) {
            TransactionReply::MarkersWritten(reply) => reply,
            other => panic!("{other:?}"),
        }
    }

    /// The driver writes all markers that are due.
    pub(crate) fn write_markers(&mut self) {
        let token = self.await_due(false);
        let Some(due) = self.due(token) else { return self.shard_forgets(token) };
        for markers in due.markers {
            assert_eq!(self.report(&markers, &markers.partitions), Ok(true));
        }
    }

    fn shard_forgets(&mut self, token: Token) {
        self.shard.forget(token);
    }

    pub(crate) fn state(&self, id: &str) -> Option<TransactionState> {
        self.get(id).map(|transaction| transaction.state)
    }

    pub(crate) fn get(&self, id: &str) -> Option<&Transaction> {
        self.shard.transactions().find(|(it, _)| *it == id).map(|(_, transaction)| transaction)
    }

    /// Sets the state of a transactional id, as if replayed from the log.
    pub(crate) fn assume(&mut self, id: &str, transaction: Transaction) {
        self.log.push(crate::record::transaction_record(id, &transaction, self.server_version));
        self.reload();
    }
}
