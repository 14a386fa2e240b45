//! Opens a connection: TLS, and the methods `mysql_native_password` and `caching_sha2_password`.

use std::time::Duration;

use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, SHA256, digest};
use aws_lc_rs::rsa::{OAEP_SHA1_MGF1SHA1, OaepPublicEncryptingKey, PublicEncryptingKey};
use connector::Fault;
use net::client::connect_tcp;
use postgres_connection::Reader;
use rustix::net::sockopt;
use rustls::pki_types::SubjectPublicKeyInfoDer;
use rustls::pki_types::pem::PemObject;

use super::errors::{TLS_REMEDY, malformed, of_socket};
use super::options::Options;
use super::packets::{MESSAGE_BYTES_MAX, Packets, integer};
use crate::database::answers::Error;

const CONNECT_TIME: Duration = Duration::from_secs(30);
const IDLE_TIME_BEFORE_PROBES: Duration = Duration::from_secs(60);

/// `LONG_PASSWORD`, `FOUND_ROWS`, `LONG_FLAG`, `PROTOCOL_41`, `TRANSACTIONS`, `SECURE_CONNECTION`, `MULTI_STATEMENTS`,
/// `MULTI_RESULTS` and `PLUGIN_AUTH`. Without `LOCAL_FILES`, the server gets no file.
const CAPABILITIES: u32 = 1 | 1 << 1 | 1 << 2 | 1 << 9 | 1 << 13 | 1 << 15 | 1 << 16 | 1 << 17 | 1 << 19;
const WITH_DATABASE: u32 = 1 << 3;
const WITH_TLS: u32 = 1 << 11;
const UTF8MB4: u8 = 45;

const NATIVE: &str = "mysql_native_password";
const CACHING: &str = "caching_sha2_password";
const NONCE_BYTES: usize = 20;

struct Greeting {
    offers_tls: bool,
    method: &'static str,
    nonce: Vec<u8>,
}

/// The fault is temporary if the server is away, and lasting if it refuses the login or TLS fails.
pub(super) async fn log_in(options: &Options) -> Result<Packets, Error> {
    let Options { address, database, user, .. } = options;
    let password = options.password.reveal().as_bytes();
    let socket = connect_tcp(address, CONNECT_TIME).await.map_err(of_socket)?;
    socket.set_nodelay(true).map_err(of_socket)?;
    sockopt::set_socket_keepalive(&socket, true).map_err(Fault::temporary)?;
    sockopt::set_tcp_keepidle(&socket, IDLE_TIME_BEFORE_PROBES).map_err(Fault::temporary)?;
    let mut packets = Packets::new(Box::new(socket), 0);
    let Greeting { offers_tls, method, mut nonce } =
        greeting(&packets.read().await?).ok_or_else(malformed)?;
    if !offers_tls && options.needs_tls {
        return Err(Fault::lasting("the server has no TLS", TLS_REMEDY).into());
    }

    let tls = options.tls.as_ref().filter(|_| offers_tls);
    let capabilities =
        CAPABILITIES | tls.map_or(0, |_| WITH_TLS) | database.as_ref().map_or(0, |_| WITH_DATABASE);
    let mut answer =
        [&capabilities.to_le_bytes()[..], &MESSAGE_BYTES_MAX.to_le_bytes()[..4], &[UTF8MB4], &[0; 23]]
            .concat();
    if let Some(tls) = tls {
        packets.send(&answer).await?;
        packets =
            Packets::new(Box::new(tls.connect(address, packets.into_stream()).await.map_err(of_socket)?), 2);
    }
    let first_proof = proof(method, password, &nonce)?;
    answer.extend([user.as_bytes(), &[0, first_proof.len() as u8], &first_proof].concat());
    answer.extend(database.as_deref().into_iter().chain([method]).flat_map(|name| name.bytes().chain([0])));

    let whole_password = [password, &[0]].concat();
    loop {
        packets.send(&answer).await?;
        answer = match &packets.read().await?[..] {
            [0, ..] => return Ok(packets),
            // The user has another method.
            [0xfe, request @ ..] => {
                let mut request = Reader(request);
                let method = request.name().unwrap_or_default();
                nonce = request.bytes(NONCE_BYTES).unwrap_or_default().into();
                proof(method, password, &nonce)?
            }
            // The server's cache confirms the proof.
            [1, 3] => return packets.read().await.map(|_| packets),
            // The cache lacks the password. Without TLS, the client asks for the server's key.
            [1, 4] if tls.is_some() => whole_password.clone(),
            [1, 4] => vec![2],
            [1, key @ ..] => encrypt(&xor(&whole_password, &nonce), key).ok_or_else(|| {
                Fault::lasting("the server's key cannot encrypt the password", "connect with TLS")
            })?,
            _ => return Err(malformed()),
        };
    }
}

fn greeting(message: &[u8]) -> Option<Greeting> {
    let mut fields = Reader(message.strip_prefix(&[10])?);
    let _version = fields.name()?;
    let _connection_id = fields.bytes(4)?;
    let first = &fields.bytes(9)?[..8];
    let capabilities = integer(&mut fields, 2)?;
    let _state = fields.bytes(16)?;
    let second = &fields.bytes(13)?[..12];
    Some(Greeting {
        offers_tls: capabilities & u64::from(WITH_TLS) != 0,
        method: if fields.name() == Some(CACHING) { CACHING } else { NATIVE },
        nonce: [first, second].concat(),
    })
}

fn proof(method: &str, password: &[u8], nonce: &[u8]) -> Result<Vec<u8>, Fault> {
    let algorithm = match method {
        NATIVE => &SHA1_FOR_LEGACY_USE_ONLY,
        CACHING => &SHA256,
        _ => {
            let cause = format!("the method of login {method:.60} is not supported");
            return Err(Fault::lasting(cause, format!("correct the user, or give it {CACHING} or {NATIVE}")));
        }
    };
    if password.is_empty() {
        return Ok(Vec::new());
    }
    let once = digest(algorithm, password);
    let twice = digest(algorithm, once.as_ref());
    let salted = if method == NATIVE { [nonce, twice.as_ref()] } else { [twice.as_ref(), nonce] };
    Ok(xor(once.as_ref(), digest(algorithm, &salted.concat()).as_ref()))
}

fn xor(bytes: &[u8], mask: &[u8]) -> Vec<u8> {
    bytes.iter().zip(mask.iter().cycle()).map(|(byte, mask)| byte ^ mask).collect()
}

fn encrypt(secret: &[u8], pem: &[u8]) -> Option<Vec<u8>> {
    let key = PublicEncryptingKey::from_der(&SubjectPublicKeyInfoDer::from_pem_slice(pem).ok()?).ok()?;
    let key = OaepPublicEncryptingKey::new(key).ok()?;
    let mut room = vec![0; key.ciphertext_size()];
    key.encrypt(&OAEP_SHA1_MGF1SHA1, secret, &mut room, None).ok().map(|encrypted| encrypted.to_vec())
}
