//! The socket of one client.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use amqp_model::{Condition, ConnectionId, Error, Need};
use client::Secret;
use connection::audited::Audited;
use connection::logins::{Credentials, Login, LoginError};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use crate::hub::Hub;
use crate::topics::{Topics, denied, has_right};

const HANDSHAKE_TIME: Duration = Duration::from_secs(20);
/// Twice what `open` asks of the client.
const SILENCE_MAX: Duration = Duration::from_secs(60);
/// A socket that is closed with unread bytes would lose the last frames.
const LINGER_TIME: Duration = Duration::from_secs(1);
const HEARTBEAT: [u8; 8] = [0, 0, 0, 8, 2, 0, 0, 0];
const READ_BYTES_MIN: usize = 4 << 10;
const READ_BYTES_MAX: usize = 128 << 10;

type Input<'a> = &'a mut (dyn AsyncRead + Send + Unpin);
type Output<'a> = &'a mut (dyn AsyncWrite + Send + Unpin);

struct Client {
    hub: Arc<Hub>,
    topics: Arc<Topics>,
    id: ConnectionId,
    peer: SocketAddr,
    has_output: Arc<Notify>,
    login: watch::Sender<Option<Arc<Login>>>,
}

pub(crate) async fn serve(hub: Arc<Hub>, topics: Arc<Topics>, mut socket: TcpStream, peer: SocketAddr) {
    _ = socket.set_nodelay(true);
    let ((id, has_output), tls) = (hub.connect(peer.to_string()), topics.settings.http.tls.clone());
    let client = Client { hub, topics, id, peer, has_output, login: watch::Sender::new(None) };
    match tls {
        None => {
            let (mut input, mut output) = socket.split();
            client.talk(&mut input, &mut output).await;
        }
        Some(tls) => match timeout(HANDSHAKE_TIME, Box::pin(tls.accept(socket))).await {
            Ok(Ok(stream)) => {
                let (mut input, mut output) = tokio::io::split(stream);
                client.talk(&mut input, &mut output).await;
            }
            // A probe connects and leaves.
            Ok(Err(error)) if error.kind() != std::io::ErrorKind::UnexpectedEof => {
                client.refuse(Condition::NotAllowed.because(format!(
                    "TLS has failed: {error}; a client needs amqps://, and has to trust the certificate"
                )));
            }
            _ => {}
        },
    }
    client.hub.disconnect(id);
}

impl Client {
    async fn talk(&self, input: Input<'_>, output: Output<'_>) {
        let writing = async {
            if self.write(output).await.is_ok() {
                sleep(LINGER_TIME).await;
            }
        };
        tokio::select! {
            biased;
            () = self.read(input) => {}
            () = writing => {}
            () = self.guard() => {}
        }
    }

    fn refuse(&self, error: Error) {
        self.hub.with(|server| server.refuse(self.id, &error));
    }

    async fn read(&self, input: Input<'_>) {
        let (mut bytes, mut room, handshake_end) =
            (Vec::new(), READ_BYTES_MIN, Instant::now() + HANDSHAKE_TIME);
        loop {
            // TCP slows the client down.
            let (is_open, must_wait) = self
                .hub
                .look(|it| (it.idle_ms(self.id).is_some(), it.is_full(self.id) || it.is_flooded(self.id)));
            if must_wait {
                sleep(Duration::from_millis(2)).await;
                continue;
            }
            bytes.reserve(room);
            let deadline = if is_open { Instant::now() + SILENCE_MAX } else { handshake_end };
            match timeout_at(deadline, input.read_buf(&mut bytes)).await {
                Ok(Ok(0) | Err(_)) => return,
                Ok(Ok(count)) => room = (count * 2).clamp(READ_BYTES_MIN, READ_BYTES_MAX),
                Err(_) => {
                    self.refuse(
                        Condition::ResourceLimitExceeded.because("the client has been silent for too long"),
                    );
                    return sleep(LINGER_TIME).await;
                }
            }
            loop {
                let (done, need) = self.hub.with(|server| server.receive(self.id, &bytes));
                bytes.drain(..done);
                let Some(need) = need else { break };
                Box::pin(self.meet(need)).await;
            }
            if bytes.is_empty() && bytes.capacity() > 4 * room {
                bytes = Vec::new();
            }
        }
    }

    async fn meet(&self, need: Need) {
        match need {
            Need::Login { user, password } => {
                let verdict = self.log_in(user.clone(), password).await.map(|()| user);
                self.hub.with(|server| server.logged_in(self.id, verdict));
            }
            Need::Opening(opening) => {
                let login = self.login.borrow().clone();
                let facts = self.topics.open(&opening, login.as_deref().map(Login::admin)).await;
                self.hub.with(|server| server.opened(self.id, &opening.name, facts));
            }
        }
    }

    async fn log_in(&self, user: String, password: String) -> Result<(), Error> {
        let settings = &self.topics.settings;
        let Some(logins) =
            settings.logins.as_ref().filter(|_| settings.http.takes_credentials_from(self.peer.ip()))
        else {
            let text = "authentication from other machines needs amqps://, unless the server has milena.cleartext.logins=true";
            return Err(Condition::UnauthorizedAccess.because(text));
        };
        let mut audited = Audited::new(&settings.trail, "amqp", Some(self.peer.ip()));
        let credentials = Credentials::Password { user: user.clone(), password: Secret::from(password) };
        let login =
            logins.log_in_audited(credentials, self.peer.ip(), &mut audited).await.map_err(|error| {
                let condition = if error == LoginError::Refused {
                    Condition::UnauthorizedAccess
                } else {
                    Condition::InternalError
                };
                condition.because(format!("{user}: {error}"))
            })?;
        self.login.send_replace(Some(login));
        Ok(())
    }

    async fn write(&self, output: Output<'_>) -> std::io::Result<()> {
        let mut written_at = Instant::now();
        loop {
            let ((mut bytes, is_last), idle_ms) =
                self.hub.with(|server| (server.take_output(self.id), server.idle_ms(self.id)));
            if bytes.is_empty() && !is_last {
                let silence = idle_ms
                    .filter(|it| *it > 0)
                    .map_or(SILENCE_MAX * 60, |it| Duration::from_millis((it / 2).max(50).into()));
                if timeout_at(written_at + silence, self.has_output.notified()).await.is_ok() {
                    continue;
                }
                bytes.extend(HEARTBEAT);
            }
            output.write_all(&bytes).await?;
            output.flush().await?;
            written_at = Instant::now();
            if is_last {
                return output.shutdown().await;
            }
        }
    }

    /// Ends what the user may no longer do. It never returns.
    async fn guard(&self) {
        let login = self.login.subscribe().wait_for(Option::is_some).await.ok().and_then(|it| it.clone());
        if let Some(login) = login {
            while timeout(self.topics.settings.rights_interval, login.ended()).await.is_err() {
                let grants = self.hub.look(|server| server.grants(self.id));
                let names = Vec::from_iter(grants.iter().map(|(topic, _)| topic.to_string()));
                if names.is_empty() {
                    continue;
                }
                // Brokers that do not answer take no right away.
                let Ok(allowed) = login.admin().authorized_operations_on_names(&names).await else {
                    continue;
                };
                for (topic, right) in
                    grants.iter().filter(|(topic, right)| !has_right(allowed.get(&**topic), *right))
                {
                    self.hub.with(|server| {
                        server.revoke(self.id, topic, *right, &denied(&format!("{right:?}"), topic))
                    });
                }
            }
            self.refuse(
                Condition::ConnectionForced.because("the cluster no longer confirms the credentials"),
            );
        }
        std::future::pending().await
    }
}
