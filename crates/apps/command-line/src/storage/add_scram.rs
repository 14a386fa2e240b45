//! `--add-scram`: creates a user in a new cluster, as in `kafka-storage format` (KIP-900).
//!
//! `SCRAM-SHA-256=[name=alice,password=secret]`, or with a salted password:
//! `SCRAM-SHA-512=[name=alice,iterations=8192,salt="N3E=",saltedpassword="YCE="]`.

use std::collections::BTreeMap;

use controller_node::scram::{ITERATIONS, ScramMechanism, credential_record};
use io::Entropy;
use metadata::MetadataRecord;
use types::base64;

const ITERATIONS_BY_DEFAULT: u32 = 4096;

/// The record with the credentials, or the error in the argument.
pub(super) fn record(argument: &str, entropy: &Entropy) -> Result<MetadataRecord, String> {
    let (name, settings) = argument
        .trim()
        .split_once('=')
        .ok_or("a user is given as MECHANISM=[name=NAME,password=PASSWORD]")?;
    let mechanism = ScramMechanism::from_name(name)
        .ok_or_else(|| format!("there is no mechanism {name}: there are SCRAM-SHA-256 and SCRAM-SHA-512"))?;
    let settings = settings.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    let settings = settings.ok_or("the fields of a user are between [ and ]")?;
    let mut given = split(settings)?;
    let user = given.remove("name").ok_or("a user has a name: name=NAME")?;
    let decoded = |key: &str, text: &str| {
        // Kafka also accepts Base64 without padding.
        let padding = if text.contains('=') { "" } else { &"==="[..(4 - text.len() % 4) % 4] };
        base64::decode_data(&format!("{text}{padding}")).ok_or_else(|| format!("{key} is not base64"))
    };
    let salt = given.remove("salt").map(|text| decoded("salt", text)).transpose()?;
    let iterations = match given.remove("iterations") {
        None => ITERATIONS_BY_DEFAULT,
        Some(text) => text.parse().map_err(|_| format!("iterations={text} is not a number"))?,
    };
    if !ITERATIONS.contains(&iterations) {
        let (low, high) = (ITERATIONS.start(), ITERATIONS.end());
        return Err(format!("iterations={iterations}: expected from {low} to {high}"));
    }
    let (password, salted) = (given.remove("password"), given.remove("saltedpassword"));
    if let Some(unknown) = given.keys().next() {
        return Err(format!("{unknown} does not belong to a user"));
    }
    let (salt, salted) = match (password, salted, salt) {
        (Some(""), ..) => return Err("a password is not empty".to_owned()),
        // With an empty password, everybody could authenticate.
        (None, Some(""), _) => return Err("a saltedpassword is not empty".to_owned()),
        (Some(password), _, salt) => {
            // A salt is not secret; it only has to be unique.
            let salt = salt.unwrap_or_else(|| [entropy.bytes16(), entropy.bytes16()].concat());
            let salted = mechanism.salted_password(password, &salt, iterations);
            (salt, salted)
        }
        (None, Some(salted), Some(salt)) => (salt, decoded("saltedpassword", salted)?),
        (None, Some(_), None) => {
            return Err("a saltedpassword needs the salt that it was created with".to_owned());
        }
        (None, None, _) => return Err("a user needs a password or a saltedpassword".to_owned()),
    };
    Ok(credential_record(mechanism, user.to_owned(), salt, iterations, &salted).into())
}

/// Keys and values; a value may be in quotation marks, and cannot contain a comma.
fn split(settings: &str) -> Result<BTreeMap<&str, &str>, String> {
    let pairs = settings.trim_end_matches(',').split(',').map(|pair| {
        let (key, value) =
            // The text is not printed, because it may be part of a password.
            pair.split_once('=').ok_or("expected key=value between commas")?;
        let quoted = value.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
        Ok((key, quoted.unwrap_or(value)))
    });
    pairs.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn made(argument: &str) -> Result<(String, i8, usize, i32), String> {
        match record(argument, &Entropy::from_seed(1))? {
            MetadataRecord::UserScramCredential(record) => {
                Ok((record.name, record.mechanism, record.salt.len(), record.iterations))
            }
            other => panic!("{other:?} is no credential"),
        }
    }

    #[test]
    fn users_are_given_as_to_kafka() {
        let check = |argument: &str, expected: (&str, i8, usize, i32)| {
            let (name, mechanism, salt, iterations) = expected;
            assert_eq!(made(argument), Ok((name.to_owned(), mechanism, salt, iterations)), "{argument}");
        };
        check("SCRAM-SHA-256=[name=alice,password=secret]", ("alice", 1, 32, 4096));
        check(r#"SCRAM-SHA-512=[name="a b",iterations=8192,password="x=y"]"#, ("a b", 2, 32, 8192));
        check(r#" SCRAM-SHA-512=[name=alice,salt="N3E=",saltedpassword="YCE="] "#, ("alice", 2, 2, 4096));
        check("SCRAM-SHA-256=[name=alice,salt=N3E,password=secret,]", ("alice", 1, 2, 4096));
    }

    #[test]
    fn invalid_users_are_refused() {
        for (argument, reason) in [
            ("alice", "MECHANISM="),
            ("PLAIN=[name=alice,password=x]", "there is no mechanism PLAIN"),
            ("SCRAM-SHA-256=name=alice,password=x", "between [ and ]"),
            ("SCRAM-SHA-256=[]", "key=value"),
            ("SCRAM-SHA-256=[name=alice,,password=x]", "key=value"),
            ("SCRAM-SHA-256=[password=x]", "has a name"),
            ("SCRAM-SHA-256=[name=alice]", "needs a password"),
            ("SCRAM-SHA-256=[name=alice,password=]", "is not empty"),
            ("SCRAM-SHA-256=[name=alice,password=top,secret]", "between commas"),
            ("SCRAM-SHA-256=[name=alice,saltedpassword=YCE=]", "needs the salt"),
            ("SCRAM-SHA-256=[name=alice,salt=N3E=,saltedpassword=]", "is not empty"),
            ("SCRAM-SHA-256=[name=alice,salt=?,password=x]", "salt is not base64"),
            ("SCRAM-SHA-256=[name=alice,password=x,iterations=4095]", "from 4096 to 16384"),
            ("SCRAM-SHA-256=[name=alice,password=x,iterations=many]", "is not a number"),
            ("SCRAM-SHA-256=[name=alice,password=x,admin=true]", "admin does not belong"),
        ] {
            let message = made(argument).expect_err(argument);
            assert!(message.contains(reason), "{argument}: {message}");
        }
    }
}
