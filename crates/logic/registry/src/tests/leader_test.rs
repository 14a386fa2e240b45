//! The election and its messages.

use super::{json, text};
use crate::leader::{Assignment, Election, Identity};

fn members(ports: &[u16]) -> Vec<(String, Identity)> {
    let node = |port| Identity {
        scheme: "http".into(),
        host: "h".into(),
        port,
        eligible: port != 1,
        leader: port > 80,
    };
    ports.iter().map(|port| (format!("m{port}"), node(*port))).collect()
}

fn leader(ports: &[u16], election: Election) -> Option<u16> {
    Assignment::elect(&members(ports), election).leader.map(|(_, node)| node.port)
}

#[test]
fn the_eligible_node_with_the_smallest_url_as_text_leads() {
    assert_eq!(leader(&[9, 1, 10, 81], Election::SmallestUrl), Some(10));
    assert_eq!(leader(&[1], Election::SmallestUrl), None);
}

#[test]
fn a_sticky_election_keeps_a_leader_that_has_no_rival() {
    assert_eq!(leader(&[2, 81], Election::Sticky), Some(81));
    assert_eq!(leader(&[2, 81, 82], Election::Sticky), Some(2));
}

#[test]
fn assignments_are_written_and_read() {
    let identity =
        r#"{"host":"h","port":2,"master_eligibility":true,"scheme":"http","version":1,"leader":false}"#;
    let elected = format!(r#"{{"error":0,"master":"m2","master_identity":{identity},"version":1}}"#);
    for (ports, expected) in [([2, 3], &*elected), ([1, 1], r#"{"error":1,"version":1}"#)] {
        let assignment = Assignment::elect(&members(&ports), Election::SmallestUrl);
        assert_eq!(text(&assignment), expected);
        assert_eq!(Assignment::from_json(&json(expected)), Ok(assignment));
    }
    assert!(Assignment::from_json(&json(r#"{"error":2}"#)).is_err());
}

#[test]
fn an_identity_needs_a_valid_port_but_no_scheme() {
    let read = |port: i32| {
        Identity::from_json(&json(&format!(r#"{{"host":"h","port":{port},"master_eligibility":true}}"#)))
    };
    assert_eq!(read(2).unwrap().url(), "http://h:2");
    assert!(read(65536).is_err());
}

#[test]
fn a_loopback_address_leads_only_if_no_other_may() {
    for host in ["127.0.0.1", "[::1]", "Localhost"] {
        let elect = |ports: &[u16], election| {
            let mut members = members(ports);
            members.iter_mut().skip(1).for_each(|(_, node)| node.host = host.to_owned());
            let assignment = Assignment::elect(&members, election);
            assert!(!assignment.duplicate_urls);
            assignment.leader.unwrap().1.port
        };
        assert_eq!(elect(&[9, 2, 2], Election::SmallestUrl), 9);
        assert_eq!(elect(&[9, 81], Election::Sticky), 9);
        assert_eq!(elect(&[1, 2, 2], Election::SmallestUrl), 2);
    }
}

#[test]
fn only_milena_sees_the_loopback_address_of_a_member() {
    let (_, mut node) = members(&[81]).remove(0);
    assert_eq!(node.metadata("x").to_string(), text(&node));
    node.host = "127.0.0.1".to_owned();
    let metadata = node.metadata("x");
    assert!(metadata.to_string().starts_with(r#"{"host":"x.invalid","port":81,"master_eligibility":false,"#));
    assert_eq!(Identity::from_json(&metadata), Ok(node));
}
