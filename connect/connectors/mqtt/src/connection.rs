//! A connection that has logged in, and the meaning of its errors.

use std::fmt::Display;
use std::io::ErrorKind;
use std::time::Duration;

use bytes::BytesMut;
use connector::Fault;
use mqttbytes::v4::{ConnectReturnCode, Packet};
use net::client::{Stream, connect_tcp};
use net::tls::TlsHandshakeError;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, timeout, timeout_at};

use crate::decoder::{Decoder, Received};
use crate::server::Server;

const READ_BYTES: usize = 32 << 10;
/// The code of the fault for a connection that the server has ended.
pub(crate) const CLOSED: &str = "closed";

/// After a fault, it has to be dropped.
pub(crate) struct Connection {
    /// Whether the server had kept a session for the client id.
    pub(crate) has_session: bool,
    has_logged_in: bool,
    name: String,
    socket: Box<dyn Stream>,
    decoder: Decoder,
    output: BytesMut,
    /// The longest silence. The owner sends pings, to which the server has to answer.
    patience: Duration,
    last_heard: Instant,
}

impl Connection {
    /// Connects to the first address that accepts. The fault is lasting if that of every address is.
    pub(crate) async fn open(server: &Server) -> Result<Self, Fault> {
        let mut faults = Vec::new();
        for address in &server.addresses {
            let name = format!("the MQTT server {address}");
            let late =
                Fault::temporary("there is no response within mqtt.connect.timeout.seconds").about(&name);
            match timeout(server.timeout, Self::log_in(server, address, name)).await.unwrap_or(Err(late)) {
                Ok(connection) => return Ok(connection),
                Err(fault) => faults.push(fault),
            }
        }
        let both = |first: Fault, next: Fault| {
            Fault::new(format!("{}; {}", first.cause, next.cause), next.remedy.and(first.remedy))
        };
        Err(faults.into_iter().reduce(both).expect("a server has an address"))
    }

    async fn log_in(server: &Server, address: &str, name: String) -> Result<Self, Fault> {
        let mut connection = Self {
            socket: socket(server, address).await.map_err(|error| unreachable(error).about(&name))?,
            has_session: false,
            has_logged_in: false,
            name,
            decoder: Decoder::new(server.payload_bytes_max),
            output: BytesMut::new(),
            patience: server.ping_interval() * 2 + server.timeout,
            last_heard: Instant::now(),
        };
        connection.queue(|out| server.greeting.write(out));
        connection.flush().await?;
        let Received::Packet(Packet::ConnAck(answer)) = connection.receive().await? else {
            return Err(connection.unexpected());
        };
        let (cause, remedy) = match answer.code {
            ConnectReturnCode::Success => {
                return Ok(Self { has_session: answer.session_present, has_logged_in: true, ..connection });
            }
            ConnectReturnCode::ServiceUnavailable => return Err(connection.broken("it is not available")),
            ConnectReturnCode::RefusedProtocolVersion => {
                ("it rejects MQTT 3.1.1", "allow this version, then restart")
            }
            ConnectReturnCode::BadClientId => ("it rejects the client id", "set an allowed mqtt.client.id"),
            ConnectReturnCode::BadUserNamePassword | ConnectReturnCode::NotAuthorized => {
                ("it refuses the login", "correct mqtt.username and mqtt.password, or the key store")
            }
        };
        Err(connection.named(Fault::lasting(cause, remedy)))
    }

    /// Adds a packet to those that [`Self::flush`] sends.
    pub(crate) fn queue(&mut self, write: impl FnOnce(&mut BytesMut) -> Result<usize, mqttbytes::Error>) {
        write(&mut self.output).expect("sizes are limited, and no packet id is 0");
    }

    pub(crate) async fn flush(&mut self) -> Result<(), Fault> {
        let writing = async {
            self.socket.write_all_buf(&mut self.output).await?;
            self.socket.flush().await
        };
        let written = timeout(self.patience, writing).await;
        written
            .map_err(|_| self.broken("it takes no data"))?
            .map_err(|error| self.broken(error).with_code(CLOSED))
    }

    /// The next packet. The future can be dropped at any time.
    pub(crate) async fn receive(&mut self) -> Result<Received, Fault> {
        loop {
            if let Some(received) = self.buffered()? {
                return Ok(received);
            }
            self.decoder.input.reserve(READ_BYTES);
            let reading = self.socket.read_buf(&mut self.decoder.input);
            match timeout_at(self.last_heard + self.patience, reading).await {
                Ok(Ok(0)) => {
                    return Err(self
                        .broken("it has closed the connection; its log may have the reason")
                        .with_code(CLOSED));
                }
                Ok(Ok(_)) => self.last_heard = Instant::now(),
                // With TLS 1.3, the refusal of a client's certificate comes after the handshake.
                Ok(Err(error)) if error.kind() == ErrorKind::InvalidData && !self.has_logged_in => {
                    return Err(self.named(Fault::lasting(
                        error,
                        "set mqtt.ssl.key.store.* to a key that the server trusts",
                    )));
                }
                Ok(Err(error)) => return Err(self.broken(error).with_code(CLOSED)),
                Err(_) => {
                    return Err(self.broken(format!("it has been silent for {} s", self.patience.as_secs())));
                }
            }
        }
    }

    /// The next packet, if it has been read already.
    pub(crate) fn buffered(&mut self) -> Result<Option<Received>, Fault> {
        self.decoder.packet().map_err(|error| self.broken(format!("it does not send MQTT ({error:?})")))
    }

    pub(crate) fn unexpected(&self) -> Fault {
        self.broken("it has sent an unexpected packet")
    }

    pub(crate) fn named(&self, fault: Fault) -> Fault {
        fault.about(&self.name)
    }

    fn broken(&self, cause: impl Display) -> Fault {
        self.named(Fault::temporary(cause))
    }
}

async fn socket(server: &Server, address: &str) -> std::io::Result<Box<dyn Stream>> {
    let plain = connect_tcp(address, server.timeout).await?;
    plain.set_nodelay(true)?;
    Ok(match &server.tls {
        Some(tls) => Box::new(tls.connect(address, plain).await?),
        None => Box::new(plain),
    })
}

fn unreachable(error: std::io::Error) -> Fault {
    match error.get_ref().and_then(|inner| inner.downcast_ref::<TlsHandshakeError>()) {
        Some(reason) if reason.is_lasting() => Fault::lasting(reason, "correct the settings mqtt.ssl.*"),
        _ => Fault::temporary(error),
    }
}
