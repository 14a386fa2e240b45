//! The pages for ACLs, users and quotas. The ACL page also tells whether a user may perform an operation, and which ACL decides.

use maud::html;
use terminal::failure::Failure;
use terminal::output::Value;
use types::ErrorCode;

use super::{text, topic};
use crate::changes::{Field, Kind, OPERATION, RESOURCE, with_resource};
use crate::command::Command;
use crate::html::{Named, Page, Place, Table, form};
use crate::query::Query;
use crate::visit::{Link, Visit};

const QUESTION: [Field; 6] = [
    Field::new("user", "User", Kind::Text).required(),
    OPERATION,
    Field::new("host", "From address", Kind::Text),
    Field::new("member-of", "Member of the group", Kind::Text),
    RESOURCE,
    Field::new("name", "Name", Kind::Text),
];

pub(super) fn page(visit: &Visit) -> Page {
    let tabs = [
        ("ACLs", "/acls"),
        ("Users", "/users"),
        ("Teams", "/teams"),
        ("Usage", "/usage"),
        ("Quotas", "/quotas"),
        ("Audit trail", "/audit"),
    ];
    let mut page = Page::new(Place::Access, "Access");
    page.tabs = tabs.map(|(text, path)| visit.link(text, path)).into();
    page
}

pub(crate) fn acls(visit: &Visit) -> Result<Page, Failure> {
    let mut page = page(visit);
    page.actions.extend(additions(visit, ""));
    page.more_actions.extend(visit.change(
        "Allow a Kafka Streams application",
        "allow-streams",
        &Query::default(),
    ));
    add(&mut page, visit, &Command::new("acl list"), &QUESTION, &visit.query);
    Ok(page)
}

pub(crate) fn of_topic(visit: &Visit) -> Result<Page, Failure> {
    let mut page = topic::page(visit)?;
    let topic = visit.topic()?;
    let asked = visit.query.clone().with("resource", "topic").with("name", topic);
    page.actions.splice(..0, additions(visit, topic));
    add(&mut page, visit, &Command::new("acl list").option("topic", [topic]), &QUESTION[..4], &asked);
    Ok(page)
}

/// The links to the forms that add ACLs, with `topic` filled in.
fn additions(visit: &Visit, topic: &str) -> Vec<Link> {
    let all = [
        ("Allow reading", "allow-reading", "topic"),
        ("Allow writing", "allow-writing", "topic"),
        ("Add an ACL", "add-acl", "name"),
    ];
    all.into_iter()
        .filter_map(|(text, change, field)| visit.change(text, change, &Query::of(field, topic)))
        .collect()
}

/// Adds two parts to the page: the ACLs that the command `list` finds, and the form "May a user do this?" with its answer.
fn add(page: &mut Page, visit: &Visit, list: &Command, fields: &[Field], asked: &Query) {
    let mut listed = visit.run(list);
    let is_open = |failure: &Failure| {
        failure.each().iter().any(|(code, _)| *code == ErrorCode::SecurityDisabled.name())
    };
    page.data("has_authorizer", !listed.failure.as_ref().is_some_and(is_open));
    if listed.failure.as_ref().is_some_and(is_open) {
        for actions in [&mut page.actions, &mut page.more_actions] {
            actions.retain(|action| {
                !action.href.contains("/change/allow-") && !action.href.contains("/change/add-acl")
            });
        }
        return page
            .html(html! { p.empty { "This cluster has no authorizer: every client may do everything." } });
    }
    page.html(form::find(visit, "Find ACLs by user or name", html! {}));
    let is_found = form::finder(visit);
    let is_for_a_user = visit.query.text("find").trim().to_lowercase().starts_with("user:");
    listed.retain(|acl| {
        let principal = text(acl, "principal");
        is_found(&principal) || is_found(&text(acl, "name")) || is_for_a_user && principal == "User:*"
    });
    let delete = |row: &Value| {
        let given = Query::of("user", text(row, "principal"))
            .with("permission", text(row, "permission").to_lowercase())
            .with("host", text(row, "host"))
            .with("operation", text(row, "operation").to_lowercase())
            .with("resource", text(row, "resource_type").to_lowercase().replace('_', "-"))
            .with("name", text(row, "name"))
            .with("prefix", if text(row, "pattern") == "PREFIXED" { "on" } else { "" });
        // A row gets the link "Delete" only if the deletion form offers the row's operation and resource type as choices. The form cannot
        // preselect a value that it does not offer, so it would otherwise propose to delete a different ACL.
        let is_possible =
            OPERATION.allows(given.text("operation")) && RESOURCE.allows(given.text("resource"));
        visit.change("Delete", "delete-acl", &given).into_iter().filter(|_| is_possible).collect()
    };
    page.result(
        visit,
        &listed,
        Table::new(
            "acls",
            Named::Nothing,
            if visit.query.has("find") { "No ACL matches." } else { "There are no ACLs." },
        )
        .with(&delete),
    );
    page.heading("Check a permission");
    page.html(html! {
        form.card action={ (visit.href(&visit.path)) "#answer" } {
            div.fields { @for field in fields { (form::field(field, asked)) } }
            button.primary { "Ask" }
        }
        div #answer {}
    });
    if let Some(user) = asked.get("user") {
        let why = Command::new("acl why")
            .arguments([user, asked.text("operation")])
            .option("host", asked.get("host"))
            .option("member-of", asked.get("member-of"));
        page.result(visit, &visit.run(&with_resource(why, asked)), Table::new("answer", Named::Nothing, ""));
    }
}

pub(crate) fn users(visit: &Visit) -> Result<Page, Failure> {
    let mut page = page(visit);
    page.actions.extend(visit.change("Create a user", "create-user", &Query::default()));
    let actions = |row: &Value| {
        let given = Query::of("user", text(row, "name"));
        let acls =
            visit.link("ACLs", format!("/acls{}", Query::of("find", format!("User:{}", text(row, "name")))));
        let changes = [
            visit.change("Set the password", "set-user", &given).filter(|_| !is_twin(given.text("user"))),
            visit.change("Delete", "delete-user", &given),
        ];
        [acls].into_iter().chain(changes.into_iter().flatten()).collect()
    };
    let table = Table::new("users", Named::Nothing, "No such user has SCRAM credentials.").with(&actions);
    page.html(form::find(visit, "Find users by name", html! {}));
    let mut listed = visit.run(&Command::new("user list"));
    let is_found = form::finder(visit);
    listed.retain(|user| is_found(&text(user, "name")));
    page.result(visit, &listed, table);
    Ok(page)
}

/// Whether the commands that set passwords and quotas would read this name as another one. Its row can then only be deleted.
fn is_twin(name: &str) -> bool {
    name.trim() != name || name.starts_with("User:")
}

pub(crate) fn quotas(visit: &Visit) -> Result<Page, Failure> {
    let mut page = page(visit);
    page.actions.extend(visit.change("Set a quota", "set-quota", &Query::default()));
    let actions = |row: &Value| {
        let mut given = Query::of("quota", text(row, "key"));
        for kind in ["user", "client-id", "ip"] {
            match row.at("entity").and_then(|entity| entity.at(kind)) {
                Some(Value::Null) => given = given.with(kind, "*"),
                // The quota form reads `*` as the default entity, and an empty name as no entity. A row whose entity really has one of
                // these names therefore gets no links.
                Some(name) if matches!(name.plain().trim(), "*" | "User:*" | "") => return Vec::new(),
                Some(name) => given = given.with(kind, name.plain()),
                None => {}
            }
        }
        let remove = visit.change("Remove", "unset-quota", &given);
        let is_exact = !given.pairs().any(|(_, name)| is_twin(name));
        visit
            .change("Change", "set-quota", &given.with("value", text(row, "value")))
            .filter(|_| is_exact)
            .into_iter()
            .chain(remove)
            .collect()
    };
    let table = Table::new("quotas", Named::Nothing, "There are no quotas.").with(&actions);
    page.result(visit, &visit.run(&Command::new("quota describe")), table);
    Ok(page)
}
