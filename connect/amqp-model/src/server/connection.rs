//! The bytes of one client. Its frames take effect in their order: one that needs the brokers waits, and all others behind it.

use super::Server;
use super::parts::{Channel, Connection, ConnectionId, Ending, Need, OUTPUT_BYTES_MAX, Phase, Session, Stop};
use crate::codec::{Fields, Writer, codes};
use crate::error::{Condition, Error};
use crate::frames::{FRAME_BYTES_MAX, Frame};

/// Before `open`, a stranger can make the server hold no more than this.
const EARLY_FRAME_BYTES_MAX: usize = 16 << 10;

impl Server {
    /// A client has connected from this address.
    pub fn connect(&mut self, peer: String) -> ConnectionId {
        let id = ConnectionId(self.new_id());
        self.connections.insert(id, Box::new(Connection { peer, ..Connection::default() }));
        id
    }

    /// Handles the complete frames in `bytes`, up to one that has to wait. Returns the number of bytes that are finished.
    pub fn receive(&mut self, id: ConnectionId, bytes: &[u8]) -> (usize, Option<Need>) {
        let mut done = 0;
        loop {
            match self.step(id, &bytes[done..]) {
                Ok(0) => return (done, None),
                Ok(size) => done += size,
                Err(Stop::Need(need)) => return (done, Some(need)),
                Err(Stop::Close(error)) => self.refuse(id, &error),
            }
        }
    }

    fn step(&mut self, id: ConnectionId, bytes: &[u8]) -> Result<usize, Stop> {
        let phase = self.connections.get(&id).map_or(Phase::Closed, |it| it.phase);
        let size_max = match phase {
            Phase::Closed => return Ok(bytes.len()),
            Phase::FirstHeader | Phase::SecondHeader => return Ok(self.header(id, bytes)),
            Phase::Login | Phase::Opening => EARLY_FRAME_BYTES_MAX,
            Phase::Open => FRAME_BYTES_MAX,
        };
        let Some(Frame { size, channel, performative, payload }) = Frame::read(bytes, size_max)? else {
            return Ok(0);
        };
        let (Some(fields), channel) = (performative, Channel { connection: id, number: channel }) else {
            return Ok(size);
        };
        match (phase, fields.descriptor) {
            (Phase::Login, codes::SASL_INIT) => self.log_in(id, &fields)?,
            (Phase::Opening, codes::OPEN) => self.open(id, &fields)?,
            (Phase::Open, codes::CLOSE) => self.close(id, None, Ending::Orderly),
            (Phase::Open, codes::BEGIN) => self.begin(channel, &fields)?,
            (Phase::Open, _) if self.session(channel).is_some() => {
                self.of_session(channel, &fields, payload)?
            }
            (_, code) => return Err(unexpected(code).into()),
        }
        Ok(size)
    }

    fn of_session(&mut self, channel: Channel, fields: &Fields<'_>, payload: &[u8]) -> Result<(), Stop> {
        match fields.descriptor {
            codes::TRANSFER => self.transfer(channel, fields, payload)?,
            codes::DISPOSITION => self.disposition(channel, fields)?,
            codes::FLOW => self.flow(channel, fields)?,
            codes::ATTACH => self.attach(channel, fields)?,
            codes::DETACH => self.detach(channel, fields)?,
            codes::END => {
                self.end_session(channel, Ending::Orderly);
                self.write(channel, codes::END, &|_| {});
            }
            code => return Err(unexpected(code).into()),
        }
        Ok(())
    }

    /// The bytes for a client, and whether the connection ends after them.
    pub fn take_output(&mut self, id: ConnectionId) -> (Vec<u8>, bool) {
        let Some(connection) = self.connections.get_mut(&id) else { return (Vec::new(), true) };
        let bytes = connection.output.take(self.commits.stored);
        let is_last = connection.phase == Phase::Closed && !connection.output.is_held();
        if !bytes.is_empty() && std::mem::take(&mut connection.is_congested) {
            for number in Vec::from_iter(connection.sessions.keys().copied()) {
                self.resume(Channel { connection: id, number });
            }
        }
        (bytes, is_last)
    }

    /// Whether a client does not fetch its answers, so that no more of its frames should be read.
    pub fn is_flooded(&self, id: ConnectionId) -> bool {
        self.connections.get(&id).is_some_and(|it| it.output.len() > 4 * OUTPUT_BYTES_MAX)
    }

    /// `None` before `open`; then the milliseconds of silence after which the client gives up, or 0.
    pub fn idle_ms(&self, id: ConnectionId) -> Option<u32> {
        self.connections.get(&id)?.idle_ms
    }

    /// Closes a connection with an error, which the log gets, too.
    pub fn refuse(&mut self, id: ConnectionId, error: &Error) {
        self.note(id, "connection is closed", error);
        self.close(id, Some(error), Ending::Lost);
    }

    /// The socket is gone.
    pub fn disconnect(&mut self, id: ConnectionId) {
        self.close(id, None, Ending::Lost);
        self.connections.remove(&id);
    }

    pub(super) fn close(&mut self, id: ConnectionId, error: Option<&Error>, ending: Ending) {
        self.write_close(id, error, ending);
        let sessions = self.connections.get(&id).into_iter().flat_map(|it| it.sessions.keys().copied());
        Vec::from_iter(sessions)
            .into_iter()
            .for_each(|number| self.end_session(Channel { connection: id, number }, ending));
    }

    /// The last frame. The client is not told of the links that end afterwards: with `failover:`, it would not attach them again.
    pub(super) fn write_close(&mut self, id: ConnectionId, error: Option<&Error>, ending: Ending) {
        let Some((phase, has_settled)) = self.connections.get(&id).map(|it| (it.phase, it.has_settled))
        else {
            return;
        };
        // What a client has acknowledged does not return once its `close` has returned.
        if has_settled && phase == Phase::Open && ending == Ending::Orderly {
            self.hold(id);
        }
        if phase == Phase::Opening {
            self.write_open(id, true);
        }
        if let Phase::Opening | Phase::Open = phase {
            self.write(Channel { connection: id, number: 0 }, codes::CLOSE, &|close| _ = close.error(error));
        }
        self.connection(id).phase = Phase::Closed;
    }

    pub(super) fn note(&mut self, id: ConnectionId, what: &str, error: &Error) {
        if let Some(connection) = self.connections.get(&id).filter(|it| it.phase != Phase::Closed) {
            self.notices.push(format!("{}: {what}: {error}", connection.peer));
        }
    }

    /// A connection that a frame or a link names. Its output will be fetched.
    pub(super) fn connection(&mut self, id: ConnectionId) -> &mut Connection {
        self.woken.insert(id);
        self.connections.get_mut(&id).expect("links end before their connection")
    }

    pub(super) fn session(&mut self, channel: Channel) -> Option<&mut Session> {
        self.connections.get_mut(&channel.connection)?.sessions.get_mut(&channel.number)
    }

    pub(super) fn write(&mut self, channel: Channel, performative: u64, fields: &dyn Fn(&mut Writer<'_>)) {
        let connection = self.connection(channel.connection);
        if connection.phase != Phase::Closed {
            connection.output.frame(channel.number, performative, fields);
        }
    }
}

fn unexpected(code: u64) -> Error {
    Condition::IllegalState.because(format!("a frame of the type {code:#x} is not expected here"))
}
