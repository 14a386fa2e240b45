//! One connection: the handshake of TLS, the requests, and an end that loses no response.

use std::convert::Infallible;
use std::io;
use std::pin::pin;
use std::time::Duration;

use ::io::BoxFuture;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use net::client::Stream;
use net::tls::ServerTls;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::exchange::Peer;
use crate::half_close::HalfClose;
use crate::socket::Socket;

/// How long the rest of a refused request is read and discarded.
const DRAIN_TIME: Duration = Duration::from_secs(5);

pub(crate) async fn serve(peer: Peer, stream: TcpStream) {
    let mut socket = Socket::new(stream, peer.activity.clone(), &peer.shared.settings.limits);
    let served = serve_requests(&peer, &mut socket).await;
    if let Err(error) = &served {
        tracing::debug!(peer = %peer.address, %error, "an HTTP connection ended early");
    }
    // Closing a socket with unread bytes resets it, and a client that is still sending would lose the response.
    let may_be_sending =
        peer.activity.lock().has_unread_body || served.is_err() && !*peer.shared.is_stopping.borrow();
    if let Some(mut stream) = socket.unless_reset().filter(|_| may_be_sending) {
        let _ = stream.shutdown().await;
        let _ = timeout(DRAIN_TIME, tokio::io::copy(&mut stream, &mut tokio::io::sink())).await;
    }
}

async fn serve_requests(peer: &Peer, socket: &mut Socket) -> io::Result<()> {
    let settings = &peer.shared.settings;
    let mut is_stopping = peer.shared.is_stopping.clone();
    let mut stopping = pin!(async { drop(is_stopping.wait_for(|is_stopping| *is_stopping).await) });
    let stream: Box<dyn Stream + '_> = match &settings.tls {
        None => Box::new(socket),
        Some(tls) => tokio::select! {
            biased;
            stream = timeout(settings.limits.transfer_time, handshake(tls, socket)) => stream??,
            () = &mut stopping => return Ok(()),
        },
    };
    let stream = HalfClose::new(stream, peer.activity.clone(), settings.limits.half_closed_time);
    let service = service_fn(|request: hyper::Request<_>| {
        let version = request.version();
        let request = peer.begin(request);
        async move { Ok::<_, Infallible>(peer.exchange(request, version).await) }
    });
    let mut served = pin!(
        http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(settings.limits.idle_time)
            .max_buf_size(settings.limits.head_bytes_max)
            .keep_alive(!settings.serves_one_request)
            .serve_connection(TokioIo::new(stream), service)
    );
    tokio::select! {
        biased;
        () = stopping => served.as_mut().graceful_shutdown(),
        served = &mut served => return served.map_err(io::Error::other),
    }
    served.await.map_err(io::Error::other)
}

/// The future is boxed, so that a connection has memory for a handshake only during one.
fn handshake<'a>(
    tls: &'a ServerTls,
    socket: &'a mut Socket,
) -> BoxFuture<'a, io::Result<Box<dyn Stream + 'a>>> {
    Box::pin(async move { Ok(Box::new(tls.accept(socket).await?) as Box<dyn Stream + 'a>) })
}
