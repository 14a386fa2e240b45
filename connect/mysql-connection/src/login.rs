//! Opens a connection: TLS, and the methods `mysql_native_password` and `caching_sha2_password`.

use std::time::Duration;

use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, SHA256, digest};
use aws_lc_rs::rsa::{OAEP_SHA1_MGF1SHA1, OaepPublicEncryptingKey, PublicEncryptingKey};
use connect_model::settings::Secret;
use connector::Fault;
use net::client::connect_tcp;
use net::tls::ClientTls;
use rustix::net::sockopt;
use rustls::pki_types::SubjectPublicKeyInfoDer;
use rustls::pki_types::pem::PemObject;

use crate::errors::{Error, TLS_REMEDY, malformed, of_socket};
use crate::fields::Fields;
use crate::packets::{MESSAGE_BYTES_MAX, Packets};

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
const UNVERIFIED_REMEDY: &str = "set database.ssl.mode=verify_identity, or sslMode=VERIFY_IDENTITY in a URL; to trust any server, \
    set the mode REQUIRED, or without TLS database.allowPublicKeyRetrieval=true (allowPublicKeyRetrieval=true in a URL)";

/// Where a connection goes, and as which user.
#[allow(missing_docs, reason = "the names say it")]
pub struct Login {
    /// `host:port`.
    pub address: String,
    pub database: Option<String>,
    pub user: String,
    pub password: Secret,
    /// It is used if the server offers TLS.
    pub tls: Option<ClientTls>,
    pub needs_tls: bool,
    /// Whether the user has set the mode of TLS, and so has either demanded a verified server or decided to do without.
    pub has_tls_mode: bool,
    /// `allowPublicKeyRetrieval`: the password may be encrypted with a key that nobody has verified.
    pub trusts_any_key: bool,
}

struct Greeting {
    offers_tls: bool,
    method: &'static str,
    nonce: Vec<u8>,
}

pub(super) async fn log_in(options: &Login) -> Result<Packets, Error> {
    let Login { address, database, user, .. } = options;
    let password = options.password.reveal().as_bytes();
    let socket = connect_tcp(address, CONNECT_TIME).await.map_err(of_socket)?;
    socket.set_nodelay(true).map_err(of_socket)?;
    sockopt::set_socket_keepalive(&socket, true).map_err(Fault::temporary)?;
    sockopt::set_tcp_keepidle(&socket, IDLE_TIME_BEFORE_PROBES).map_err(Fault::temporary)?;
    let mut packets = Packets::new(Box::new(socket), 0);
    let Greeting { offers_tls, method, nonce } =
        greeting(&packets.read_in_login().await?).ok_or_else(malformed)?;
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

    packets.send(&answer).await?;
    let may_read_password = options.trusts_any_key || options.has_tls_mode && tls.is_some();
    finish(&mut packets, Greeting { offers_tls: tls.is_some(), method, nonce }, password, may_read_password)
        .await?;
    Ok(packets)
}

/// Follows the first proof up to the server's OK. Each step can come once, and only [`CACHING`] may ask for the password itself.
async fn finish(
    packets: &mut Packets,
    agreed: Greeting,
    password: &[u8],
    may_read_password: bool,
) -> Result<(), Error> {
    let Greeting { offers_tls, method, mut nonce } = agreed;
    let mut is_caching = method == CACHING;
    let mut reply = packets.read_in_login().await?;
    // The user has another method.
    if let [0xfe, request @ ..] = &reply[..] {
        let mut request = Fields(request);
        let method = request.name().unwrap_or_default();
        is_caching = method == CACHING;
        nonce = request.bytes(NONCE_BYTES).unwrap_or_default().into();
        packets.send(&proof(method, password, &nonce)?).await?;
        reply = packets.read_in_login().await?;
    }
    let whole_password = [password, &[0]].concat();
    match reply[..] {
        [0, ..] => return Ok(()),
        // The server's cache confirms the proof.
        [1, 3] if is_caching => {}
        [1, 4] if is_caching && !may_read_password => {
            let cause = "the server requests the password itself, and its identity is not verified";
            return Err(Fault::lasting(cause, UNVERIFIED_REMEDY).into());
        }
        // The cache lacks the password. Without TLS, the client asks for the server's key.
        [1, 4] if is_caching && offers_tls => packets.send(&whole_password).await?,
        [1, 4] if is_caching => {
            packets.send(&[2]).await?;
            let reply = packets.read_in_login().await?;
            let key = reply.strip_prefix(&[1]).ok_or_else(malformed)?;
            let secret = encrypt(&xor(&whole_password, &nonce), key).ok_or_else(|| {
                Fault::lasting("the server's key cannot encrypt the password", "connect with TLS")
            })?;
            packets.send(&secret).await?;
        }
        _ => return Err(malformed()),
    }
    packets.read_in_login().await?.starts_with(&[0]).then_some(()).ok_or_else(malformed)
}

fn greeting(message: &[u8]) -> Option<Greeting> {
    let mut fields = Fields(message.strip_prefix(&[10])?);
    let _version = fields.name()?;
    let _connection_id = fields.bytes(4)?;
    let first = &fields.bytes(9)?[..8];
    let capabilities = fields.integer(2)?;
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
            let cause = format!("the authentication method {method:.60} is not supported");
            return Err(Fault::lasting(cause, format!("correct the user, or give it {CACHING} or {NATIVE}")));
        }
    };
    if nonce.len() != NONCE_BYTES {
        return Err(malformed().into());
    }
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

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    #[tokio::test]
    async fn a_server_gets_only_what_its_method_needs() {
        let password = io::Entropy::from_system().unwrap().bytes16();
        let switch = [&[0xfe], CACHING.as_bytes(), &[0; 22]].concat();
        // Each reply has the number of its packet. The client sends a proof in 36 bytes, and the password in 21.
        for (method, replies, is_ok, sent_bytes) in [
            (NATIVE, vec![(0, &switch[..]), (2, &[1, 4]), (4, &[0])], true, 36 + 21),
            (NATIVE, vec![(0, &switch[..]), (2, &switch)], false, 36),
            (NATIVE, vec![(0, &switch[..30])], false, 0),
            (NATIVE, vec![(0, &[1, 4][..])], false, 0),
            (CACHING, vec![(0, &[1, 3][..]), (1, &[0])], true, 0),
            (CACHING, vec![(0, &[1, 3][..]), (1, &[2])], false, 0),
        ] {
            let (near, mut far) = tokio::io::duplex(1024);
            for (number, reply) in &replies {
                far.write_all(&[&[reply.len() as u8, 0, 0, *number], *reply].concat()).await.unwrap();
            }
            far.shutdown().await.unwrap();
            let agreed = Greeting { offers_tls: true, method, nonce: vec![1; NONCE_BYTES] };
            let end = finish(&mut Packets::new(Box::new(near), 0), agreed, &password, true).await;
            let sent = far.read_to_end(&mut Vec::new()).await.unwrap();
            assert_eq!((end.is_ok(), sent), (is_ok, sent_bytes), "{replies:?}");
        }
    }

    #[tokio::test]
    async fn an_unverified_server_gets_nothing_when_it_requests_the_password() {
        for offers_tls in [false, true] {
            let (near, mut far) = tokio::io::duplex(1024);
            far.write_all(&[2, 0, 0, 0, 1, 4]).await.unwrap();
            let agreed = Greeting { offers_tls, method: CACHING, nonce: vec![1; NONCE_BYTES] };
            let end = finish(&mut Packets::new(Box::new(near), 0), agreed, b"made-up", false).await;
            assert_eq!(Fault::from(end.unwrap_err()).remedy.as_deref(), Some(UNVERIFIED_REMEDY));
            assert_eq!(far.read_to_end(&mut Vec::new()).await.unwrap(), 0);
        }
    }
}
