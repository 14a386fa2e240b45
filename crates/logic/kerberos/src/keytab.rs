//! The long-term keys of principals, in MIT's file format.

use crate::asn1::Field;
use crate::binary::Reader;
use crate::error::{Cause, Result};
use crate::key::{Enctype, Key};
use crate::name::Name;

/// The keys that one message is tried with.
const TRIES_MAX: usize = 4;

/// The content of a keytab.
#[derive(Clone, Debug)]
pub struct Keytab(Vec<Entry>);

#[derive(Clone, Debug)]
struct Entry {
    name: Name,
    version: u32,
    key: Result<Key>,
}

impl Keytab {
    /// Reads the file. Keys of unsupported types matter only when they are needed.
    pub fn parse(bytes: &[u8]) -> Result<Self> {
        let bytes =
            bytes.strip_prefix(&[5, 2]).ok_or_else(|| Cause::Malformed.error("the file is no keytab"))?;
        let (mut file, mut entries) = (Reader(bytes), Vec::new());
        while !file.0.is_empty() {
            let size = file.number(4)?.cast_signed();
            let mut entry = Reader(file.take(size.unsigned_abs())?);
            match size {
                0 => break,
                // A removed entry.
                ..0 => continue,
                _ => {}
            }
            let name = entry.name(2)?;
            let _type_and_time = entry.take(8)?;
            let short_version = entry.number(1)?;
            let key = Key::new(Enctype(entry.number(2)?), entry.counted(2)?);
            let version = entry.number(4).ok().filter(|version| *version != 0).unwrap_or(short_version);
            entries.push(Entry { name, version, key });
        }
        Cause::Malformed.unless(!entries.is_empty(), "the keytab has no keys")?;
        Ok(Self(entries))
    }

    /// Fails unless the principal has a usable key.
    pub fn check(&self, name: &Name) -> Result<()> {
        let mut error = Cause::UnknownPrincipal
            .error(&format!("the keytab has no key of {name}; its first is of {}", self.0[0].name));
        for entry in self.0.iter().filter(|entry| entry.name.is_like(name)) {
            match &entry.key {
                Ok(_) => return Ok(()),
                Err(unusable) => error = unusable.clone(),
            }
        }
        Err(error)
    }

    /// Keys with their versions, the newest first.
    pub(crate) fn keys(&self, name: &Name, enctype: Enctype) -> Vec<(u32, &Key)> {
        let mut keys: Vec<(u32, &Key)> = Vec::new();
        for entry in self.0.iter().filter(|entry| entry.name.is_like(name)) {
            if let Ok(key) = &entry.key
                && key.enctype() == enctype
            {
                keys.insert(
                    keys.partition_point(|(version, _)| *version > entry.version),
                    (entry.version, key),
                );
            }
        }
        keys
    }

    /// Decrypts with the named version, or else with the newest ones: keytabs for Active Directory often have invented versions.
    pub(crate) fn open(
        &self,
        name: &Name,
        usage: u32,
        sealed: Field<'_>,
        permitted: &[Enctype],
    ) -> Result<Vec<u8>> {
        let [enctype, version] = sealed.fields()?;
        let (enctype, wanted) = (Enctype(enctype.number()?), version.number_or_zero()?);
        self.check(name)?;
        enctype.check(permitted)?;
        let mut keys = self.keys(name, enctype);
        Cause::Enctype.unless(!keys.is_empty(), &format!("the keytab has no {enctype} key of {name}"))?;
        let has_version = keys.iter().any(|(version, _)| *version == wanted);
        keys.retain(|(version, _)| !has_version || *version == wanted);
        keys.iter().take(TRIES_MAX).find_map(|(_, key)| key.open(usage, sealed).ok()).ok_or_else(|| {
            let versions: Vec<u32> = keys.iter().map(|(version, _)| *version).collect();
            if has_version || wanted == 0 {
                Cause::Checksum.error(&format!(
                    "the key of {name} (key version {versions:?}) is not the KDC's, or the ticket was changed"
                ))
            } else {
                Cause::KeyVersion.error(&format!(
                    "the ticket has key version {wanted} of {name}, the keytab has {versions:?}"
                ))
            }
        })
    }
}
