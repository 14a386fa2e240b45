//! Where the requests to a bucket go. For the source of a restore, this changes if S3 says that the bucket is in another region.

use std::sync::Arc;
use std::time::Duration;

use net::tls::ClientTls;
use object_store::client::HttpRequestBody;
use remote_storage::settings::{BucketSettings, Cloud};
use remote_storage::{READ_BYTES_MAX, SettingError};
use types::Mutex;
use web::client::{Client, HttpAddress, Pool, Reach};

pub(super) const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// The connections to an endpoint, and what a signature for it has.
#[derive(Debug)]
pub(super) struct Route {
    pub(super) pool: Pool<HttpRequestBody>,
    pub(super) host: String,
    /// Empty outside S3.
    pub(super) region: String,
}

/// The current route, and what another one needs.
#[derive(Debug)]
pub(super) struct Routes {
    current: Mutex<Arc<Route>>,
    settings: BucketSettings,
    tls: Option<ClientTls>,
}

impl Route {
    fn new(
        settings: &BucketSettings,
        tls: Option<ClientTls>,
        address: HttpAddress,
        region: &str,
    ) -> Result<Arc<Self>, SettingError> {
        let BucketSettings { cloud, proxy, bucket_proxy, .. } = settings;
        let client = Client {
            tls: tls.filter(|_| address.has_tls),
            proxy: bucket_proxy
                .as_ref()
                .unwrap_or(proxy)
                .on_the_way_to(&address)
                .map_err(|reason| SettingError::new("https_proxy", reason))?,
            reach: Reach::Services,
            connect_timeout: CONNECT_TIMEOUT.min(cloud.timeout()),
            answer_timeout: cloud.timeout(),
        };
        let (host, region) = (address.host_field(), region.to_owned());
        Ok(Arc::new(Self { pool: Pool::new(client, address, READ_BYTES_MAX as usize), host, region }))
    }
}

impl Routes {
    pub(super) fn new(settings: &BucketSettings, tls: Option<ClientTls>) -> Result<Self, SettingError> {
        let region = if let Cloud::S3(s3) = &settings.cloud { s3.region.as_str() } else { "" };
        let route = Route::new(settings, tls.clone(), settings.cloud.address(), region)?;
        Ok(Self { current: Mutex::new(route), settings: settings.clone(), tls })
    }

    pub(super) fn current(&self) -> Arc<Route> {
        self.current.lock().clone()
    }

    /// Sends further requests to `region` if the settings allow it, and returns whether they do.
    pub(super) fn follow(&self, region: &str) -> bool {
        let Cloud::S3(s3) = &self.settings.cloud else { return false };
        let route = s3.address_in(region).map(|it| Route::new(&self.settings, self.tls.clone(), it, region));
        let Some(Ok(route)) = route else { return false };
        *self.current.lock() = route;
        true
    }
}
