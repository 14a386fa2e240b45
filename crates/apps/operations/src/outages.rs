//! Which services of a cluster are down, for a program that watches the cluster.

use connection::services::{CONNECT, Presence, REGISTRY, Survey};
use terminal::failure::{Failure, FailureClass};

use crate::services::{ServiceKind, absence};

const KINDS: [&ServiceKind; 3] = [&crate::workers::KIND, &crate::registry::KIND, &crate::jms::KIND];

/// Follows the surveys of one cluster. Brokers forget a service that has stopped cleanly, so this remembers it.
#[derive(Debug, Default)]
pub struct Outages {
    /// For each of [`KINDS`], the address where it was last found, and whether the cluster had its topic then.
    last: [Option<(String, bool)>; 3],
    current: Vec<(&'static str, Failure)>,
}

impl Outages {
    /// Takes in the latest survey. `has_topic` reports whether the cluster has a topic.
    pub fn update(&mut self, survey: &Survey, has_topic: &dyn Fn(&str) -> bool) {
        self.current.clear();
        for (kind, last) in KINDS.into_iter().zip(&mut self.last) {
            let has_topic = has_topic(kind.topic);
            let found = survey.groups(kind.name).concat();
            let absent = survey.services.iter().filter(|it| {
                it.listed.kind == kind.name
                    && it.presence != Presence::Found
                    && found.iter().all(|other| other.group != it.listed.group)
            });
            let mut reasons = Vec::from_iter(absent.map(|it| format!("it was last at {}", absence(it))));
            if let Some(service) = found.first() {
                *last = Some((service.url.clone(), has_topic));
            } else if reasons.is_empty() {
                // A service whose topic was deleted has been retired.
                last.take_if(|(_, had_topic)| *had_topic && !has_topic);
                reasons.extend(match last {
                    Some((url, _)) => Some(format!("it was last at {url}, and has stopped")),
                    None => has_topic
                        .then(|| format!("the cluster has its topic {}, but knows no address", kind.topic)),
                });
            }
            self.current.extend(reasons.iter().map(|reason| (kind.name, failure(kind, reason))));
        }
    }

    /// The outages of one kind of service, such as [`CONNECT`].
    pub fn of(&self, kind: &str) -> Vec<Failure> {
        self.current.iter().filter(|(its, _)| *its == kind).map(|(_, failure)| failure.clone()).collect()
    }
}

fn failure(kind: &ServiceKind, reason: &str) -> Failure {
    let remedy = match kind.name {
        CONNECT | REGISTRY => {
            format!("start it, or give milena console its address with {} URL", kind.option)
        }
        _ => "start it".to_owned(),
    };
    Failure::new(
        FailureClass::Unreachable,
        kind.code,
        format!("{} is down or unreachable: {reason}", kind.title),
    )
    .with(remedy)
}
