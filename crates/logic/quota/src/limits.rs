//! Which limit applies to a client.

use std::collections::BTreeMap;

use crate::Client;

/// What a quota limits, by its key in the settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QuotaKey {
    /// `producer_byte_rate`: bytes a second.
    Producer,
    /// `consumer_byte_rate`: bytes a second.
    Consumer,
    /// `request_percentage`: time of one thread, in percent.
    Request,
    /// `controller_mutation_rate`: partitions created and deleted a second (KIP-599).
    ControllerMutation,
}

/// The limits of one key, for all users and client ids.
///
/// The most specific limit applies: that of the user with the client id, then of the user, then of any user, then of the client id; each
/// of them by name before the default.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Limits {
    users: BTreeMap<Box<str>, UserLimits>,
    default_user: UserLimits,
    without_user: UserLimits,
}

/// The limits of a user.
#[derive(Clone, Debug, Default, PartialEq)]
struct UserLimits {
    /// For all clients together.
    all_clients: Option<f64>,
    clients: BTreeMap<Box<str>, f64>,
    /// For each client that has no limit of its own.
    default_client: Option<f64>,
}

/// A limit, and which clients share it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Limit<'a> {
    /// The clients that are measured together: an empty user or client id stands for all.
    pub(crate) shared_by: Client<'a>,
    pub(crate) bound: f64,
}

impl QuotaKey {
    /// The key in the settings of users and clients.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Producer => "producer_byte_rate",
            Self::Consumer => "consumer_byte_rate",
            Self::Request => "request_percentage",
            Self::ControllerMutation => "controller_mutation_rate",
        }
    }
}

impl Limits {
    /// Takes the limits of one key from changed quotas in the metadata; an entity whose quotas lack the key loses its limit. An entity
    /// has names by type (`user`, `client-id`), with `None` for the default of a type. Entities of other types are ignored.
    pub fn update<'a>(
        &mut self,
        key: QuotaKey,
        changes: impl Iterator<Item = (&'a BTreeMap<String, Option<String>>, &'a BTreeMap<String, f64>)>,
    ) {
        let is_known = |kind: &String| kind == "user" || kind == "client-id";
        for (entity, values) in changes.filter(|(entity, _)| entity.keys().all(is_known)) {
            let (client_id, bound) = (entity.get("client-id"), values.get(key.as_str()).copied());
            match entity.get("user") {
                None => self.without_user.set(client_id, bound),
                Some(None) => self.default_user.set(client_id, bound),
                Some(Some(name)) => {
                    let user = self.users.entry(name.as_str().into()).or_default();
                    user.set(client_id, bound);
                    if *user == UserLimits::default() {
                        self.users.remove(name.as_str());
                    }
                }
            }
        }
    }

    /// Whether nobody is limited.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The limit that applies to a client; `None`: it is not limited.
    pub(crate) fn of<'a>(&self, client: Client<'a>) -> Option<Limit<'a>> {
        let limit = |shared_by| move |bound| Limit { shared_by, bound };
        let user_alone = Client { client_id: "", ..client };
        let named = self.users.get(client.user);
        [named, Some(&self.default_user)]
            .into_iter()
            .flatten()
            .find_map(|user| {
                let of_client = user.of_client(client.client_id).map(limit(client));
                of_client.or_else(|| user.all_clients.map(limit(user_alone)))
            })
            .or_else(|| {
                let client_alone = Client { user: "", ..client };
                self.without_user.of_client(client.client_id).map(limit(client_alone))
            })
    }
}

impl UserLimits {
    fn set(&mut self, client_id: Option<&Option<String>>, bound: Option<f64>) {
        match (client_id, bound) {
            (None, _) => self.all_clients = bound,
            (Some(None), _) => self.default_client = bound,
            (Some(Some(id)), Some(bound)) => _ = self.clients.insert(id.as_str().into(), bound),
            (Some(Some(id)), None) => _ = self.clients.remove(id.as_str()),
        }
    }

    fn of_client(&self, client_id: &str) -> Option<f64> {
        match client_id {
            // A client without an id has no limit by its id, not even the default.
            "" => None,
            _ => self.clients.get(client_id).copied().or(self.default_client),
        }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// Limits on producers: user, client id (`*` is the default, an empty text omits the type) and bound.
    pub(crate) fn limits(entities: &[(&str, &str, f64)]) -> Limits {
        updated(Limits::default(), QuotaKey::Producer, entities)
    }

    fn updated(mut limits: Limits, key: QuotaKey, entities: &[(&str, &str, f64)]) -> Limits {
        let named = |name: &str| (name != "*").then(|| name.to_owned());
        let quotas: Vec<_> = entities
            .iter()
            .map(|(user, client_id, bound)| {
                let parts = [("user", *user), ("client-id", *client_id)].into_iter();
                let parts = parts.filter(|(_, name)| !name.is_empty());
                let entity: BTreeMap<_, _> =
                    parts.map(|(kind, name)| (kind.to_owned(), named(name))).collect();
                (entity, BTreeMap::from([("producer_byte_rate".to_owned(), *bound)]))
            })
            .collect();
        limits.update(key, quotas.iter().map(|(entity, values)| (entity, values)));
        limits
    }

    fn check(limits: &Limits, client: (&str, &str), expect: Option<(&str, &str, f64)>) {
        let limit = limits.of(Client { user: client.0, client_id: client.1 });
        let found = limit.map(|it| (it.shared_by.user, it.shared_by.client_id, it.bound));
        assert_eq!(found, expect, "{client:?}");
    }

    #[test]
    fn the_most_specific_limit_applies() {
        let entities = [
            ("ann", "app", 1.0),
            ("ann", "*", 2.0),
            ("ann", "", 3.0),
            ("*", "app", 4.0),
            ("*", "*", 5.0),
            ("*", "", 6.0),
            ("", "app", 7.0),
            ("", "*", 8.0),
        ];
        // Each one is removed in turn, and the next applies.
        let expected = [
            ("ann", "app", 1.0),
            ("ann", "app", 2.0),
            ("ann", "", 3.0),
            ("ann", "app", 4.0),
            ("ann", "app", 5.0),
            ("ann", "", 6.0),
            ("", "app", 7.0),
            ("", "app", 8.0),
        ];
        for (first, expect) in expected.into_iter().enumerate() {
            check(&limits(&entities[first..]), ("ann", "app"), Some(expect));
            // These quotas lack the key, so their entities lose their limits.
            let rest = updated(limits(&entities), QuotaKey::Consumer, &entities[..=first]);
            assert_eq!(rest, limits(&entities[first + 1..]));
        }
        check(&limits(&[]), ("ann", "app"), None);
        assert!(limits(&[]).is_empty() && !limits(&entities).is_empty());
    }

    #[test]
    fn others_have_the_limits_of_others() {
        let limits = limits(&[("ann", "", 1.0), ("*", "app", 2.0), ("", "tool", 3.0)]);
        check(&limits, ("bob", "app"), Some(("bob", "app", 2.0)));
        check(&limits, ("bob", "tool"), Some(("", "tool", 3.0)));
        check(&limits, ("bob", "else"), None);
        check(&limits, ("ann", "tool"), Some(("ann", "", 1.0)));
    }

    #[test]
    fn a_client_without_an_id_has_only_limits_of_users() {
        check(&limits(&[("ann", "*", 1.0), ("*", "*", 2.0), ("", "*", 3.0)]), ("ann", ""), None);
        check(&limits(&[("ann", "*", 1.0), ("*", "", 2.0)]), ("ann", ""), Some(("ann", "", 2.0)));
    }

    #[test]
    fn limits_of_addresses_and_other_keys_are_not_limits_of_clients() {
        let quotas = BTreeMap::from([("connection_creation_rate".to_owned(), 1.0)]);
        let address = BTreeMap::from([("ip".to_owned(), None)]);
        let user = BTreeMap::from([("user".to_owned(), None)]);
        let quotas = [(&address, &quotas), (&user, &quotas)];
        let mut limits = Limits::default();
        limits.update(QuotaKey::Consumer, quotas.into_iter());
        assert!(limits.is_empty());
    }
}
