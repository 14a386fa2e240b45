//! The schema registries, HTTP APIs and workers that have announced themselves to a broker.

use crate::Unit::{Flag, Seconds};

const SERVICE: &[&str] = &["kind", "group", "url"];

items! {
    UP = gauge("milena_service_up", SERVICE, Flag, "whether the service has announced itself in the last 20 seconds; one that has stopped cleanly has no series");
    CERTIFICATE_EXPIRY = gauge("milena_service_certificate_expiry_timestamp_seconds", SERVICE, Seconds, "when the service's certificate expires, since the Unix epoch");
}
