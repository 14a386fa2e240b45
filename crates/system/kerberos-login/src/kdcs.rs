//! Requests to the KDCs of a realm, over TCP (RFC 4120, 7.2.2).

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use io::{BoxFuture, Clock};
use kerberos::{Cause, Config, KdcExchange, KdcStep, MESSAGE_BYTES_MAX, Result, Ticket, dns};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

use crate::{fresh, locked};

const KDC_LENGTH_BYTES: usize = 4;
const DNS_LENGTH_BYTES: usize = 2;
const DNS_PORT: u16 = 53;

/// A connection.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// Opens TCP connections.
pub trait Transport: Send + Sync {
    /// `host` is a name, or an address without brackets. The caller limits the time.
    fn connect<'a>(&'a self, host: &'a str, port: u16) -> BoxFuture<'a, std::io::Result<Box<dyn Stream>>>;
}

pub(crate) struct Kdcs {
    transport: Arc<dyn Transport>,
    name_servers: Vec<String>,
    clock: Clock,
    /// For each realm, the KDC that answered last. It is asked first.
    preferred: Mutex<BTreeMap<String, (String, u16)>>,
}

impl Kdcs {
    pub fn new(transport: Arc<dyn Transport>, name_servers: Vec<String>, clock: Clock) -> Self {
        Self { transport, name_servers, clock, preferred: Mutex::default() }
    }

    pub async fn ticket(&self, config: &Config, mut exchange: KdcExchange<'_>) -> Result<Ticket> {
        loop {
            if let KdcStep::Ticket(ticket) = self.step(config, &mut exchange).await? {
                return Ok(ticket);
            }
        }
    }

    async fn step(&self, config: &Config, exchange: &mut KdcExchange<'_>) -> Result<KdcStep> {
        let realm = exchange.realm().to_owned();
        let kdcs = self.find(config, &realm).await?;
        let preferred = locked(&self.preferred).get(&realm).cloned();
        let first = kdcs.iter().position(|kdc| Some(kdc) == preferred.as_ref()).unwrap_or(0);
        let mut told = format!("no KDC of {realm} responds over TCP");
        for at in (first..kdcs.len()).chain(0..first) {
            let ((host, port), request) = (&kdcs[at], exchange.request(&fresh(&self.clock)?)?);
            let reply = self.ask(config, host, *port, KDC_LENGTH_BYTES, &request).await;
            let reason = match reply.map(|reply| exchange.reply(&reply, self.clock.now_ms())) {
                Err(error) => error.to_string(),
                Ok(Err(error)) if matches!(error.cause(), Cause::Unavailable | Cause::Malformed) => {
                    error.to_string()
                }
                Ok(step) => {
                    locked(&self.preferred).insert(realm, kdcs[at].clone());
                    return step;
                }
            };
            told += &format!("; {host}:{port}: {reason}");
        }
        Err(Cause::Unavailable.error(&told))
    }

    /// Those of `krb5.conf`, or else those of DNS.
    async fn find(&self, config: &Config, realm: &str) -> Result<Vec<(String, u16)>> {
        let named = config.kdcs(realm)?;
        if !named.is_empty() {
            return Ok(named.into_iter().map(|(host, port)| (host.to_owned(), port)).collect());
        }
        let question = dns::question(realm).map_err(|error| error.about(realm))?;
        let mut told = format!("neither krb5.conf nor DNS names a KDC of {realm}");
        let mut cause = Cause::Configuration;
        for server in &self.name_servers {
            let answer = self.ask(config, server, DNS_PORT, DNS_LENGTH_BYTES, &question).await;
            match answer.map(|answer| dns::kdcs(&answer)) {
                Ok(Some(kdcs)) if kdcs.is_empty() => break,
                Ok(Some(kdcs)) => return Ok(kdcs),
                Ok(None) => told += &format!("; name server {server}: no usable answer"),
                Err(error) => told += &format!("; name server {server}: {error}"),
            }
            cause = Cause::Unavailable;
        }
        Err(cause.error(&told))
    }

    /// Each message follows its length, which has `width` bytes.
    async fn ask(
        &self,
        config: &Config,
        host: &str,
        port: u16,
        width: usize,
        request: &[u8],
    ) -> std::io::Result<Vec<u8>> {
        let exchange = async {
            let mut stream = self.transport.connect(host, port).await?;
            stream.write_all(&[&(request.len() as u32).to_be_bytes()[4 - width..], request].concat()).await?;
            let mut length = [0; 4];
            stream.read_exact(&mut length[4 - width..]).await?;
            let length = u32::from_be_bytes(length) as usize;
            if length > MESSAGE_BYTES_MAX {
                return Err(std::io::Error::other("the reply is too large for a KDC"));
            }
            let mut reply = vec![0; length];
            stream.read_exact(&mut reply).await?;
            Ok(reply)
        };
        tokio::time::timeout(Duration::from_millis(config.kdc_timeout_ms), exchange).await?
    }
}
