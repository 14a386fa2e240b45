//! Which node writes: the rule and the two messages of the Kafka group in which the nodes of a registry meet.
//!
//! A node with a loopback address leads only if no other node may, because other machines cannot forward writes to it.

use std::collections::BTreeSet;

use core::net::IpAddr;

use schemas::json::Json;

use crate::json::{Malformed, ToJson, object, optional, present, required};

/// The protocol type of the group.
pub const PROTOCOL_TYPE: &str = "sr";
/// The only protocol of the group.
pub const PROTOCOL_NAME: &str = "v0";
/// The part of a member's metadata that only Milena reads.
const OWN_PART: &str = "milena";

/// A node, as the metadata of its JoinGroup request describes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// `http` or `https`.
    pub scheme: String,
    /// The host to which other nodes forward writes.
    pub host: String,
    /// The port on that host.
    pub port: u16,
    /// Whether the node may lead.
    pub eligible: bool,
    /// Whether the node led before this election.
    pub leader: bool,
}

impl Identity {
    /// Reads the metadata of a member.
    ///
    /// # Errors
    /// If the host, the port or the eligibility is missing, or a member has the wrong type.
    pub fn from_json(json: &Json) -> Result<Self, Malformed> {
        let json = present(json, OWN_PART).unwrap_or(json);
        let port: i32 = required(json, "port")?;
        Ok(Self {
            scheme: optional(json, "scheme")?.unwrap_or("http").to_owned(),
            host: required::<&str>(json, "host")?.to_owned(),
            port: port.try_into().map_err(|_| Malformed::member("port", "from 0 to 65535"))?,
            eligible: required(json, "master_eligibility")?,
            leader: optional(json, "leader")?.unwrap_or(false),
        })
    }

    /// The text by which nodes are compared.
    pub fn url(&self) -> String {
        format!("{}://{}:{}", self.scheme, self.host, self.port)
    }

    /// The metadata with which this node joins. `unique` is a word that no other node has.
    ///
    /// A node of Confluent's registry may hold the election. It would elect a loopback address, and would elect nobody if two machines
    /// have the same one. So it sees a node with such an address as ineligible, and with a host of its own.
    pub fn metadata(&self, unique: &str) -> Json {
        if !self.is_loopback() {
            return self.to_json();
        }
        let shown =
            Self { host: format!("{unique}.invalid"), eligible: false, leader: false, ..self.clone() };
        let mut json = shown.to_json();
        if let Json::Object(members) = &mut json {
            members.push((OWN_PART.to_owned(), self.to_json()));
        }
        json
    }

    fn is_loopback(&self) -> bool {
        let address = self.host.trim_matches(['[', ']']).parse::<IpAddr>();
        self.host.eq_ignore_ascii_case("localhost") || address.is_ok_and(|it| it.to_canonical().is_loopback())
    }
}

impl ToJson for Identity {
    fn to_json(&self) -> Json {
        object(&[
            ("host", &self.host),
            ("port", &i32::from(self.port)),
            ("master_eligibility", &self.eligible),
            ("scheme", &self.scheme),
            ("version", &1),
            ("leader", &self.leader),
        ])
    }
}

/// The setting `leader.election.sticky`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Election {
    /// The eligible node with the smallest URL leads.
    SmallestUrl,
    /// The same, except that the leader stays if exactly one eligible node claims to be the leader.
    Sticky,
}

/// The result of an election, which SyncGroup brings to every member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignment {
    /// Whether two members have the same URL, other than a loopback one. Then no node may act as the leader.
    pub duplicate_urls: bool,
    /// The member id and the identity of the leader, if a member is eligible.
    pub leader: Option<(String, Identity)>,
}

impl Assignment {
    /// Elects one of the members, each of which comes with its member id.
    pub fn elect(members: &[(String, Identity)], election: Election) -> Self {
        let reachable = || members.iter().map(|(_, node)| node).filter(|node| !node.is_loopback());
        let takes_loopback = !reachable().any(|node| node.eligible);
        let eligible =
            || members.iter().filter(|(_, node)| node.eligible && (takes_loopback || !node.is_loopback()));
        let mut claimants = eligible().filter(|(_, node)| node.leader);
        let leader = match (election, claimants.next(), claimants.next()) {
            (Election::Sticky, Some(only), None) => Some(only),
            _ => eligible().min_by_key(|(_, node)| (node.url(), !node.leader)),
        };
        let urls: BTreeSet<_> = reachable().map(Identity::url).collect();
        Self { duplicate_urls: urls.len() < reachable().count(), leader: leader.cloned() }
    }

    /// Reads an assignment.
    ///
    /// # Errors
    /// If its `error` is unknown, or its leader is incomplete.
    pub fn from_json(json: &Json) -> Result<Self, Malformed> {
        let leader = match present(json, "master_identity") {
            Some(node) => Some((required::<&str>(json, "master")?.to_owned(), Identity::from_json(node)?)),
            None => None,
        };
        match optional(json, "error")?.unwrap_or(0) {
            error @ (0 | 1) => Ok(Self { duplicate_urls: error == 1, leader }),
            _ => Err(Malformed::member("error", "0 or 1")),
        }
    }
}

impl ToJson for Assignment {
    fn to_json(&self) -> Json {
        let (member_id, node) = self.leader.clone().unzip();
        let error = i32::from(self.duplicate_urls);
        object(&[("error", &error), ("master", &member_id), ("master_identity", &node), ("version", &1)])
    }
}
