//! The address and the headers of the catalog's requests. The catalog can change them in its response to the first one.

use connect_model::settings::{Config, Problems, Settings, below};
use http_service::Service;
use web::client::HttpAddress;
use web::client::header::{HeaderMap, HeaderName};

use super::KEY_NAMES;

const HEADERS: &str = "header.";
/// About 150,000 snapshots: Iceberg's default retention of five days, with a commit every three seconds.
const RESPONSE_BYTES_MAX: usize = 128 << 20;

pub(super) struct Route {
    pub(super) service: Service,
    /// Its path ends with `/v1`.
    pub(super) root: HttpAddress,
    pub(super) headers: HeaderMap,
}

impl Route {
    /// `config` has the keys below `iceberg.catalog.`. The call blocks.
    pub(super) fn new(config: &Config, settings: &Settings) -> Result<Self, Problems> {
        let url = config.get("uri").map_or("", |url| url.trim());
        let mut root = HttpAddress::parse(url).map_err(|error| Problems::of(KEY_NAMES.url, error))?;
        root.path = format!("{}/v1", root.path.trim_end_matches('/'));
        let mut headers = HeaderMap::new();
        for (name, value) in below(config, HEADERS) {
            let header = name.parse::<HeaderName>().ok().zip(value.parse().ok());
            let wrong = || Problems::of(&format!("iceberg.catalog.{HEADERS}{name}"), "cannot be a header");
            let (name, value) = header.ok_or_else(wrong)?;
            headers.insert(name, value);
        }
        let service =
            Service::with_limit(root.clone(), headers.clone(), settings, KEY_NAMES, RESPONSE_BYTES_MAX)?;
        Ok(Self { service, root, headers })
    }

    /// As [`Self::new`], for the settings that the catalog has completed. Credentials that TLS has protected stay protected.
    pub(super) fn after(first: &HttpAddress, config: &Config, settings: &Settings) -> Result<Self, Problems> {
        let route = Self::new(config, settings)?;
        if first.has_tls && !route.root.has_tls {
            return Err(Problems::of(KEY_NAMES.url, "has https, and cannot be replaced by a URL with http"));
        }
        Ok(route)
    }
}
