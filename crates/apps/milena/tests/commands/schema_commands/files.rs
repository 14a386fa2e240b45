//! Schema files as people save them, and their imports.

use super::{Site, order};

#[test]
fn encodings_and_comments_make_no_new_version() {
    let site = Site::start(&[]);
    let proto = "syntax = \"proto3\";\r\nmessage A { int32 n = 1; }";
    for (name, schema) in [("AVRO", &*order("")), ("JSON", r#"{"type":"object"}"#), ("PROTOBUF", proto)] {
        let text = format!("\u{feff}// Größe\r\n{schema} /* end */\r\n");
        for content in
            [schema.into(), text.encode_utf16().flat_map(u16::to_le_bytes).collect(), text.into_bytes()]
        {
            site.save("schema.txt", content);
            assert_eq!(
                site.done(&format!("schema register {name} schema.txt -o template={{type}}{{version}}")),
                format!("{name}1\n")
            );
        }
    }
    let wrong_default = order(r#",{"name":"n","type":"int","default":"a"}"#);
    for content in ["", "{", r#"{"type":"string"}"#, "message {", &"[".repeat(100_000), &wrong_default] {
        site.save("wrong", content);
        site.refused("schema register s wrong", 2, "error[schema]: wrong: ");
    }
}

#[test]
fn imports_of_all_types_become_references() {
    let site = Site::start(&[]);
    site.save("app/order.avsc", order(r#",{"name":"price","type":"Money"}"#));
    site.save(
        "lib/x/m.avsc",
        r#"{"type":"record","name":"shop.Money","fields":[{"name":"cents","type":"int"}]}"#,
    );
    site.save(
        "app/order.proto",
        r#"syntax = "proto3"; import "x/m.proto"; message Order { int32 id = 1; Money price = 2; }"#,
    );
    site.save("lib/x/m.proto", r#"syntax = "proto3"; message Money { int32 cents = 1; }"#);
    site.save("app/order.json", r#"{"properties":{"price":{"$ref":"../lib/x/m.json"}}}"#);
    site.save("lib/x/m.json", r#"{"properties":{"cents":{"type":"integer"}}}"#);
    site.save("wrong", r#"{"id":1,"price":{"cents":true}}"#);
    for (kind, import) in [("avsc", "shop.Money"), ("proto", "x/m.proto"), ("json", "x/m.json")] {
        let register = format!("schema register {kind}-value app/order.{kind}");
        site.refused(&register, 2, "--include");
        for options in ["-I lib --dry-run", "-I lib"] {
            assert_eq!(
                site.done(&format!("{register} {options} -o name")),
                format!("{import}\n{kind}-value\n")
            );
        }
        assert!(site.done(&register).contains("already registered"));
        assert!(site.done(&format!("schema diff {kind}-value app/order.{kind} -I lib")).contains("the same"));
        let record = "{\"id\":1,\"price\":{\"cents\":5}}\n";
        site.produce(&format!("{kind} --schema"), record);
        site.refused(&format!("produce {kind} --schema wrong"), 2, "cents");
        site.produce(&format!("{kind} --schema --csv"), "id,price\n1,\"{\"\"cents\"\":5}\"\n");
        assert_eq!(site.done(&format!("consume {kind} -c 1 -e --decode")), record);
        site.refused(&format!("schema delete {import}"), 4, &format!("version 1 of {kind}-value refers to"));
    }
    site.done("schema register other app/order.proto --reference x/m.proto=x/m.proto:1");

    // The import alone would be accepted.
    site.done("schema set shop.Money --compatibility none");
    site.save(
        "lib/x/m.avsc",
        r#"{"type":"record","name":"shop.Money","fields":[{"name":"euros","type":"int"}]}"#,
    );
    site.refused("schema register avsc-value app/order.avsc -I lib", 4, "euros");
    assert_eq!(site.done("schema get shop.Money -o template={version}"), "1\n");
    site.save("lib/x/m.proto", r#"import "order.proto";"#);
    site.refused("schema register s app/order.proto -I lib", 2, "closes a circle");
}

#[test]
fn imports_stay_in_the_context_of_their_subject() {
    let site = Site::start(&[]);
    site.save("order.avsc", order(r#",{"name":"size","type":"Size"}"#));
    site.save("size.avsc", r#"{"type":"enum","name":"shop.Size","symbols":["S"]}"#);
    for context in [":.lab:", ""] {
        let outcomes = site
            .done(&format!("schema register {context}t-value order.avsc -o template={{name}}={{outcome}}"));
        assert_eq!(outcomes, format!("{context}shop.Size=registered\n{context}t-value=registered\n"));
        site.refused(
            &format!("schema delete {context}shop.Size"),
            4,
            &format!("of {context}t-value refers to"),
        );
    }
}

#[test]
fn a_changed_import_is_judged_with_the_options_of_the_subject() {
    let site = Site::start(&[]);
    site.save("order.json", r#"{"type":"object","properties":{"price":{"$ref":"m.json"}}}"#);
    let money = |properties: &str| {
        site.save("m.json", format!(r#"{{"type":"object","properties":{{{properties}}}}}"#))
    };
    let register = "schema register s order.json";
    money("");
    site.done(register);
    site.done("schema set m.json --compatibility none");
    money(r#""cents":{"type":"integer"}"#);
    site.refused(register, 4, "cents");
    site.refused(register, 4, "--policy lenient");
    assert_eq!(
        site.done("schema set s --policy lenient"),
        "s: compatibilityPolicy set from STRICT to LENIENT\n"
    );
    site.done(register);

    money(r#""cents":{"type":"string"}"#);
    site.configure("s", r#"{"compatibilityGroup":"major","overrideMetadata":{"properties":{"major":"2"}}}"#);
    site.ends("schema check s order.json", 1, "only the registry can tell");
    assert!(site.ends(register, 0, "only the registry can tell").out.contains("s: registered as version 3"));
}

#[test]
fn usual_mistakes_in_a_file_are_named() {
    let site = Site::start(&[]);
    for (schema_type, content, words) in [
        ("avro", &*order(r#",{"name":"n","type":"integer"}"#), "boolean, int, long"),
        ("avro", &order(r#",{"name":"n","type":"array","items":"int"}"#), "an object of its own"),
        ("avro", &order(","), "no comma before"),
        ("json", r#"{"schemaType":"JSON","schema":"{}"}"#, "jq -r .schema"),
        ("protobuf", "message A { optional google.protobuf.Timestamp at = 1; }", "nor imported"),
    ] {
        site.save("wrong", content);
        site.refused(&format!("schema register s wrong --type {schema_type}"), 2, words);
    }
}

#[test]
fn a_neighbour_is_found_by_its_path_in_the_project_but_no_file_above_the_folder() {
    let site = Site::start(&[]);
    site.save("shop/v1/money.proto", "message Money {}");
    site.save("shop/v1/order.proto", r#"import "shop/v1/money.proto";"#);
    assert_eq!(site.done("schema register s shop/v1/order.proto -o name"), "shop/v1/money.proto\ns\n");
    site.save("shop/v2/order.proto", r#"import "shop/v1/money.proto";"#);
    site.refused("schema register t shop/v2/order.proto", 2, "--include");
}
