//! The RSA keys that encrypt the key of each segment: OAEP with SHA3-512, as Aiven's plug-in has it.

use std::fmt;
use std::path::Path;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use getrandom::SysRng;
use io::Disk;
use remote_storage::settings::KeyFiles;
use remote_storage::{Keyring, SettingError};
use rsa::pkcs8::{DecodePrivateKey, DecodePublicKey};
use rsa::{Oaep, PrivateKey, PublicKey};
use sha3::Sha3_512;

/// The first pair encrypts; each decrypts. Empty without encryption.
pub(crate) struct RsaKeyring(Vec<(String, PrivateKey)>);

impl fmt::Debug for RsaKeyring {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.iter().map(|(id, _)| id)).finish()
    }
}

impl RsaKeyring {
    /// Whatever could keep a copy from being read again is refused here.
    pub(crate) fn read(pairs: &[KeyFiles], disk: &Disk) -> Result<Self, SettingError> {
        let wrong =
            |path: &Path, reason: &dyn fmt::Display| SettingError::new(path.display().to_string(), reason);
        let content = |path: &Path| disk.read(path).map(|pem| der(&pem)).map_err(|error| wrong(path, &error));
        let pair = |KeyFiles { id, public, private }: &KeyFiles| {
            let key = PrivateKey::from_pkcs8_der(&content(private)?)
                .map_err(|_| wrong(private, &"it has to have an RSA key as BEGIN PRIVATE KEY"))?;
            let public_key = PublicKey::from_public_key_der(&content(public)?)
                .map_err(|_| wrong(public, &"it has to have an RSA key as BEGIN PUBLIC KEY"))?;
            if public_key != key.to_public_key() {
                return Err(wrong(public, &format!("it does not belong to {}", private.display())));
            }
            wrap(&key, &[0; 32])
                .map_err(|_| wrong(public, &"the key is too short: it should have 2048 bits"))?;
            Ok((id.clone(), key))
        };
        pairs.iter().map(pair).collect::<Result<_, _>>().map(Self)
    }
}

impl Keyring for RsaKeyring {
    fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The id of the pair, a colon, and the encrypted key in Base64.
    fn encrypt(&self, data_key: &[u8]) -> Result<String, String> {
        let (id, key) = self.0.first().ok_or("there is no key")?;
        Ok(format!("{id}:{}", STANDARD.encode(wrap(key, data_key).map_err(|error| error.to_string())?)))
    }

    fn decrypt(&self, text: &str) -> Result<Vec<u8>, String> {
        let (id, encrypted) = text.split_once(':').ok_or("its key names no pair")?;
        let (_, key) = self.0.iter().find(|(known, _)| known == id).ok_or_else(|| {
            format!("it is encrypted for the pair {id:?}: that needs encryption.enabled=true, and the pair in encryption.key.pairs")
        })?;
        let decrypt =
            |encrypted: Vec<u8>| key.decrypt_blinded(&mut SysRng, Oaep::<Sha3_512>::new(), &encrypted).ok();
        STANDARD
            .decode(encrypted)
            .ok()
            .and_then(decrypt)
            .ok_or_else(|| format!("the pair {id:?} does not decrypt it"))
    }
}

fn wrap(key: &PrivateKey, data_key: &[u8]) -> rsa::Result<Vec<u8>> {
    key.to_public_key().encrypt(&mut SysRng, Oaep::<Sha3_512>::new(), data_key)
}

/// The content of the first block of PEM, however its lines are broken; empty if there is none.
fn der(pem: &[u8]) -> Vec<u8> {
    let text = String::from_utf8_lossy(pem);
    let block = text.split_once("-----BEGIN").and_then(|(_, rest)| rest.split("-----").nth(1));
    STANDARD.decode(block.unwrap_or_default().split_whitespace().collect::<String>()).unwrap_or_default()
}
