//! The name at which other machines know this one.

use std::ffi::{CStr, CString};
use std::sync::mpsc;
use std::time::Duration;

/// How long a name server may take.
const LIMIT: Duration = Duration::from_secs(1);

/// The name that this machine has for itself, or `localhost` if it has none.
pub fn host_name() -> String {
    let name = rustix::system::uname().nodename().to_string_lossy().into_owned();
    if name.is_empty() { "localhost".to_owned() } else { name }
}

/// The fully qualified form of this machine's name: `kafka-0` is `kafka-0.kafka.svc.cluster.local` in a pod of Kubernetes. It is
/// `name` itself if `/etc/hosts` and the name server know no longer form, or do not answer within a second.
pub fn qualified_host_name(name: &str) -> String {
    let (sender, receiver) = mpsc::channel();
    let asked = name.to_owned();
    // The call cannot be ended, so it has a thread of its own.
    let lookup = std::thread::Builder::new().name("host-name".to_owned()).spawn(move || {
        let _ = sender.send(canonical_name(&asked));
    });
    let canonical = lookup.ok().and_then(|_| receiver.recv_timeout(LIMIT).ok()).flatten();
    canonical.filter(|canonical| is_longer_form(canonical, name)).unwrap_or_else(|| name.to_owned())
}

/// Whether `canonical` is `name` with a domain. Other names of this machine, such as `localhost`, mean something else elsewhere.
fn is_longer_form(canonical: &str, name: &str) -> bool {
    let domain = canonical.get(name.len()..).and_then(|rest| rest.strip_prefix('.'));
    domain.is_some_and(|domain| !domain.is_empty()) && canonical[..name.len()].eq_ignore_ascii_case(name)
}

#[allow(unsafe_code, reason = "the standard library looks up addresses, but not names")]
fn canonical_name(name: &str) -> Option<String> {
    let name = CString::new(name).ok()?;
    // SAFETY: every field of this structure may be zero.
    let mut hints: libc::addrinfo = unsafe { std::mem::zeroed() };
    hints.ai_flags = libc::AI_CANONNAME;
    hints.ai_socktype = libc::SOCK_STREAM;
    let mut found = std::ptr::null_mut();
    // SAFETY: the name ends with a zero, and the other pointers are to live variables.
    if unsafe { libc::getaddrinfo(name.as_ptr(), std::ptr::null(), &raw const hints, &raw mut found) } != 0 {
        return None;
    }
    // SAFETY: the call succeeded, so `found` is a list, whose first entry has the name or null.
    let canonical = unsafe { found.as_ref() }.map(|first| first.ai_canonname).filter(|text| !text.is_null());
    // SAFETY: the text ends with a zero, and is copied before the list is freed.
    let canonical = canonical.map(|text| unsafe { CStr::from_ptr(text) }.to_string_lossy().into_owned());
    // SAFETY: the list is freed once, and not used after this.
    unsafe { libc::freeaddrinfo(found) };
    canonical
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_domain_makes_a_name_longer() {
        assert!(is_longer_form("kafka-0.kafka.svc.cluster.local", "kafka-0"));
        assert!(is_longer_form("WEB.example.org", "web"));
        for other in ["localhost", "kafka-0", "kafka-0.", "kafka-01.example.org", "kafka", "ü.example.org"] {
            assert!(!is_longer_form(other, "kafka-0"), "{other}");
        }
    }

    #[test]
    fn a_name_that_nobody_can_look_up_stays() {
        assert_eq!(qualified_host_name("no\0name"), "no\0name");
        assert_eq!(qualified_host_name("127.0.0.1"), "127.0.0.1");
    }
}
