//! Requests to the KDCs of a realm, over TCP (RFC 4120, 7.2.2).

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use io::{BoxFuture, Clock};
use kerberos::{Cause, Config, KdcExchange, KdcStep, MESSAGE_BYTES_MAX, Result, Ticket};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

use crate::{fresh, locked};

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
    clock: Clock,
    /// For each realm, the KDC that answered last. It is asked first.
    preferred: Mutex<BTreeMap<String, usize>>,
}

impl Kdcs {
    pub fn new(transport: Arc<dyn Transport>, clock: Clock) -> Self {
        Self { transport, clock, preferred: Mutex::default() }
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
        let kdcs = config.kdcs(&realm)?;
        let first = locked(&self.preferred).get(&realm).copied().unwrap_or(0);
        let mut told = format!("no KDC of {realm} answers over TCP");
        for at in (first..kdcs.len()).chain(0..first) {
            let ((host, port), request) = (kdcs[at], exchange.request(&fresh(&self.clock)?)?);
            let reply = tokio::time::timeout(
                Duration::from_millis(config.kdc_timeout_ms),
                self.ask(host, port, &request),
            )
            .await;
            let reason = match reply
                .unwrap_or_else(|late| Err(late.into()))
                .map(|reply| exchange.reply(&reply, self.clock.now_ms()))
            {
                Err(error) => error.to_string(),
                Ok(Err(error)) if matches!(error.cause(), Cause::Unavailable | Cause::Malformed) => {
                    error.to_string()
                }
                Ok(step) => {
                    locked(&self.preferred).insert(realm, at);
                    return step;
                }
            };
            told += &format!("; {host}:{port}: {reason}");
        }
        Err(Cause::Unavailable.error(&told))
    }

    async fn ask(&self, host: &str, port: u16, request: &[u8]) -> std::io::Result<Vec<u8>> {
        let mut stream = self.transport.connect(host, port).await?;
        stream.write_all(&[&(request.len() as u32).to_be_bytes(), request].concat()).await?;
        let length = stream.read_u32().await? as usize;
        if length > MESSAGE_BYTES_MAX {
            return Err(std::io::Error::other("the reply is too large for a KDC"));
        }
        let mut reply = vec![0; length];
        stream.read_exact(&mut reply).await?;
        Ok(reply)
    }
}
