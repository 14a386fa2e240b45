//! The system collects a large frame before it wakes the connection. No frame may be left waiting for bytes that never come.

use tokio::net::TcpListener;

use super::*;
use crate::client::{ConnectionSettings, Connector};
use crate::server::transport::{Socket, Transport};
use crate::tls::tests::fixture::{Authority, client_tls, listen_with, server_tls, settings};

/// Around the smallest and the largest mark, and a record of TLS above them. Small frames follow large ones.
const SIZES: [usize; 9] = [32_768, 49_152, 1, 65_536, 262_144, 278_529, 0, 1_100_000, 20_000];

#[tokio::test]
async fn frames_that_arrive_in_pieces_are_answered() {
    let server = Server::new(ServerSettings::default());
    let mut peer = over_tcp(&server, script(|it| async move { Answer::Now(answer(&it, b"")) })).await;
    peer.set_nodelay(true).unwrap();
    for (number, size) in (0..).zip(SIZES) {
        for piece in request(number, &vec![7; size]).chunks(9_001) {
            peer.write_all(piece).await.unwrap();
            tokio::task::yield_now().await;
        }
        assert_eq!(soon("an answer", response(&mut peer)).await.0, number);
    }
}

#[tokio::test]
async fn frames_through_tls_are_answered_with_any_receive_buffer() {
    let authority = Authority::new("ca");
    let tls = server_tls(settings(Some(&authority.issue("kafka1", &["localhost"])), None, &[]));
    let connector = Connector::Tcp.with_tls(client_tls(settings(None, Some(&authority.pem), &[])));
    for buffer in [None, Some(8 * 1024), Some(100 * 1024)] {
        let running = listen_with(Some(tls.clone()), echo(), |it| it.receive_buffer_bytes = buffer).await;
        let connection = connector.connect(&running.address, ConnectionSettings::default()).await.unwrap();
        for (number, size) in (0..).zip(SIZES) {
            let frame = Bytes::from(request(number, &vec![7; size]).split_off(4));
            let answer = soon("an answer", connection.request(number, &[frame])).await.unwrap();
            assert_eq!(answer.len(), 4 + size);
        }
    }
}

#[tokio::test]
async fn a_lowered_mark_wakes_the_reader_for_bytes_that_were_held_back() {
    let (mut peer, mut socket) = pair().await;
    socket.expect(100_000).unwrap();
    assert!(!socket.holds_back());
    peer.write_all(b"few").await.unwrap();
    soon("the arrival", async {
        while !socket.holds_back() {
            tokio::task::yield_now().await;
        }
    })
    .await;
    socket.expect(0).unwrap();
    assert_eq!(soon("a read", socket.read(&mut [0; 8])).await.unwrap(), 3);
}

#[tokio::test]
async fn a_frame_that_stops_is_late_with_all_of_its_bytes_counted() {
    let (mut peer, socket) = pair().await;
    let frame = request(1, &[7; 200_000]);
    let settings = ServerSettings { frame_window: Duration::from_millis(50), ..ServerSettings::default() };
    let shared = Server::new(settings).shared;
    let context = shared.context(Arc::from("TEST"), None, None, false);
    peer.write_all(&frame[..100]).await.unwrap();
    std::future::poll_fn(|context| socket.poll_peek(context)).await.unwrap();
    let mut serving = Box::pin(shared.serve_connection(socket, context, echo(), None));
    // The connection reads the beginning, and raises its mark.
    let first = std::future::poll_fn(|context| serving.as_mut().poll(context).is_pending().into());
    assert!(first.await);
    peer.write_all(&frame[100..5_000]).await.unwrap();
    let reason = soon("the end", serving).await;
    assert!(matches!(reason, CloseReason::SlowFrame { received: 5_000, .. }), "{reason}");
}

async fn pair() -> (TcpStream, Socket) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let peer = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
    peer.set_nodelay(true).unwrap();
    (peer, Socket::new(listener.accept().await.unwrap().0))
}
