//! Milena's own APIs for diskless topics, backups and restores. The node has no remote storage, which only an allowed client is told.

use protocol::api::private;
use protocol::private_messages::alter_teams_request::AlterTeamsRequest;
use protocol::private_messages::backup_request::{BackupRequest, WantedCopy};
use protocol::private_messages::describe_replicas_request::DescribeReplicasRequest;
use protocol::private_messages::describe_usage_request::DescribeUsageRequest;
use protocol::private_messages::end_connections_request::EndConnectionsRequest;
use protocol::private_messages::finish_switch_request::FinishSwitchRequest;
use protocol::private_messages::lease_limits_request::LeaseLimitsRequest;
use protocol::private_messages::link_metadata_request::LinkMetadataRequest;
use protocol::private_messages::link_replicas_request::LinkReplicasRequest;
use protocol::private_messages::link_request::LinkRequest;
use protocol::private_messages::read_object_request::ReadObjectRequest;
use protocol::private_messages::relay_request::RelayRequest;
use protocol::private_messages::restore_metadata_request::RestoreMetadataRequest;
use protocol::private_messages::restore_replicas_request::RestoreReplicasRequest;
use protocol::private_messages::restore_request::RestoreRequest;
use protocol::private_messages::sequence_request::SequenceRequest;
use protocol::private_messages::share_locks_request::ShareLocksRequest;
use protocol::{Message, Request};

use crate::authorization::row::{Row, name};

const OF_BROKERS: &[&str] = &["ClusterAction cluster"];
const ALTER: &[&str] = &["Alter cluster"];
const NOT_DISKLESS: &str = "UNSUPPORTED_VERSION";
const NO_STORE: &str = "INVALID_CONFIG";

pub fn rows() -> Vec<Row> {
    let copy = BackupRequest { wanted: vec![WantedCopy::default()], ..Default::default() };
    let catalog = BackupRequest { writes_catalog: true, ..Default::default() };
    let dry_run = RestoreRequest { is_dry_run: true, ..Default::default() };
    let of_one_broker = DescribeUsageRequest { is_of_one_broker: true, ..Default::default() };
    let no_records = RestoreMetadataRequest { step: 1, ..Default::default() };
    vec![
        row(private::SEQUENCE, SequenceRequest::default(), |it| it.error_code, OF_BROKERS, NOT_DISKLESS),
        row(private::READ_OBJECT, ReadObjectRequest::default(), |it| it.error_code, OF_BROKERS, NOT_DISKLESS),
        row(
            private::DESCRIBE_REPLICAS,
            DescribeReplicasRequest::default(),
            |it| it.error_code,
            OF_BROKERS,
            NOT_DISKLESS,
        ),
        row(
            private::FINISH_SWITCH,
            FinishSwitchRequest::default(),
            |it| it.error_code,
            OF_BROKERS,
            "UNKNOWN_TOPIC_OR_PARTITION",
        ),
        row(private::RELAY, RelayRequest::default(), |it| it.error_code, OF_BROKERS, NOT_DISKLESS),
        row(private::SHARE_LOCKS, ShareLocksRequest::default(), |it| it.error_code, OF_BROKERS, NOT_DISKLESS),
        row(private::BACKUP, BackupRequest::default(), |it| it.error_code, &["Describe cluster"], NO_STORE),
        row(private::BACKUP, copy, |it| it.error_code, ALTER, NO_STORE),
        row(private::BACKUP, catalog, |it| it.error_code, ALTER, NO_STORE),
        row(
            private::END_CONNECTIONS,
            EndConnectionsRequest::default(),
            |it| it.error_code,
            ALTER,
            "INVALID_REQUEST",
        ),
        row(private::LINK, LinkRequest::default(), |it| it.error_code, &["Describe cluster"], "NONE"),
        row(
            private::LINK,
            LinkRequest { action: 1, is_dry_run: true, ..Default::default() },
            |it| it.error_code,
            ALTER,
            "INVALID_CONFIG",
        ),
        row(
            private::LINK,
            LinkRequest { action: 10, ..Default::default() },
            |it| it.error_code,
            &["Write cluster"],
            "NONE",
        ),
        row(private::LINK_REPLICAS, LinkReplicasRequest::default(), |it| it.error_code, OF_BROKERS, "NONE"),
        row(
            private::LINK_METADATA,
            LinkMetadataRequest::default(),
            |it| it.error_code,
            OF_BROKERS,
            "INVALID_REQUEST",
        ),
        row(private::ALTER_TEAMS, AlterTeamsRequest::default(), |it| it.error_code, ALTER, "INVALID_REQUEST"),
        row(private::LEASE_LIMITS, LeaseLimitsRequest::default(), |it| it.error_code, OF_BROKERS, "NONE"),
        row(private::DESCRIBE_USAGE, of_one_broker, |it| it.error_code, OF_BROKERS, "NONE"),
        row(private::RESTORE, dry_run, |it| it.error_code, ALTER, NO_STORE),
        row(
            private::RESTORE_REPLICAS,
            RestoreReplicasRequest::default(),
            |it| it.error_code,
            OF_BROKERS,
            "NONE",
        ),
        row(private::RESTORE_METADATA, no_records, |it| it.error_code, OF_BROKERS, "NONE"),
    ]
}

fn row<Q: Request + 'static>(
    api: i16,
    request: Q,
    error: fn(Q::Response) -> i16,
    asks: &'static [&'static str],
    told: &'static str,
) -> Row {
    Row::new(
        api,
        0,
        <Q as Message>::NAME,
        move |_| request.clone(),
        move |_, answer| vec![name(error(answer)).to_owned()],
    )
    .allowed(asks, told)
    .denied(asks, "CLUSTER_AUTHORIZATION_FAILED")
}
