//! The source of a link: its connections here, and what is read from it in `topics`, `groups` and `coordinators`.

mod coordinators;
mod groups;
mod topics;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use client_security::ClientSecurity;
use futures_util::future::select_ok;
use linking::settings::{LinkSettings, Named, Values};
use metadata::MetadataImage;
use net::client::{ApiConnection, ApiConnectionSettings, ConnectionSettings};
use protocol::link_codes::{LINKING_FEATURE, LinkAction};
use protocol::messages::describe_cluster_request::DescribeClusterRequest;
use protocol::messages::fetch_request::FetchRequest;
use protocol::messages::metadata_request::MetadataRequest;
use protocol::private_messages::link_record::LinkRecord;
use protocol::private_messages::link_request::LinkRequest;
use protocol::private_messages::link_response::DescribedLink;
use types::{ErrorCode, Mutex, NodeId};

use crate::refusal::Refusal;
use crate::{Links, Surroundings};

pub(crate) use coordinators::{Doubt, OFFSETS_TOPIC};
pub(crate) use groups::{Fetched, GroupOffsets, SourceGroup, listed_groups, offsets_at};
pub(crate) use topics::{EARLIEST, LATEST, SourceTopic, SourceTopics, list_offsets};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Kafka 2.1: leader epochs in requests, and batches with zstd.
const FETCH_VERSION_MIN: i16 = 10;

/// Another cluster.
pub(crate) struct Source {
    pub(crate) settings: LinkSettings,
    connection: ApiConnectionSettings,
    /// `None` until the first connection of a link that is being created.
    cluster_id: Mutex<Option<String>>,
    /// host:port, by the last metadata.
    brokers: Mutex<BTreeMap<NodeId, String>>,
    /// For all requests but fetches, by address.
    shared: Mutex<BTreeMap<String, Arc<ApiConnection>>>,
}

impl Source {
    /// Checks the settings, and reads the files that they name. Opens no connection.
    pub(crate) async fn new(
        links: &Links,
        values: Values,
        cluster_id: Option<String>,
    ) -> Result<Self, Refusal> {
        let surroundings = links.surroundings.clone();
        let read = move || {
            let settings = LinkSettings::new(values)?;
            settings.named.iter().try_for_each(|(key, named)| check_allowed(&surroundings, key, named))?;
            let ClientSecurity { connector, login } =
                ClientSecurity::new(surroundings.connector, |key| settings.get(key)).map_err(|error| {
                    Refusal::new(ErrorCode::InvalidConfig, format!("{}: {}", error.key, error.reason))
                })?;
            let connection =
                ConnectionSettings { connect_timeout: CONNECT_TIMEOUT, ..ConnectionSettings::default() };
            let client_id = settings.get("client.id").to_owned();
            let connection = ApiConnectionSettings { client_id, connection, connector, login };
            Ok(Self {
                settings,
                connection,
                cluster_id: Mutex::new(cluster_id),
                brokers: Mutex::default(),
                shared: Mutex::default(),
            })
        };
        links.broker.partitions().blocking().run(read).await
    }

    /// Its id, once a broker has answered.
    pub(crate) fn cluster_id(&self) -> String {
        self.cluster_id.lock().clone().unwrap_or_default()
    }

    /// Whether the link chooses a topic of the source, and has never copied it.
    pub(crate) fn is_uncopied(&self, topic: &str, image: &MetadataImage, record: &LinkRecord) -> bool {
        let mirror = image.topics.id_of(topic).and_then(|id| image.links.mirror(id));
        self.settings.topics.has_topic(topic)
            && mirror.is_none()
            && record.released.iter().all(|it| it != topic)
    }

    /// Its own links, if it is a cluster of Milena with any, and one more for the promoted topics of deleted links.
    #[io::boxed]
    pub(crate) async fn links(&self) -> Result<Vec<DescribedLink>, Refusal> {
        let broker = self.any_broker().await?;
        if broker.feature(LINKING_FEATURE) == 0 {
            return Ok(Vec::new());
        }
        let request =
            LinkRequest { action: LinkAction::List.code(), includes_deleted: true, ..Default::default() };
        let listed = broker.call(&request).await?;
        let denied =
            |refusal| format!("the source answers {refusal}: the link's user needs DESCRIBE on its cluster");
        Refusal::check(listed.error_code)
            .map_err(|it| Refusal::new(ErrorCode::InvalidRequest, denied(it)))?;
        Ok(listed.links)
    }

    /// Its teams, and whether the link's user may see all of them; `None` if it does not support teams.
    #[io::boxed]
    pub(crate) async fn teams(&self) -> Result<Option<(teams::Teams, bool)>, Refusal> {
        let broker = self.any_broker().await?;
        if broker.newest_served(DescribeClusterRequest::API_KEY).is_none() {
            return Ok(None);
        }
        let request =
            DescribeClusterRequest { unknown_tagged_fields: teams::wire::question(), ..Default::default() };
        Ok(teams::wire::teams(&broker.call(&request).await?.unknown_tagged_fields))
    }

    /// The brokers in its last metadata.
    pub(crate) fn brokers(&self) -> Vec<NodeId> {
        self.brokers.lock().keys().copied().collect()
    }

    pub(crate) fn address(&self, node: NodeId) -> Result<String, Refusal> {
        let address = self.brokers.lock().get(&node).cloned();
        address.ok_or_else(|| {
            Refusal::unavailable(format!("the source does not name an address of its broker {node}"))
        })
    }

    /// Opens a connection, and makes sure that it leads to the pinned cluster.
    #[io::boxed]
    pub(crate) async fn connect(&self, address: &str) -> Result<ApiConnection, Refusal> {
        let connection = ApiConnection::open(address, &self.connection).await?;
        if connection.newest_served(FetchRequest::API_KEY) < Some(FETCH_VERSION_MIN) {
            return Err(Refusal::unavailable(format!("{address} is no broker of Kafka 2.1 or later")));
        }
        let request = MetadataRequest {
            topics: Some(Vec::new()),
            allow_auto_topic_creation: false,
            ..Default::default()
        };
        let found = connection.call(&request).await?.cluster_id.filter(|id| !id.is_empty());
        let found = found.ok_or_else(|| Refusal::unavailable(format!("{address} names no cluster id")))?;
        match self.cluster_id.lock().get_or_insert_with(|| found.clone()) {
            pinned if *pinned == found => Ok(connection),
            pinned => Err(Refusal::new(
                ErrorCode::InvalidConfig,
                format!("{address} belongs to the cluster {found}, and the link copies from {pinned}"),
            )),
        }
    }

    #[io::boxed]
    async fn shared(&self, address: &str) -> Result<Arc<ApiConnection>, Refusal> {
        if let Some(open) = self.shared.lock().get(address).filter(|it| !it.is_closed()) {
            return Ok(open.clone());
        }
        let opened = Arc::new(self.connect(address).await?);
        self.shared.lock().insert(address.to_owned(), opened.clone());
        Ok(opened)
    }

    /// A connection to a broker.
    pub(crate) async fn broker(&self, node: NodeId) -> Result<Arc<ApiConnection>, Refusal> {
        self.shared(&self.address(node)?).await
    }

    /// An open connection, or else one to the first broker that answers.
    #[io::boxed]
    pub(crate) async fn any_broker(&self) -> Result<Arc<ApiConnection>, Refusal> {
        self.shared.lock().retain(|_, it| !it.is_closed());
        if let Some(open) = self.shared.lock().values().next() {
            return Ok(open.clone());
        }
        let mut addresses = self.settings.servers.clone();
        addresses.extend(
            self.brokers.lock().values().filter(|it| !self.settings.servers.contains(it)).take(3).cloned(),
        );
        Ok(select_ok(addresses.iter().map(|address| self.shared(address))).await?.0)
    }
}

/// A file that does not exist gets the same answer as one that is not allowed.
fn check_allowed(surroundings: &Surroundings, key: &str, named: &Named) -> Result<(), Refusal> {
    let resolved = |path: &Path| surroundings.disk.resolve(path).ok().filter(|_| path.is_absolute());
    let reason = match named {
        Named::File(path) => {
            let mut allowed = surroundings.allowed_directories.iter().filter_map(|it| resolved(it));
            if resolved(Path::new(path))
                .is_some_and(|file| allowed.any(|directory| file.starts_with(directory)))
            {
                return Ok(());
            }
            format!("{path} is no file in the broker's milena.links.allowed.directories")
        }
        Named::Url(url) if surroundings.allowed_urls.contains(url) => return Ok(()),
        Named::Url(url) => format!("{url} is not in the broker's milena.links.allowed.urls"),
    };
    Err(Refusal::new(ErrorCode::InvalidConfig, format!("{key}: {reason}")))
}
