//! Stores as `keytool` and `openssl` write them. A test whose tool is not installed passes and says so.

use std::path::Path;
use std::process::Command;

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

use super::{KeyEntry, Store, StoreError, ber};
use crate::tls::certificate::Certificate;
use crate::tls::key_manager::KeyManager;

const PASSWORD: &str = "store-secret";

/// Runs a tool; `false` where it is not installed.
fn run(directory: &Path, command: &str) -> bool {
    let mut words = command.split_whitespace();
    let program = words.next().expect("a command has a program");
    let output = Command::new(program).args(words).current_dir(directory).output();
    match output {
        Ok(output) => {
            let messages = [output.stdout, output.stderr].concat();
            assert!(output.status.success(), "{command}: {}", String::from_utf8_lossy(&messages));
            true
        }
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            println!("{program} is not installed: its stores are not tested");
            false
        }
        Err(error) => panic!("{program}: {error}"),
    }
}

fn common_names(certificates: &[rustls::pki_types::CertificateDer<'_>]) -> Vec<String> {
    let read = |der| Certificate::read(der).expect("it was read once").common_name().unwrap_or_default();
    certificates.iter().map(|der| read(der)).collect()
}

/// RC2 and 3DES.
#[test]
fn what_keytool_wrote_in_java_8_to_15_is_read() {
    // The switch `legacy` would also fix the number of rounds.
    let algorithms = "-storetype PKCS12 -J-Dkeystore.pkcs12.certProtectionAlgorithm=PBEWithSHA1AndRC2_40 \
                      -J-Dkeystore.pkcs12.macAlgorithm=HmacPBESHA1";
    check_keytool("old", "-storetype PKCS12 -J-Dkeystore.pkcs12.legacy", algorithms);
}

/// AES.
#[test]
fn what_keytool_writes_is_read() {
    check_keytool("new", "-storetype PKCS12", "-storetype PKCS12");
}

/// The default of Java 8.
#[test]
fn what_keytool_writes_as_jks_is_read() {
    check_keytool("jks", "-storetype JKS", "-storetype JKS");
}

/// Reads a key store that keytool makes with the options `kind`, and a trust store with `trust_kind`.
fn check_keytool(name: &str, kind: &str, trust_kind: &str) {
    // The trust store is read many times, so only the key store has Java's up to 100,000 rounds of hashing.
    const FEW_ROUNDS: &str =
        "-J-Dkeystore.pkcs12.certPbeIterationCount=10 -J-Dkeystore.pkcs12.macIterationCount=10";
    let directory = tempfile::tempdir().unwrap();
    let run = |command: &str| run(directory.path(), command);
    let store = format!("{kind} -keystore {name} -storepass {PASSWORD}");
    let key_password = if name == "jks" { "key-secret" } else { PASSWORD };
    let made = run(&format!(
        "keytool -genkeypair -alias node -keyalg EC -groupname secp256r1 -dname CN=kafka1,O=Example {store} -keypass {key_password}"
    ));
    if !made {
        return;
    }
    run(&format!("keytool -exportcert -rfc -alias node -file {name}.pem {store}"));
    run(&format!(
        "keytool -importcert -noprompt -alias friend -file {name}.pem {trust_kind} {FEW_ROUNDS} -keystore {name}.trust -storepass {PASSWORD}"
    ));

    let bytes = std::fs::read(directory.path().join(name)).unwrap();
    let read = Store::read(&bytes, Some(PASSWORD), Some(key_password))
        .unwrap_or_else(|error| panic!("{name}: {error}"));
    assert_eq!(read.keys.len(), 1, "{name}");
    assert_eq!(common_names(&read.keys[0].certificates), ["kafka1"]);
    assert!(read.trusted.is_empty(), "the certificate of a key is no entry of its own");
    KeyManager::new(read, &crate::tls::provider()).unwrap_or_else(|error| panic!("{name}: {error}"));
    assert_eq!(Store::read(&bytes, Some("wrong"), None).map(drop), Err(StoreError::WrongPassword), "{name}");

    let trust = std::fs::read(directory.path().join(format!("{name}.trust"))).unwrap();
    let read = Store::read(&trust, Some(PASSWORD), None).unwrap_or_else(|error| panic!("{name}: {error}"));
    assert_eq!(common_names(&read.into_trusted()), ["kafka1"], "{name}");
    // Cut anywhere, and with a byte changed anywhere, it is refused or read, and nothing worse.
    for at in (0..trust.len()).step_by(7) {
        assert!(Store::read(&trust[..at], Some(PASSWORD), None).is_err(), "{name} {at}");
        let mut changed = trust.clone();
        changed[at] ^= 0x55;
        if at % 35 == 0 {
            let _ = Store::read(&changed, Some(PASSWORD), None);
        }
    }
}

#[test]
fn what_openssl_writes_is_read() {
    let directory = tempfile::tempdir().unwrap();
    let run = |command: &str| run(directory.path(), command);
    let made = run(
        "openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out node.pem -days 30 -subj /CN=kafka1",
    );
    if !made {
        return;
    }
    let read_file = |name: &str| std::fs::read(directory.path().join(name)).unwrap();
    for encryption in ["", "-keypbe NONE -certpbe NONE"] {
        run(&format!(
            "openssl pkcs12 -export -inkey key.pem -in node.pem -out node.p12 -passout pass:{PASSWORD} {encryption}"
        ));
        let read = Store::read(&read_file("node.p12"), Some(PASSWORD), None).unwrap();
        assert_eq!(common_names(&read.keys[0].certificates), ["kafka1"]);
        KeyManager::new(read, &crate::tls::provider())
            .unwrap_or_else(|error| panic!("{encryption}: {error}"));
    }

    let plain = Store::read(&[read_file("key.pem"), read_file("node.pem")].concat(), None, None).unwrap();
    let expected = plain.keys[0].key.as_ref().map(PrivateKeyDer::secret_der).map(<[u8]>::to_vec);
    for encryption in
        ["-v2 aes-256-cbc", "-v2 aes-128-cbc -v2prf hmacWithSHA512", "-v2 des3", "-v1 PBE-SHA1-3DES"]
    {
        run(&format!(
            "openssl pkcs8 -topk8 -in key.pem -out closed.pem -passout pass:{PASSWORD} {encryption}"
        ));
        let closed = read_file("closed.pem");
        let read = Store::read(&closed, None, Some(PASSWORD))
            .unwrap_or_else(|error| panic!("{encryption}: {error}"));
        let opened = read.keys[0].key.as_ref().map(PrivateKeyDer::secret_der).map(<[u8]>::to_vec);
        assert_eq!(opened, expected, "{encryption}");
        assert_eq!(Store::read(&closed, None, None).map(drop), Err(StoreError::PasswordMissing));
        // All on one line, as in a properties file.
        let line = String::from_utf8(closed).unwrap().replace('\n', " ");
        assert!(Store::read(line.as_bytes(), None, Some(PASSWORD)).is_ok());
    }
    run(&format!("openssl rsa -traditional -aes128 -in key.pem -out old.pem -passout pass:{PASSWORD}"));
    let error = Store::read(&read_file("old.pem"), None, Some(PASSWORD)).unwrap_err().to_string();
    assert!(error.contains("Proc-Type: 4,ENCRYPTED"), "{error}");
}

#[test]
fn jceks_is_read() {
    let bytes = include_bytes!("../../../testdata/java.jceks");
    let read = Store::read(bytes, Some(PASSWORD), Some("key-secret")).unwrap();
    assert_eq!(common_names(&read.keys[0].certificates), ["kafka1"]);
    KeyManager::new(read, &crate::tls::provider()).unwrap();
    assert_eq!(Store::read(bytes, Some(PASSWORD), None).map(drop), Err(StoreError::WrongPassword));
}

#[test]
fn a_key_that_cannot_be_used_is_left_out_beside_one_that_can() {
    let bytes = include_bytes!("../../../testdata/pbe-md5-des.pem");
    let mut read = Store::read(bytes, None, Some(PASSWORD)).unwrap();
    let closed = || KeyEntry { key: None, certificates: Vec::new() };
    read.keys.insert(0, closed());
    KeyManager::new(read, &crate::tls::provider()).unwrap();
    let alone = Store { keys: vec![closed()], trusted: Vec::new() };
    let error = KeyManager::new(alone, &crate::tls::provider()).map(drop);
    assert_eq!(error, Err(StoreError::PasswordMissing));
}

#[test]
fn ber_of_bouncy_castle_is_read() {
    let bytes = include_bytes!("../../../testdata/bouncy-castle.p12");
    let read = Store::read(bytes, Some(PASSWORD), None).unwrap();
    assert_eq!(common_names(&read.keys[0].certificates), ["kafka1"]);
    KeyManager::new(read, &crate::tls::provider()).unwrap();
    for at in 0..bytes.len() {
        assert!(ber::to_der(&bytes[..at]).is_err(), "cut at {at}");
    }
    // Values within values are read to a limit.
    assert!(ber::to_der(&[0x30, 0x80].repeat(1 << 20)).is_err());
}

#[test]
fn pem_is_read_as_tools_and_people_leave_it() {
    let text = include_str!("../../../testdata/pbe-md5-des.pem");
    let (key, certificate) = text.split_at(text.find("-----BEGIN CERTIFICATE").unwrap());
    let read = Store::read(text.as_bytes(), None, Some(PASSWORD)).unwrap();
    KeyManager::new(read, &crate::tls::provider()).unwrap();

    // `openssl x509 -trustout` appends what the certificate is trusted for.
    let der = CertificateDer::from_pem_slice(certificate.as_bytes()).unwrap();
    let purposes = [0x30, 0x0c, 0x30, 0x0a, 6, 8, 43, 6, 1, 5, 5, 7, 3, 2];
    let trusted = pem("TRUSTED CERTIFICATE", &[&der[..], &purposes].concat());
    let list = pem("X509 CRL", b"a revocation list");
    let latin_1 = b"0 s:CN = Gesch\xe4ftsstelle Z\xfcrich\n";
    for parts in [
        &[&latin_1[..], certificate.as_bytes()][..],
        &[certificate.as_bytes(), latin_1, list.as_bytes()],
        &[list.as_bytes(), trusted.as_bytes()],
        &[key.as_bytes(), certificate.as_bytes()],
    ] {
        let bytes = parts.concat();
        assert!(Store::is_pem(&bytes));
        assert_eq!(Store::read_trusted_pem(&bytes).unwrap().into_trusted(), std::slice::from_ref(&der));
        let read = Store::read(&[key.as_bytes(), &bytes[..]].concat(), None, Some(PASSWORD));
        assert_eq!(read.is_ok(), parts[0] != key.as_bytes(), "only one private key");
    }
}

/// A section of PEM.
fn pem(label: &str, content: &[u8]) -> String {
    let digits = security::base64::encode(content);
    format!("-----BEGIN {label}-----\n{digits}\n-----END {label}-----\n")
}

#[test]
fn unknown_formats_are_refused_by_name() {
    for (bytes, expected) in [
        (&b""[..], "this is empty, not PEM, JKS or PKCS12"),
        (b"hello", "this is text without -----BEGIN, not PEM, JKS or PKCS12"),
        (&[0xff; 9], "this is something else, not PEM, JKS or PKCS12"),
        (b"-----BEGIN CERTIFICATE-----\nMII", "the PEM is corrupt: a section has no end"),
        (
            b"-----BEGIN CERTIFICATE----- M#I -----END CERTIFICATE-----",
            "the PEM is corrupt: a section is not Base64",
        ),
        (
            b"-----BEGIN OPENSSH PRIVATE KEY----- MIIB -----END OPENSSH PRIVATE KEY-----",
            "a section \"OPENSSH PRIVATE KEY\" of PEM is not supported",
        ),
    ] {
        assert_eq!(Store::read(bytes, None, None).unwrap_err().to_string(), expected);
    }
}
