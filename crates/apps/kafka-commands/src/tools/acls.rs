//! `kafka-acls`.

use std::collections::{BTreeMap, BTreeSet};

use client::admin::Admin;
use client::admin::acls::AclOperation::{self, *};
use client::admin::acls::{
    Acl, AclFilter, CLUSTER_NAME, PatternType, PermissionType, ResourceType, WILDCARD,
};

use crate::connect::{self, COMMAND_CONFIG, CONTROLLER, SERVER};
use crate::exception::{Outcome, Stop, all, failed};
use crate::print::joined;
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, switch, unparsed, value};
use crate::{java, say};

const SYNTAX: Syntax = Syntax {
    name: "kafka-acls",
    about: "Lists, adds and removes ACLs. Options for resources, principals, hosts and operations may be repeated.",
    flags: &[
        SERVER,
        CONTROLLER,
        COMMAND_CONFIG.optional_value(),
        switch("list", "Print the ACLs of the resources, or all."),
        switch("add", "Add ACLs."),
        switch("remove", "Remove ACLs; without a principal, all of the resources."),
        switch("force", "Do not ask before removing."),
        value("topic", "NAME", "A topic; * stands for all."),
        value("group", "ID", "A group; * stands for all."),
        switch("cluster", "The cluster."),
        value("transactional-id", "ID", "A transactional id; * stands for all."),
        value("delegation-token", "ID", "A delegation token; * stands for all."),
        value("user-principal", "User:NAME", "A user, as the owner of tokens."),
        value(
            "resource-pattern-type",
            "TYPE",
            "literal (the default) or prefixed; to list and remove, also any or match.",
        ),
        value("allow-principal", "User:NAME", "Who may."),
        value("deny-principal", "User:NAME", "Who may not."),
        value("allow-host", "ADDRESS", "From where they may; the default is *."),
        value("deny-host", "ADDRESS", "From where they may not; the default is *."),
        value(
            "operation",
            "NAME",
            "What, such as Read, Write, Create, Describe or AlterConfigs; the default is All.",
        ),
        switch("producer", "The operations of a producer on the topics and transactional ids."),
        switch("idempotent", "With --producer: also IdempotentWrite on the cluster."),
        switch("consumer", "The operations of a consumer on the topics and groups."),
        value("principal", "User:NAME", "With --list: only the ACLs of this principal.").optional_value(),
    ],
};

/// The resources of an ACL, or a filter for them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Pattern<'a> {
    resource_type: ResourceType,
    name: &'a str,
    pattern_type: PatternType,
}

/// An ACL without its resources.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Entry<'a> {
    principal: &'a str,
    host: &'a str,
    operation: AclOperation,
    permission_type: PermissionType,
}

type Entries<'a> = BTreeMap<Pattern<'a>, BTreeSet<Entry<'a>>>;

const CLUSTER: Pattern<'_> =
    Pattern { resource_type: ResourceType::Cluster, name: CLUSTER_NAME, pattern_type: PatternType::Literal };

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse(words)?;
    let action = check(&options)?;
    let done = connect::run(async {
        let admin = connect::admin(&options)?;
        match action {
            "list" => list(&admin, &options).await,
            "add" => add(&admin, &options).await,
            _ => remove(&admin, &options).await,
        }
    });
    done.map_err(|stop| {
        stop.caught(|exception| {
            say!("Error while executing ACL command: {}", exception.message);
            Stop::Exit(1)
        })
    })
}

fn check(options: &Options) -> Outcome<&'static str> {
    match options.count(&[SERVER.name, CONTROLLER.name]) {
        0 => {
            return Err(
                options.usage("One of --bootstrap-server or --bootstrap-controller must be specified")
            );
        }
        1 => {}
        _ => {
            return Err(
                options.usage("Only one of --bootstrap-server or --bootstrap-controller must be specified")
            );
        }
    }
    let action = options.action(&["add", "remove", "list"], "--list, --add, --remove. ")?;
    options.exclude(
        "list",
        &["producer", "consumer", "allow-host", "allow-principal", "deny-host", "deny-principal"],
    )?;
    for role in ["producer", "consumer"] {
        options.exclude(role, &["operation", "deny-principal", "deny-host"])?;
    }
    let needs = [
        ("principal", "list", "The --principal option is only available if --list is set"),
        ("producer", "topic", "With --producer you must specify a --topic"),
        ("idempotent", "producer", "The --idempotent option is only available if --producer is set"),
    ];
    if let Some((.., message)) =
        needs.iter().find(|(flag, needed, _)| options.has(flag) && !options.has(needed))
    {
        return Err(options.usage(message));
    }
    let has_others = !options.has("producer") && options.count(&["cluster", "transactional-id"]) > 0;
    if options.has("consumer") && (options.count(&["topic", "group"]) < 2 || has_others) {
        return Err(options.usage(
            "With --consumer you must specify a --topic and a --group and no --cluster or --transactional-id option should be \
             specified.",
        ));
    }
    Ok(action)
}

impl std::fmt::Display for Pattern<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "ResourcePattern(resourceType={}, name={}, patternType={})",
            self.resource_type, self.name, self.pattern_type
        )
    }
}

impl std::fmt::Display for Entry<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { principal, host, operation, permission_type } = self;
        write!(
            f,
            "(principal={principal}, host={host}, operation={operation}, permissionType={permission_type})"
        )
    }
}

impl Pattern<'_> {
    fn filter(self) -> AclFilter {
        let Self { resource_type, name, pattern_type } = self;
        AclFilter { resource_type, resource_name: Some(name.to_owned()), pattern_type, ..AclFilter::EVERY }
    }

    fn acl(self, Entry { principal, host, operation, permission_type }: Entry<'_>) -> Acl {
        let Self { resource_type, name, pattern_type } = self;
        let (resource_name, principal, host) = (name.to_owned(), principal.to_owned(), host.to_owned());
        Acl { resource_type, pattern_type, resource_name, principal, host, operation, permission_type }
    }
}

fn lines<'a>(entries: impl IntoIterator<Item = &'a Entry<'a>>) -> String {
    joined(entries.into_iter().map(|entry| format!("\t{entry}")), "\n")
}

fn pattern_type(options: &Options) -> Outcome<PatternType> {
    let name = options.one("resource-pattern-type")?.unwrap_or("literal");
    PatternType::from_name(name).ok_or_else(|| unparsed("resource-pattern-type", name))
}

fn patterns(options: &Options) -> Outcome<BTreeSet<Pattern<'_>>> {
    let pattern_type = pattern_type(options)?;
    let flags = [
        ("topic", ResourceType::Topic),
        ("group", ResourceType::Group),
        ("transactional-id", ResourceType::TransactionalId),
        ("delegation-token", ResourceType::DelegationToken),
        ("user-principal", ResourceType::User),
    ];
    let mut patterns = BTreeSet::new();
    for (flag, resource_type) in flags {
        patterns.extend(options.all(flag).into_iter().map(|name| Pattern {
            resource_type,
            name: name.trim(),
            pattern_type,
        }));
    }
    if pattern_type == PatternType::Literal && options.count(&["cluster", "idempotent"]) > 0 {
        patterns.insert(CLUSTER);
    }
    Ok(patterns)
}

fn principals<'a>(options: &'a Options, flag: &str) -> Outcome<BTreeSet<&'a str>> {
    options.all(flag).into_iter().map(java::principal).collect()
}

/// An entry for each principal, host and operation.
fn entries<'a>(options: &'a Options, operations: &[AclOperation]) -> Outcome<BTreeSet<Entry<'a>>> {
    let mut entries = BTreeSet::new();
    for (word, permission_type) in [("allow", PermissionType::Allow), ("deny", PermissionType::Deny)] {
        let hosts = Some(options.all(&format!("{word}-host")))
            .filter(|hosts| !hosts.is_empty())
            .unwrap_or(vec![WILDCARD]);
        for principal in principals(options, &format!("{word}-principal"))? {
            for host in hosts.iter().map(|host| host.trim()) {
                entries.extend(operations.iter().map(|&operation| Entry {
                    principal,
                    host,
                    operation,
                    permission_type,
                }));
            }
        }
    }
    Ok(entries)
}

/// The operations that the options ask for on resources of a type; `None` if their roles have nothing to do with these.
fn operations(options: &Options, resource_type: ResourceType) -> Option<Vec<AclOperation>> {
    if options.count(&["producer", "consumer"]) == 0 {
        let named = options
            .all("operation")
            .into_iter()
            .map(|name| AclOperation::from_name(name.trim()).unwrap_or(Unknown));
        return Some(if options.has("operation") { named.collect() } else { vec![All] });
    }
    let of_roles: [(&str, ResourceType, &[AclOperation]); 5] = [
        ("producer", ResourceType::Topic, &[Write, Describe, Create]),
        ("producer", ResourceType::TransactionalId, &[Write, Describe]),
        ("idempotent", ResourceType::Cluster, &[IdempotentWrite]),
        ("consumer", ResourceType::Topic, &[Read, Describe]),
        ("consumer", ResourceType::Group, &[Read]),
    ];
    let needed = of_roles.into_iter().filter(|(role, of, _)| options.has(role) && *of == resource_type);
    Some(needed.flat_map(|(.., operations)| operations).copied().collect())
        .filter(|all: &Vec<_>| !all.is_empty())
}

fn supported(resource_type: ResourceType) -> &'static [AclOperation] {
    match resource_type {
        ResourceType::Topic => {
            &[All, Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs]
        }
        ResourceType::Group => &[All, Read, Delete, Describe, DescribeConfigs, AlterConfigs],
        ResourceType::Cluster => {
            &[All, Create, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite]
        }
        ResourceType::TransactionalId => &[All, Write, Describe, TwoPhaseCommit],
        ResourceType::DelegationToken => &[All, Describe],
        ResourceType::User | ResourceType::Any | ResourceType::Unknown => {
            &[All, CreateTokens, DescribeTokens]
        }
    }
}

/// What the options add or remove.
fn wanted(options: &Options) -> Outcome<Entries<'_>> {
    let mut patterns = patterns(options)?;
    if patterns.is_empty() {
        return Err(options.usage(
            "You must provide at least one resource: --topic <topic> or --cluster or --group <group> or --delegation-token \
             <Delegation Token ID>",
        ));
    }
    patterns.extend(options.has("idempotent").then_some(CLUSTER));
    let mut wanted = Entries::new();
    for pattern in patterns {
        let Some(operations) = operations(options, pattern.resource_type) else { continue };
        let (entries, supported) = (entries(options, &operations)?, supported(pattern.resource_type));
        if entries.iter().any(|entry| !supported.contains(&entry.operation)) {
            let (resource_type, supported) = (pattern.resource_type, joined(supported, ", "));
            return Err(
                options.usage(format!("ResourceType {resource_type} only supports operations [{supported}]"))
            );
        }
        wanted.insert(pattern, entries);
    }
    Ok(wanted)
}

async fn add(admin: &Admin, options: &Options) -> Outcome {
    let pattern_type = pattern_type(options)?;
    if matches!(pattern_type, PatternType::Any | PatternType::Match) {
        return Err(options.usage(format!(
            "A '--resource-pattern-type' value of '{pattern_type}' is not valid when adding acls."
        )));
    }
    let wanted = wanted(options)?;
    if wanted.values().any(BTreeSet::is_empty) {
        return Err(options
            .usage("You must specify one of: --allow-principal, --deny-principal when trying to add ACLs."));
    }
    connect::reach(admin, "describeAcls").await?;
    for (pattern, entries) in wanted {
        let existing = admin.describe_acls(&pattern.filter()).await?;
        let (old, new): (Vec<_>, Vec<_>) =
            entries.into_iter().partition(|entry| existing.contains(&pattern.acl(*entry)));
        old.iter().for_each(|entry| say!("Acl (pattern={pattern}, entry={entry}) already exists."));
        if !new.is_empty() {
            say!("Adding ACLs for resource `{pattern}`: \n {}\n", lines(&new));
            all(admin.create_acls(&new.iter().map(|entry| pattern.acl(*entry)).collect::<Vec<_>>()).await?)?;
        }
    }
    Ok(())
}

async fn remove(admin: &Admin, options: &Options) -> Outcome {
    for (pattern, entries) in wanted(options)? {
        let question = match entries.is_empty() {
            true => {
                format!("Are you sure you want to delete all ACLs for resource filter `{pattern}`? (y/n)")
            }
            false => format!(
                "Are you sure you want to remove ACLs: \n {}\n from resource filter `{pattern}`? (y/n)",
                lines(&entries)
            ),
        };
        if !options.has("force") && !is_confirmed(&question)? {
            continue;
        }
        connect::reach(admin, "deleteAcls").await?;
        if entries.is_empty() {
            admin.delete_acls(&pattern.filter()).await?;
        }
        for Entry { principal, host, operation, permission_type } in entries {
            let (principal, host) = (Some(principal.to_owned()), Some(host.to_owned()));
            admin
                .delete_acls(&AclFilter { principal, host, operation, permission_type, ..pattern.filter() })
                .await?;
        }
    }
    Ok(())
}

fn is_confirmed(question: &str) -> Outcome<bool> {
    say!("{question}");
    match std::io::stdin().lines().next() {
        Some(Ok(answer)) => Ok(answer.trim().eq_ignore_ascii_case("y")),
        _ => Err(failed("There is no answer on standard input; --force removes without asking.")),
    }
}

async fn list(admin: &Admin, options: &Options) -> Outcome {
    let (patterns, principals) = (patterns(options)?, principals(options, "principal")?);
    let filters = if patterns.is_empty() {
        vec![AclFilter::EVERY]
    } else {
        patterns.into_iter().map(Pattern::filter).collect()
    };
    connect::reach(admin, "describeAcls").await?;
    let mut acls = Vec::new();
    for filter in &filters {
        acls.extend(admin.describe_acls(filter).await?);
    }
    if principals.is_empty() {
        print(acls.iter());
    }
    for principal in principals {
        say!("ACLs for principal `{principal}`");
        print(acls.iter().filter(|acl| acl.principal == principal));
    }
    Ok(())
}

fn print<'a>(acls: impl Iterator<Item = &'a Acl>) {
    let mut by_pattern = Entries::new();
    for acl in acls {
        let pattern = Pattern {
            resource_type: acl.resource_type,
            name: &acl.resource_name,
            pattern_type: acl.pattern_type,
        };
        let entry = Entry {
            principal: &acl.principal,
            host: &acl.host,
            operation: acl.operation,
            permission_type: acl.permission_type,
        };
        by_pattern.entry(pattern).or_default().insert(entry);
    }
    by_pattern
        .iter()
        .for_each(|(pattern, entries)| say!("Current ACLs for resource `{pattern}`:\n{}\n", lines(entries)));
}
