//! The quota `connection_creation_rate` of addresses: its changes in the metadata apply to new connections (KIP-612).

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::net::{IpAddr, ToSocketAddrs};
use std::sync::Arc;

use io::Blocking;
use metadata::{ClientQuotasImage, MetadataImage};
use net::server::{AddressRates, Server};
use tokio::sync::watch;

const IP: &str = "ip";
const KEY: &str = "connection_creation_rate";

/// Updates the server's rates each time the quotas of addresses change. Never returns.
pub(super) async fn follow(server: &Server, mut images: watch::Receiver<Arc<MetadataImage>>) -> Infallible {
    let mut applied = ClientQuotasImage::default();
    loop {
        let quotas = images.borrow_and_update().client_quotas.clone();
        let before = std::mem::replace(&mut applied, quotas.clone());
        if quotas.changes_since(&before).any(|(entity, _)| entity.contains_key(IP)) {
            let names_hosts = quotas.iter().any(|(entity, _)| {
                entity.get(IP).and_then(Option::as_deref).is_some_and(|name| name.parse::<IpAddr>().is_err())
            });
            let rates = match names_hosts {
                // Names of hosts are looked up.
                true => Blocking::Threads.run(move || rates(&quotas)).await,
                false => rates(&quotas),
            };
            server.set_address_rates(rates);
        }
        if images.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

fn rates(quotas: &ClientQuotasImage) -> AddressRates {
    let mut rates = AddressRates { default: None, by_address: BTreeMap::new() };
    for (entity, values) in quotas.iter() {
        let (Some(address), Some(rate)) = (entity.get(IP), values.get(KEY)) else { continue };
        let Some(host) = address else {
            rates.default = Some(*rate);
            continue;
        };
        match (host.as_str(), 0).to_socket_addrs() {
            Ok(found) => {
                let addresses = found.map(|address| (address.ip().to_canonical(), *rate));
                rates.by_address.extend(addresses);
            }
            Err(error) => {
                tracing::warn!(host, %error, "the quota connection_creation_rate names a host without address");
            }
        }
    }
    rates
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use metadata::{ImageLoader, MetadataRecord};
    use protocol::records::client_quota_record::{ClientQuotaRecord, EntityData};
    use types::Offset;

    use super::*;

    #[test]
    fn quotas_of_addresses_and_their_default_are_taken_and_others_are_not() {
        let mut loader = ImageLoader::default();
        let entities =
            [(IP, Some("10.0.0.1"), 1.0), (IP, None, 2.0), ("user", None, 3.0), (IP, Some("::1"), 4.0)];
        for (kind, name, value) in entities {
            let (entity_type, entity_name) = (kind.to_owned(), name.map(str::to_owned));
            let entity = vec![EntityData { entity_type, entity_name, ..Default::default() }];
            let record = ClientQuotaRecord { entity, key: KEY.to_owned(), value, ..Default::default() };
            loader.replay(&MetadataRecord::from(record), Offset(0)).expect("it contradicts nothing");
        }
        let found = rates(&loader.latest().client_quotas);
        let by_address =
            [(Ipv4Addr::new(10, 0, 0, 1).into(), 1.0), (std::net::Ipv6Addr::LOCALHOST.into(), 4.0)];
        assert_eq!(found, AddressRates { default: Some(2.0), by_address: by_address.into() });
    }
}
