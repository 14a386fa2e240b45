//! Schemas, at the registries of nodes.

use super::Site;
use crate::commands::ports;

const MONEY: &str = r#"{"type":"record","name":"Money","fields":[{"name":"cents","type":"long"}]}"#;

fn with_registry() -> Site {
    let address = ports::reserve().to_string();
    let mut site = Site::start(&["--registry", &format!("--override=milena.registry.listener={address}")]);
    site.options = vec!["--registry".into(), address];
    site
}

fn order(more: &str) -> String {
    format!(r#"{{"type":"record","name":"Order","fields":[{{"name":"total","type":"Money"}}{more}]}}"#)
}

#[test]
fn an_export_reproduces_ids_versions_references_and_settings() {
    let (site, empty) = (with_registry(), with_registry());
    site.save("gone.avsc", r#""int""#);
    site.save("money.avsc", MONEY);
    site.save("one.avsc", order(""));
    site.save("two.avsc", order(r#",{"name":"note","type":"string","default":"it's"}"#));
    site.save("item.proto", "syntax = \"proto3\";\n\nmessage Item {\n  string name = 1;\n}\n");
    site.save("page.json", r#"{"type":"object"}"#);
    for line in [
        "register gone gone.avsc",
        "delete gone --permanent --yes",
        "register z-money money.avsc",
        "register orders-value one.avsc --reference Money=z-money",
        "register orders-value two.avsc --reference Money=z-money",
        "delete orders-value --version 1",
        "register :.lab:items item.proto",
        "set :.lab: --compatibility none",
        "register pages page.json",
        "set pages --policy lenient",
        "set z-money --mode readonly",
        "set --global --compatibility full",
    ] {
        site.done(&format!("schema {line}"));
    }
    let export = site.reproduce_at(&empty);
    assert!(
        export.contains("schema: |\n          syntax = \"proto3\";\n") && !export.contains("_schemas"),
        "{export}"
    );
    let list = "schema list --versions --deleted";
    assert_eq!(empty.done(list), site.done(list));
    // The import has ended.
    empty.save("new.avsc", r#""long""#);
    empty.done("schema register new new.avsc");

    let taken = "schemas:\n- subject: other\n  versions:\n  - {version: 1, id: 2, schema: '\"bytes\"'}";
    empty.apply(
        taken,
        "",
        2,
        "c.yaml:4: the schema with the id 2 conflicts with version 1 of subject z-money",
    );
    empty.apply("schemas: [{subject: z-money, compatibility: NONE}]", "", 2, "has the mode READONLY");
    empty.apply("schemas: []", "--prune", 0, "their mode is not READWRITE: version 1 of subject z-money\n");
}

#[test]
fn new_versions_are_checked_before_any_is_registered() {
    let site = with_registry();
    site.save("money.avsc", MONEY);
    let file = |schemas: &[String]| {
        let reference = "references: [{name: Money, subject: money, version: 1}]";
        let versions =
            String::from_iter(schemas.iter().map(|it| format!("  - {{schema: '{it}', {reference}}}\n")));
        format!(
            "schemas:\n- subject: orders\n  versions:\n{versions}- subject: money\n  versions: [{{file: money.avsc}}]\n"
        )
    };
    let [first, breaking, second] =
        ["", r#",{"name":"id","type":"long"}"#, r#", {"name": "id", "type": "long", "default": 0}"#]
            .map(order);
    site.apply(
        &file(&[first.clone(), breaking]),
        "",
        4,
        "c.yaml:5: the schema cannot follow version 1 of subject orders",
    );
    site.apply(&file(&[first.replace("Money", "Mony")]), "", 2, "error[schema]: c.yaml:4: ");
    let unknown = file(std::slice::from_ref(&first)).replace("version: 1", "version: 2");
    site.apply(&unknown, "", 2, "c.yaml:4: the reference to version 2 of money");
    assert_eq!(site.done("schema list -o name"), "");

    let both = file(&[first, second.clone()]);
    site.apply(&both, "", 0, "applied 3 changes");
    site.apply(&both, "--prune", 0, "no changes");
    site.apply(
        &file(std::slice::from_ref(&second)),
        "",
        0,
        "kept without --prune: version 1 of subject orders",
    );
    assert_eq!(site.apply(&file(&[second]), "--prune", 0, "").out, "- version 1 of subject orders\n");
    site.apply("schemas: []", "--prune", 0, "applied 2 changes");
    assert_eq!(site.done("schema list -o name"), "");
    assert_eq!(site.done("schema list --deleted -o name"), "money\norders\n");
}

#[test]
fn an_export_fails_while_a_service_is_down() {
    let site = Site::start(&[]);
    for (option, section) in [("--registry", "schemas"), ("--connect", "connectors")] {
        let told = site.ends(&format!("export --timeout 2s {option} {}", ports::reserve()), 6, section);
        assert_eq!(told.out, "");
    }
}
