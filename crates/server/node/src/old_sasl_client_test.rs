//! Clients that choose a mechanism with SaslHandshake v0: their next messages have no headers of Kafka's.

use config::NodeConfig;
use io::disk::SimulatedDisk;
use io::{Blocking, Clock, Disk, Entropy};
use net::client::Connector;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::assembly::Silent;
use crate::{Descriptors, Environment, ServedNode};

const USERS: &str = "org.apache.kafka.common.security.plain.PlainLoginModule required user_ann=\"tiger\" username=\"node\" \
     password=\"lion\" user_node=\"lion\";";

async fn start() -> ServedNode {
    let mut properties = NodeConfig::embedded_defaults();
    properties.remove("advertised.listeners");
    for (key, value) in [
        ("log.dirs", "/data"),
        ("listeners", "INSIDE://127.0.0.1:0"),
        ("listener.security.protocol.map", "INSIDE:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT"),
        ("inter.broker.listener.name", "INSIDE"),
        ("sasl.enabled.mechanisms", "PLAIN"),
        ("sasl.mechanism.inter.broker.protocol", "PLAIN"),
        ("listener.name.inside.plain.sasl.jaas.config", USERS),
        ("connection.failed.authentication.delay.ms", "1"),
    ] {
        properties.set(key, value);
    }
    let (config, _) = NodeConfig::from_properties(properties, "localhost").expect("the settings are valid");
    let environment = Environment {
        disk: Disk::Simulated(SimulatedDisk::default()),
        clock: Clock::System,
        entropy: Entropy::from_seed(1),
        blocking: Blocking::Threads,
        descriptors: Descriptors::UNLIMITED,
        connector: Connector::Tcp,
        remote_store: None,
    };
    let started = ServedNode::start_with(config, environment, Box::new(Silent), |handlers| handlers);
    started.await.expect("it starts")
}

async fn send(stream: &mut TcpStream, frame: &[u8]) {
    let length = u32::try_from(frame.len()).expect("it is short");
    stream.write_all(&[&length.to_be_bytes(), frame].concat()).await.expect("sent");
}

/// The next frame; `None` at the end of the connection.
async fn receive(stream: &mut TcpStream) -> Option<Vec<u8>> {
    let length = stream.read_u32().await.ok()?;
    let mut frame = vec![0; usize::try_from(length).expect("it is short")];
    stream.read_exact(&mut frame).await.expect("the frame is whole");
    Some(frame)
}

/// A request header with the correlation id 7, without a client id.
fn header(api_key: i16, version: i16) -> Vec<u8> {
    [&api_key.to_be_bytes()[..], &version.to_be_bytes(), &7_i32.to_be_bytes(), &(-1_i16).to_be_bytes()]
        .concat()
}

async fn authenticate(node: &ServedNode, message: &[u8]) -> (TcpStream, Option<Vec<u8>>) {
    let mut stream = TcpStream::connect(node.bootstrap()).await.expect("it listens");
    send(&mut stream, &[&header(17, 0)[..], &5_i16.to_be_bytes(), b"PLAIN"].concat()).await;
    let answer = receive(&mut stream).await.expect("it is answered");
    assert_eq!(answer[..6], [0, 0, 0, 7, 0, 0], "the mechanism is accepted");
    send(&mut stream, message).await;
    let answer = receive(&mut stream).await;
    (stream, answer)
}

#[tokio::test(flavor = "multi_thread")]
async fn messages_without_headers_authenticate() {
    let node = start().await;
    let (mut stream, answer) = authenticate(&node, b"\0ann\0tiger").await;
    assert_eq!(answer.as_deref(), Some(&[][..]));
    // From here on, requests have headers again.
    send(&mut stream, &header(18, 0)).await;
    let answer = receive(&mut stream).await.expect("it is answered");
    assert_eq!(answer[..6], [0, 0, 0, 7, 0, 0]);

    // An answer of any length would say that the password is right.
    let (_, answer) = authenticate(&node, b"\0ann\0lion").await;
    assert_eq!(answer, None);
    node.stop(std::time::Duration::ZERO).await.expect("it stops cleanly");
}
