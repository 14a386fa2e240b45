//! Logins with files, and with KDCs in memory.

use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::time::Duration;

use io::{Blocking, BoxFuture, Clock};
use kerberos::testing::{HOUR_MS, NOW_MS, dns_answer, kdc_reply, keytab, ticket_cache};
use kerberos::{Accepting, Cause, Enctype, Renewal, ReplayCache, Result};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::{Acceptor, Environment, Initiator, Options, Stream, Transport};

const ANN: &str = "useKeyTab=true keyTab=$/ann principal=ann";

struct Realm {
    folder: tempfile::TempDir,
    clock: Clock,
    is_away: AtomicBool,
    requests: AtomicUsize,
}

impl Transport for Realm {
    fn connect<'a>(&'a self, host: &'a str, port: u16) -> BoxFuture<'a, std::io::Result<Box<dyn Stream>>> {
        self.requests.fetch_add(1, SeqCst);
        if host == "silent" || self.is_away.load(SeqCst) {
            return Box::pin(std::future::pending());
        }
        let ((ours, mut theirs), now_ms) = (tokio::io::duplex(4096), self.clock.now_ms());
        let answer = dns_answer(if host == "empty" { &[] } else { &[(0, b"\x06silent\0"), (1, b"\x01x\0")] });
        tokio::spawn(async move {
            if port == 53 {
                let mut question = vec![0; theirs.read_u16().await?.into()];
                theirs.read_exact(&mut question).await?;
                assert!(question.ends_with(b"\x09_kerberos\x04_tcp\x01A\0\0\x21\0\x01"));
                theirs.write_u16(answer.len() as u16).await?;
                return theirs.write_all(&answer).await;
            }
            let mut request = vec![0; theirs.read_u32().await? as usize];
            theirs.read_exact(&mut request).await?;
            let reply = kdc_reply(&request, now_ms).unwrap();
            theirs.write_u32(reply.len() as u32).await?;
            theirs.write_all(&reply).await
        });
        Box::pin(async { Ok(Box::new(ours) as Box<dyn Stream>) })
    }
}

impl Realm {
    fn new() -> Arc<Self> {
        let realm = Self {
            folder: tempfile::tempdir().unwrap(),
            clock: Clock::following(NOW_MS),
            is_away: false.into(),
            requests: 0.into(),
        };
        realm.write("ann", &keytab("ann", 1, Enctype(18)));
        realm.write("tkt", &ticket_cache());
        Arc::new(realm)
    }

    fn write(&self, name: &str, bytes: &[u8]) {
        std::fs::write(self.folder.path().join(name), bytes).unwrap();
    }

    fn options(&self, text: &str) -> Result<Options> {
        let words: Vec<_> =
            text.split(' ').map(|word| word.replace('$', self.folder.path().to_str().unwrap())).collect();
        let java_options = "-Djava.security.krb5.realm=A -Djava.security.krb5.kdc=silent:second".to_owned();
        let option = |name: &str| words.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
        Options::load(&option, Some("kafka"), &Environment { java_options, ..Environment::default() })
    }

    fn client(self: &Arc<Self>, text: &str) -> Result<Initiator> {
        Initiator::new(
            self.options(text)?,
            Renewal::default(),
            self.clone(),
            self.clock.clone(),
            Blocking::Threads,
        )
    }
}

#[tokio::test(start_paused = true)]
async fn tickets_are_fetched_once_are_renewed_and_outlast_the_kdc() {
    let realm = Realm::new();
    let client = realm.client(ANN).unwrap();
    tokio::try_join!(client.start("h"), client.start("h"), client.start("i")).unwrap();
    assert_eq!(realm.requests.load(SeqCst), 4, "the silent KDC, the login, and two hosts");
    tokio::time::sleep(Duration::from_mins(55)).await;
    realm.is_away.store(true, SeqCst);
    tokio::time::sleep(Duration::from_mins(50)).await;
    let before_ms = realm.clock.now_ms();
    client.start("h").await.unwrap();
    assert!(before_ms > NOW_MS + HOUR_MS && realm.clock.now_ms() == before_ms);
    tokio::time::sleep(Duration::from_mins(20)).await;
    assert!(client.start("h").await.unwrap_err().is_transient());
    realm.is_away.store(false, SeqCst);
    tokio::time::sleep(Duration::from_mins(1)).await;
    client.start("h").await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn the_ticket_of_a_cache_ends_unless_it_is_renewed() {
    for (more, end) in [("", Some(Cause::Expired)), ("renewTGT=true", None), (ANN, None)] {
        let client = Realm::new().client(&format!("useTicketCache=true ticketCache=DIR:$ {more}")).unwrap();
        client.start("h").await.unwrap();
        tokio::time::sleep(Duration::from_mins(70)).await;
        assert_eq!(client.start("i").await.err().map(|error| error.cause()), end, "{more}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_new_keytab_is_used_and_a_broken_one_is_not() {
    let realm = Realm::new();
    let old = [keytab("kafka/h", 7, Enctype(18)), vec![0; 4]].concat();
    realm.write("kafka", &old);
    let options = realm.options("useKeyTab=true keyTab=$/kafka principal=*").unwrap();
    let acceptor =
        Acceptor::new(options, Arc::new(ReplayCache::default()), realm.clock.clone(), Blocking::Threads)
            .unwrap();
    for (file, cause) in
        [(old, Some(Cause::KeyVersion)), (keytab("kafka/h", 1, Enctype(18)), None), (vec![5], None)]
    {
        realm.write("kafka", &file);
        acceptor.refresh().await;
        let (_, first) = realm.client(ANN).unwrap().start("H.").await.unwrap();
        assert_eq!(acceptor.step(&mut Accepting::new(None), &first).err().map(|error| error.cause()), cause);
    }
}

#[tokio::test(start_paused = true)]
async fn a_wrong_key_is_tried_once_a_minute_and_a_new_keytab_at_once() {
    let realm = Realm::new();
    realm.write("ann", &[keytab("ann", 7, Enctype(18)), vec![0; 4]].concat());
    let client = realm.client(ANN).unwrap();
    for _ in 0..9 {
        assert_eq!(client.start("h").await.unwrap_err().cause(), Cause::Checksum);
        tokio::time::sleep(Duration::from_secs(10)).await;
    }
    assert_eq!(realm.requests.load(SeqCst), 3, "the silent KDC, and two logins");
    realm.write("ann", &keytab("ann", 1, Enctype(18)));
    client.start("h").await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_listener_needs_the_key_of_its_principal() {
    let realm = Realm::new();
    for (options, cause) in [
        ("useTicketCache=true ticketCache=$/tkt", Cause::Configuration),
        ("useKeyTab=true keyTab=$/none principal=*", Cause::Configuration),
        ("useKeyTab=true keyTab=$/ann principal=kafka/h", Cause::UnknownPrincipal),
    ] {
        let options = realm.options(options).unwrap();
        let acceptor = Acceptor::new(options, Arc::default(), realm.clock.clone(), Blocking::Threads);
        assert_eq!(acceptor.unwrap_err().cause(), cause);
    }
}

#[tokio::test(start_paused = true)]
async fn mistakes_are_named_and_final() {
    for (options, words) in [
        ("principal=ann", "needs useKeyTab"),
        ("useKeyTab=true keyTab=$ principal=ann", "not a regular file"),
        ("useKeyTab=true keyTab=$/tkt principal=ann", "no keytab"),
        ("useKeyTab=true keyTab=$/ann principal=bob", "unknown principal"),
        ("useTicketCache=true ticketCache=KCM:", "type KCM"),
        ("useTicketCache=true ticketCache=$/tkt principal=bob", "not of bob@A"),
        ("useTicketCache=true ticketCache=$/tkt serviceName=other", "differ"),
    ] {
        let error = async { Realm::new().client(options)?.start("h").await }.await.unwrap_err();
        assert!(error.to_string().contains(words) && !error.is_transient(), "{error}");
    }
}

#[tokio::test(start_paused = true)]
async fn kdcs_are_found_in_dns() {
    for (resolver, cause) in [
        ("#nameserver empty\nnameserver silent\nnameserver\tsecond # ours", None),
        ("nameserver silent", Some(Cause::Unavailable)),
        ("nameserver empty", Some(Cause::Configuration)),
    ] {
        let (realm, environment) =
            (Realm::new(), Environment { resolver: resolver.into(), ..Environment::default() });
        let options = Options {
            config: environment.read_config().unwrap(),
            name_servers: environment.name_servers(),
            ..realm.options(ANN).unwrap()
        };
        let clock = realm.clock.clone();
        let client = Initiator::new(options, Renewal::default(), realm, clock, Blocking::Threads).unwrap();
        assert_eq!(client.start("h").await.err().map(|error| error.cause()), cause, "{resolver}");
    }
}
