//! Prints what a decision costs with 0 to 100,000 ACLs, in nanoseconds: `cargo run --release --features measuring -p security --example acl_cost`.
#![allow(clippy::disallowed_methods, reason = "it measures time")]

use std::hint::black_box;
use std::time::Instant;

use security::Principal;
use security::acl::{
    Acl, AclOperation, Client, IfNoAcl, PatternType, PermissionType, ResourceType, StandardAuthorizer,
};
use types::Uuid;

const ROUNDS: u32 = 200_000;

fn main() {
    println!("{:>8} {:>8} {:>8} {:>8} {:>8}", "ACLs", "literal", "prefixed", "one name", "any");
    for count in [0, 10, 1000, 100_000] {
        let literal = cost(count, |id| (PatternType::Literal, format!("topic-{id}"), format!("User:{id}")));
        let prefixed = cost(count, |id| (PatternType::Prefixed, format!("topic-{id}"), format!("User:{id}")));
        let one_name =
            cost(count, |id| (PatternType::Literal, "topic-7777".to_owned(), format!("User:{id}")));
        println!("{count:>8} {:>8} {:>8} {:>8} {:>8}", literal.0, prefixed.0, one_name.0, literal.1);
    }
}

/// Nanoseconds for a decision about a topic, and about any topic.
fn cost(count: u64, pattern: impl Fn(u64) -> (PatternType, String, String)) -> (u128, u128) {
    let mut authorizer = StandardAuthorizer::new([Principal::user("root")], IfNoAcl::Deny);
    for id in 0..count {
        let (pattern_type, resource_name, principal) = pattern(id);
        let acl = Acl {
            resource_type: ResourceType::Topic,
            pattern_type,
            resource_name,
            principal,
            host: "*".to_owned(),
            operation: AclOperation::Read,
            permission_type: PermissionType::Allow,
        };
        authorizer.insert(Uuid::from_halves(0, id), acl);
    }
    let principal = Principal::user("777");
    let client = Client::new(&principal, Some([10, 0, 0, 1].into()));
    let each = |rounds: u32, decide: &dyn Fn() -> bool| {
        let began = Instant::now();
        for _ in 0..rounds {
            black_box(decide());
        }
        began.elapsed().as_nanos() / u128::from(rounds)
    };
    let topic = ResourceType::Topic;
    (
        each(ROUNDS, &|| {
            authorizer
                .authorize(black_box(client), AclOperation::Read, topic, black_box("topic-7777"))
                .is_allowed()
        }),
        each(ROUNDS / 1000, &|| {
            authorizer.authorize_by_resource_type(black_box(client), AclOperation::Write, topic)
        }),
    )
}
