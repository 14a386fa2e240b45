//! One command at a time, on a connection that is opened when it is needed; and the meaning of errors.

use std::fmt::Display;
use std::io;

use connector::Fault;
use net::client::{Stream, connect_tcp};
use net::tls::TlsHandshakeError;
use tokio::io::{AsyncWriteExt, BufReader};
use tokio::time::timeout;

use super::Server;
use super::resp::{self, Words};

/// The errors of a server that starts, is full or busy, or changes its role.
const PASSING: [&str; 9] =
    ["LOADING", "BUSY", "OOM", "MISCONF", "READONLY", "MASTERDOWN", "NOREPLICAS", "UNBLOCKED", "TRYAGAIN"];

type Socket = BufReader<Box<dyn Stream>>;

pub(crate) struct Connection {
    server: Server,
    socket: Option<Socket>,
}

impl Connection {
    pub(crate) fn new(server: Server) -> Self {
        Self { server, socket: None }
    }

    /// The values of the reply. After a fault, the command may have been carried out.
    pub(crate) async fn call<const N: usize>(&mut self, command: &Words) -> Result<[String; N], Fault> {
        Ok(self.call_for(N, command).await?.try_into().expect("the number of values is checked"))
    }

    /// As [`Self::call`], for a reply with `count` values.
    pub(crate) async fn call_for(&mut self, count: usize, command: &Words) -> Result<Vec<String>, Fault> {
        let calling = async {
            // The socket returns only after a success, so that no call gets the reply to an earlier one.
            let mut socket = match self.socket.take() {
                Some(socket) => socket,
                None => open(&self.server).await?,
            };
            let values = exchange(&self.server, &mut socket, command).await?;
            self.socket = Some(socket);
            if values.len() == count { Ok(values) } else { Err(refusal("the reply has an unexpected form")) }
        };
        calling.await.map_err(|fault| self.named(fault))
    }

    /// The fault for an error that a script has caught. The next call connects again, since the name can lead to a new primary.
    pub(crate) fn refused(&mut self, message: &str) -> Fault {
        self.socket = None;
        self.named(refusal(message))
    }

    /// A temporary fault that names the server.
    pub(crate) fn delay(&self, cause: impl Display) -> Fault {
        self.named(Fault::temporary(cause))
    }

    fn named(&self, fault: Fault) -> Fault {
        fault.about(format!("Redis at {}", self.server.address))
    }
}

async fn open(server: &Server) -> Result<Socket, Fault> {
    let connecting = async {
        let plain = connect_tcp(&server.address, server.connect_timeout).await?;
        plain.set_nodelay(true)?;
        io::Result::<Box<dyn Stream>>::Ok(match &server.tls {
            Some(tls) => {
                Box::new(timeout(server.connect_timeout, tls.connect(&server.address, plain)).await??)
            }
            None => Box::new(plain),
        })
    };
    let mut socket = BufReader::new(connecting.await.map_err(broken)?);
    if server.user.is_some() || server.password.is_some() {
        let password = server.password.as_ref().map_or("", |password| password.reveal());
        let login = Words::of(["AUTH"].into_iter().chain(server.user.as_deref()).chain([password]));
        exchange(server, &mut socket, &login).await?;
    }
    // Without a login, Redis ends the connection at a long command. A short one gets the reason.
    let first = if server.database == 0 {
        Words::of(["EVAL", "return 1", "0"])
    } else {
        Words::of(["SELECT", &server.database.to_string()])
    };
    exchange(server, &mut socket, &first).await?;
    Ok(socket)
}

async fn exchange(server: &Server, socket: &mut Socket, command: &Words) -> Result<Vec<String>, Fault> {
    let exchanging = async {
        socket.write_all(&command.encoded()).await?;
        socket.flush().await?;
        resp::read(socket).await
    };
    let late =
        |_| Fault::temporary(format!("there is no reply within {} ms", server.reply_timeout.as_millis()));
    timeout(server.reply_timeout, exchanging)
        .await
        .map_err(late)?
        .map_err(broken)?
        .map_err(|message| refusal(&message))
}

fn broken(error: io::Error) -> Fault {
    match error.get_ref().and_then(|inner| inner.downcast_ref::<TlsHandshakeError>()) {
        Some(reason) if reason.is_lasting() => {
            Fault::lasting(reason, "correct the certificates in the settings")
        }
        _ => Fault::temporary(error),
    }
}

fn refusal(message: &str) -> Fault {
    // Redis quotes arguments and keys, which can be a password or a part of a record.
    let message = message.split(", with args").next().unwrap_or_default();
    let message =
        if message.ends_with("' key") { "NOPERM the user may not access one of the keys" } else { message };
    let has = |codes: &[&str]| message.split([' ', '-']).any(|word| codes.contains(&word));
    let cause = format!("{message:.300}");
    let remedy = if has(&PASSING) || message.contains("max number of clients") {
        return Fault::temporary(cause);
    } else if has(&["NOAUTH", "WRONGPASS", "AUTH"]) {
        "correct the user and the password in the settings"
    } else if has(&["NOPERM", "ACL", "user"]) {
        "allow the user its commands and keys, then restart"
    } else if has(&["MOVED", "CROSSSLOT", "CLUSTERDOWN", "cluster"]) {
        "name a single server: Redis Cluster is not supported"
    } else if has(&["Unknown", "unknown"]) {
        "use a server that has scripts, and the module for JSON or time series if the sink writes those"
    } else {
        "correct the settings of the connector or the keys in Redis, then restart"
    };
    Fault::lasting(cause, remedy)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_error_repeats_an_argument() {
        for message in [
            "ERR unknown command 'AUTH', with args beginning with: 'private' ",
            "NOPERM User app has no permissions to access the 'private OOM x' key",
        ] {
            let fault = refusal(message);
            assert!(!fault.is_temporary() && !fault.cause.contains("private"), "{fault}");
        }
    }
}
