//! How services announce themselves to the brokers, and how clients find them (`docs/decisions/0049-the-cluster-knows-its-services.md`).
//!
//! *Invariant:* an address counts as found only if TLS will verify it, or if it has shown the word of its announcement. A loopback address
//! means another program on another machine.

use std::time::Duration;

use client::ClientError;
use client::admin::Admin;
pub use client::admin::services::ListedService;
use client::admin::services::{INTERVAL, ServiceList, is_alive};
use io::{BoxFuture, TaskSet};
use net::tls::ServerTls;
use terminal::failure::Failure;
use tokio::time::{sleep, timeout};
use web::client::{Client, Full, HttpAddress, ProxySettings, Reach, Request};

/// The kind of a schema registry.
pub const REGISTRY: &str = "registry";
/// The usual group of a schema registry.
pub const REGISTRY_GROUP: &str = "schema-registry";
/// The kind of a worker.
pub const CONNECT: &str = "connect";
/// The kind of a server for JMS. Its URL is that of its HTTP API.
pub const AMQP: &str = "amqp";

const PROBE_TIME: Duration = Duration::from_secs(2);
const LEAVE_TIME: Duration = Duration::from_secs(1);

/// What a cluster says about its services.
#[derive(Clone, Debug, Default)]
pub struct Survey {
    /// The id of the cluster.
    pub cluster_id: String,
    /// By kind, group and URL.
    pub services: Vec<Surveyed>,
}

/// A service that has announced itself.
#[derive(Clone, Debug)]
pub struct Surveyed {
    /// Its announcement.
    pub listed: ListedService,
    /// Whether this machine can use it.
    pub presence: Presence,
}

/// Whether a service can be used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Presence {
    /// It can.
    Found,
    /// It announces itself, but its address does not lead there from this machine, for this reason.
    Unreached(String),
    /// It has stopped announcing itself.
    Silent,
}

impl Survey {
    /// Asks the brokers, and then each service without TLS. Apache Kafka's brokers know no services.
    ///
    /// # Errors
    /// If no broker answers.
    #[io::boxed]
    pub async fn take(admin: &Admin) -> Result<Self, ClientError> {
        let (cluster_id, lists) = admin.exchange_services(&ServiceList::default()).await?;
        let mut listed = Vec::from_iter(lists.into_iter().flat_map(|list| list.services));
        // Services on the loopback interfaces of several machines have one URL.
        listed.sort_by_key(|it| (it.instance.clone(), it.silent_ms));
        listed.dedup_by(|later, first| later.instance == first.instance);
        let alive = Vec::from_iter(listed.iter().filter(|it| is_alive(it)).map(|it| it.url.clone()));
        listed.retain(|it| is_alive(it) || !alive.contains(&it.url));
        let mut probes = TaskSet::new();
        for listed in listed {
            probes.spawn(async move { Surveyed { presence: presence(&listed).await, listed } });
        }
        let mut services = Vec::new();
        while let Some(surveyed) = probes.join_next().await {
            services.extend(surveyed.ok());
        }
        services
            .sort_by_key(|Surveyed { listed: it, .. }| (it.kind.clone(), it.group.clone(), it.url.clone()));
        Ok(Self { cluster_id, services })
    }

    /// The services of a kind that were found, with one list for each group.
    pub fn groups(&self, kind: &str) -> Vec<Vec<ListedService>> {
        let found =
            self.services.iter().filter(|it| it.listed.kind == kind && it.presence == Presence::Found);
        let found = Vec::from_iter(found.map(|it| it.listed.clone()));
        found.chunk_by(|first, second| first.group == second.group).map(<[_]>::to_vec).collect()
    }

    /// The nodes of the only registry, or of the one with the usual group; empty if there is none.
    pub fn registry(&self) -> Vec<ListedService> {
        let mut groups = self.groups(REGISTRY);
        if groups.len() > 1 {
            groups.retain(|nodes| nodes[0].group == REGISTRY_GROUP);
        }
        groups.pop().unwrap_or_default()
    }
}

/// Whether the cluster has the topic of a service, which may then run without having announced itself.
#[io::boxed]
pub async fn has_topic(admin: &Admin, name: &str) -> bool {
    admin.describe_topics(&[name.to_owned()]).await.is_ok_and(|topics| topics.values().all(Result::is_ok))
}

async fn presence(service: &ListedService) -> Presence {
    match HttpAddress::parse(&format!("{}{}", service.url, web::INSTANCE_PATH)) {
        _ if !is_alive(service) => Presence::Silent,
        Err(error) => Presence::Unreached(error.to_string()),
        Ok(address) if address.has_tls => Presence::Found,
        Ok(address) => match get(&address).await {
            Ok(Some(word)) if word == service.instance => Presence::Found,
            Ok(_) => Presence::Unreached("another application responds there".to_owned()),
            Err(reason) => Presence::Unreached(reason),
        },
    }
}

/// The text at an address without TLS, which is asked without a login; `None` if the status is no success.
///
/// # Errors
/// The reason why there is no answer within two seconds.
#[io::boxed]
pub async fn get(address: &HttpAddress) -> Result<Option<String>, String> {
    let proxy = ProxySettings::of_process().on_the_way_to(address)?;
    let client = Client {
        tls: None,
        proxy,
        reach: Reach::Services,
        connect_timeout: PROBE_TIME,
        answer_timeout: PROBE_TIME,
    };
    let request = Request::get(&address.path).body(Full::default()).map_err(|error| error.to_string())?;
    let response = client.send(address, request).await.map_err(|error| error.to_string())?;
    Ok(response.status().is_success().then(|| String::from_utf8_lossy(response.body()).into_owned()))
}

/// The announcement of a service in this process, with a new random word.
///
/// # Errors
/// If the system has no random numbers.
pub fn announcement(
    kind: &str,
    group: &str,
    url: &str,
    takes_logins: bool,
) -> Result<ListedService, Failure> {
    let [kind, group, url] = [kind, group, url].map(str::to_owned);
    Ok(ListedService { kind, group, url, takes_logins, instance: crate::secret()?, ..Default::default() })
}

/// Announces a service to the brokers of its cluster.
pub struct Announcer {
    /// With the service's own login.
    pub admin: Admin,
    /// See [`announcement`].
    pub service: ListedService,
    /// The certificate of the service.
    pub tls: Option<ServerTls>,
}

impl Announcer {
    /// Announces the service, and calls `on_told` whenever brokers have answered. After `stop`, it takes at most a second to tell them
    /// that the service ends on purpose.
    #[io::boxed]
    pub async fn run(&self, stop: BoxFuture<'static, ()>, on_told: &(dyn Fn() + Sync)) {
        tokio::select! {
            biased;
            () = stop => drop(timeout(LEAVE_TIME, self.tell(true)).await),
            never = self.repeat(on_told) => match never {},
        }
    }

    async fn repeat(&self, on_told: &(dyn Fn() + Sync)) -> std::convert::Infallible {
        let mut was_refused = false;
        loop {
            let told = timeout(INTERVAL, self.tell(false)).await.ok().and_then(Result::ok);
            if let Some(is_refused) = told {
                if is_refused && !was_refused {
                    let help = "give the service's user this right: milena acl allow USER write --cluster";
                    tracing::warn!(
                        help,
                        "the service may not announce itself, so commands and doctor need its address"
                    );
                }
                was_refused = is_refused;
                on_told();
            }
            sleep(if told.is_some() { INTERVAL } else { INTERVAL / 5 }).await;
        }
    }

    /// Returns whether a broker has refused.
    async fn tell(&self, is_leaving: bool) -> Result<bool, ClientError> {
        let certificate_end_ms =
            self.tls.as_ref().and_then(ServerTls::certificate_expires_at_ms).unwrap_or(-1);
        let services = vec![ListedService { certificate_end_ms, ..self.service.clone() }];
        let (_, lists) =
            self.admin.exchange_services(&ServiceList { services, is_leaving, ..Default::default() }).await?;
        Ok(lists.iter().any(|list| list.is_refused))
    }
}
