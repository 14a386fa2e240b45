//! docs/settings.md names every key: its reference is made of the same table that checks the values.
//!
//! `MILENA_WRITE_DOCS=1 cargo test -p config --test settings_page` writes it anew.

use std::fmt::Write as _;
use std::path::Path;

use config::{DynamicEffect, KeyFamily, KeyScope, KnownKey};

/// What is above it is written by hand.
const MARK: &str = "<!-- made by crates/model/config/tests/settings_page.rs -->\n";

/// The keys that matter most are at the top of the page, between these marks.
const FIRST_BEGIN: &str =
    "<!-- settings that matter most: made by crates/model/config/tests/settings_page.rs -->\n";
const FIRST_END: &str = "<!-- end of the settings that matter most -->\n";

/// These keys, in their order on the page, and when to change each.
const FIRST: [(&str, &str); 20] = [
    ("listeners", "clients or other nodes are on other machines: `PLAINTEXT://:9092` is every interface"),
    ("advertised.listeners", "clients reach this machine by another name or port"),
    ("log.dirs", "the data belongs on a disk of its own, or on several"),
    ("controller.quorum.voters", "a new cluster has several controllers. All nodes have the same value"),
    (
        "default.replication.factor",
        "topics need a fixed number of replicas: without this key, they get one on each broker, up to three",
    ),
    ("min.insync.replicas", "there are three replicas: with `2`, two brokers have each acknowledged record"),
    ("unclean.leader.election.enable", "losing records is better than waiting for brokers that have them"),
    ("broker.rack", "the brokers are in several racks or zones, as the replicas of a partition should be"),
    ("num.partitions", "more consumers of a group should share a new topic"),
    ("auto.create.topics.enable", "a mistyped name should be an error, and not make a topic: `false`"),
    ("log.retention.hours", "records are needed for a longer or a shorter time than a week"),
    ("log.retention.bytes", "a partition should have a maximum size, whatever the age of its records"),
    ("message.max.bytes", "producers get the error MESSAGE_TOO_LARGE"),
    ("offsets.topic.replication.factor", "a single node has a file with `process.roles`: `1`"),
    ("offsets.retention.minutes", "all consumers of a group may be away for more than a week"),
    ("authorizer.class.name", "not everybody may do everything: see [security.md](security.md#access-rules)"),
    ("super.users", "there is an authorizer: it names the users of administrators and brokers"),
    ("broker.session.timeout.ms", "a lost machine should be noticed sooner, or the network has pauses"),
    ("milena.http.listener", "Prometheus or a probe is on another machine: `:9404`"),
    ("milena.replica.durability", "speed counts more than records in a power cut: `page-cache`, as in Kafka"),
];

const FAMILIES: [(KeyFamily, &str); 5] = [
    (KeyFamily::Broker, "Keys of brokers and controllers"),
    (KeyFamily::Milena, "Keys that Apache Kafka does not have"),
    (KeyFamily::Topic, "Keys of topics"),
    (KeyFamily::Group, "Keys of groups"),
    (KeyFamily::ClientMetrics, "Keys of client metrics subscriptions"),
];

#[test]
fn the_page_of_settings_names_every_key_as_it_is() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../docs/settings.md");
    let page = std::fs::read_to_string(&path).expect("docs/settings.md");
    let (by_hand, _) = page.split_once(MARK).expect("docs/settings.md has the mark of its reference");
    let (above, rest) = by_hand.split_once(FIRST_BEGIN).expect("the table at the top has a first mark");
    let (_, below) = rest.split_once(FIRST_END).expect("the table at the top has a last mark");
    let mut expected = format!("{above}{FIRST_BEGIN}");
    write_first(&mut expected);
    write!(expected, "{FIRST_END}{below}{MARK}").expect("a string takes all");
    for (family, title) in FAMILIES {
        write!(expected, "\n## {title}\n").expect("a string takes all");
        KnownKey::all().filter(|key| key.family == family).for_each(|key| write_key(&mut expected, &key));
    }
    if std::env::var_os("MILENA_WRITE_DOCS").is_some() {
        std::fs::write(&path, &expected).expect("docs/settings.md can be written");
        return;
    }
    assert!(page == expected, "docs/settings.md is not that of the table of keys: see this test's header");
}

fn write_first(page: &mut String) {
    page.push_str("\n| key | default | change it if |\n|---|---|---|\n");
    for (name, reason) in FIRST {
        // A key of nodes comes before one of topics with the same name.
        let key = KnownKey::named(name).into_iter().next().unwrap_or_else(|| panic!("{name} is no key"));
        let default = match key.key.default {
            None => "none".to_owned(),
            Some("") => "empty".to_owned(),
            Some(default) => format!("`{default}`"),
        };
        let embedded = key.embedded_default().map(|value| format!("; `{value}` without a file"));
        let (anchor, embedded) = (anchor(&key), embedded.unwrap_or_default());
        page.push_str(&format!("| [`{name}`](#{anchor}) | {default}{embedded} | {reason} |\n"));
    }
    page.push('\n');
}

/// The name of a key's entry in links.
fn anchor(key: &KnownKey) -> String {
    format!("{}-{}", key.family.to_string().replace(' ', "-"), key.name())
}

fn write_key(page: &mut String, key: &KnownKey) {
    let mut facts = vec![match key.measure() {
        Some(measure) => format!("{} in {measure}", key.key.key_type),
        None => key.key.key_type.to_string(),
    }];
    facts.push(match key.key.default {
        None => "no default".to_owned(),
        Some("") => "default empty".to_owned(),
        Some(default) => format!("default `{default}`"),
    });
    facts.extend(key.kafkas_default().map(|default| format!("in Kafka `{default}`")));
    facts.extend(key.embedded_default().map(|default| format!("`{default}` without a file")));
    let valid = key.key.valid.to_string();
    facts.extend((!valid.is_empty()).then_some(valid));
    if key.family == KeyFamily::Broker {
        facts.push(match (key.scope(), key.when_altered()) {
            (KeyScope::ReadOnly, _) | (_, None) => key.scope().to_string(),
            (scope, Some(DynamicEffect::AtOnce)) => format!("{scope}, changes apply at once"),
            (scope, Some(DynamicEffect::Kept(_))) => format!("{scope}, changes are stored without effect"),
            (scope, Some(DynamicEffect::Refused(_))) => format!("{scope} in Kafka, changes are refused here"),
        });
    }
    facts.extend(key.kip().map(|kip| format!("KIP-{kip}")));
    write!(
        page,
        "\n### <a id=\"{anchor}\"></a>`{name}`\n\n{doc}\n{facts}. **{support}.**\n",
        anchor = anchor(key),
        name = key.name(),
        doc = key.doc,
        facts = facts.join("; "),
        support = key.key.support,
    )
    .expect("a string takes all");
    let synonyms = key.synonyms();
    if !synonyms.is_empty() {
        writeln!(page, "Related keys: {}.", synonyms.join(", ")).expect("a string takes all");
    }
}
