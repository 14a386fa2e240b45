//! The beginning of a connection: the headers, SASL, and `open`.

use super::Server;
use super::parts::{CHANNEL_MAX, Channel, ConnectionId, Need, Phase, Stop, short};
use crate::codec::{Fields, codes};
use crate::error::{Condition, Error};
use crate::frames::{AMQP_HEADER, FRAME_BYTES_MAX, SASL_HEADER};

/// Clients send something at least so often. The driver waits twice as long.
const IDLE_MS: u32 = 30_000;
const SOLE: &str = "sole-connection-for-container";
/// Qpid JMS uses a feature only if its word is here.
const OFFERED: [&str; 4] = [SOLE, "ANONYMOUS-RELAY", "SHARED-SUBS", "DELAYED_DELIVERY"];

impl Server {
    /// Returns the bytes that are finished.
    pub(super) fn header(&mut self, id: ConnectionId, bytes: &[u8]) -> usize {
        let Some(header) = bytes.first_chunk() else { return 0 };
        let has_logins = self.limits.has_logins;
        let connection = self.connection(id);
        let is_first = connection.phase == Phase::FirstHeader;
        let reason = match header {
            SASL_HEADER if is_first => {
                let mechanisms = if has_logins { &["PLAIN"][..] } else { &["PLAIN", "ANONYMOUS"] };
                connection.output.header(SASL_HEADER);
                connection.output.frame(0, codes::SASL_MECHANISMS, &|it| _ = it.symbols(mechanisms));
                connection.phase = Phase::Login;
                return header.len();
            }
            AMQP_HEADER if !(is_first && has_logins) => {
                connection.output.header(AMQP_HEADER);
                connection.phase = Phase::Opening;
                return header.len();
            }
            AMQP_HEADER => "the client has no user and password, and this server needs them",
            [b'A', b'M', b'Q', b'P', ..] => {
                "the client speaks AMQP 0-9-1 or another version before 1.0, as RabbitMQ's libraries do; use one for AMQP 1.0"
            }
            [_, _, _, _, 1, b'A', b'c', b't'] => "the client speaks ActiveMQ's OpenWire; use Qpid JMS",
            [b'A', b'R', b'T', b'E', ..] | [0, 0, 0, _, 0xfe | 30, ..] => {
                "the client speaks the protocol of Artemis; use Qpid JMS"
            }
            [0x16, 3, ..] => "the client speaks TLS, and this listener does not; use amqp://",
            _ => "the client does not speak AMQP 1.0",
        };
        connection.output.header(if is_first && has_logins { SASL_HEADER } else { AMQP_HEADER });
        self.refuse(id, &Condition::NotImplemented.because(reason));
        header.len()
    }

    pub(super) fn log_in(&mut self, id: ConnectionId, init: &Fields<'_>) -> Result<(), Stop> {
        let response = init.binary(1)?.and_then(|it| std::str::from_utf8(it).ok()).unwrap_or_default();
        let is_logged_in = self.connection(id).user.is_some();
        match (init.text(0)?, &Vec::from_iter(response.split('\0'))[..]) {
            _ if is_logged_in || !self.limits.has_logins => self.end_login(id, 0),
            (Some("PLAIN"), &[role, user, password]) if role.is_empty() || role == user => {
                return Err(Stop::Need(Need::Login { user: user.to_owned(), password: password.to_owned() }));
            }
            _ => self.logged_in(
                id,
                Err(Condition::UnauthorizedAccess.because("it needs PLAIN, with a user and a password")),
            ),
        }
        Ok(())
    }

    /// The brokers have checked the password of this user. Other errors than `UnauthorizedAccess` tell the client to try again.
    pub fn logged_in(&mut self, id: ConnectionId, user: Result<String, Error>) {
        match user {
            _ if self.connections.get(&id).is_none_or(|it| it.phase != Phase::Login) => {}
            Ok(user) => self.connection(id).user = Some(user),
            Err(error) => {
                self.note(id, "authentication is rejected", &error);
                self.end_login(id, if error.condition == Condition::UnauthorizedAccess { 1 } else { 4 });
            }
        }
    }

    fn end_login(&mut self, id: ConnectionId, code: u8) {
        let connection = self.connection(id);
        connection.output.frame(0, codes::SASL_OUTCOME, &|it| _ = it.ubyte(code));
        connection.phase = if code == 0 { Phase::SecondHeader } else { Phase::Closed };
    }

    pub(super) fn open(&mut self, id: ConnectionId, open: &Fields<'_>) -> Result<(), Error> {
        let (container, is_sole) = (short(open.text(0)?.unwrap_or_default())?, open.value(8).has(SOLE));
        let (frame_bytes_max, idle_ms) = (open.number(2)?, open.number(4)?);
        let mut others = self.connections.values().filter(|it| it.phase == Phase::Open);
        let is_taken = others.any(|it| it.container == container && (is_sole || it.is_sole));
        self.write_open(id, is_taken);
        let connection = self.connection(id);
        connection.phase = Phase::Open;
        if is_taken {
            let error =
                Condition::InvalidField.because(format!("another connection has the client id {container}"));
            // By these words, Qpid JMS throws InvalidClientIDException.
            connection.output.frame(0, codes::CLOSE, &|close| {
                close.composite(codes::ERROR, &|it| {
                    it.symbol(error.condition.symbol()).text(&error.text);
                    it.map(&|info| _ = info.symbol("invalid-field").symbol("container-id"));
                });
            });
            self.note(id, "connection is closed", &error);
            self.connection(id).phase = Phase::Closed;
            return Ok(());
        }
        (connection.container, connection.is_sole) = (container.to_owned(), is_sole);
        connection.frame_bytes_max =
            frame_bytes_max.map_or(usize::MAX, |it| it as usize).clamp(512, FRAME_BYTES_MAX);
        connection.idle_ms = idle_ms.or(Some(0));
        Ok(())
    }

    /// `has_failed`: a `close` follows, which the client should wait for.
    pub(super) fn write_open(&mut self, id: ConnectionId, has_failed: bool) {
        self.write(Channel { connection: id, number: 0 }, codes::OPEN, &|open| {
            open.text("milena").nulls(1).uint(FRAME_BYTES_MAX as u32).ushort(CHANNEL_MAX).uint(IDLE_MS);
            open.nulls(2).symbols(&OFFERED).nulls(1).map(&|properties| {
                properties.symbol("product").text("Milena").symbol("version").text(env!("CARGO_PKG_VERSION"));
                if has_failed {
                    properties.symbol("amqp:connection-establishment-failed").flag(true);
                }
            });
        });
    }
}
