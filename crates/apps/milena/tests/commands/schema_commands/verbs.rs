//! The life of a subject.

use super::{Site, order};

#[test]
fn a_refused_version_is_explained_and_a_mended_one_is_registered() {
    let site = Site::start(&[]);
    assert_eq!(
        site.done("schema register t-value order.avsc --dry-run"),
        "t-value: would be registered as version 1\n"
    );
    assert!(site.done("schema check t-value order.avsc").contains("has no version"));
    assert_eq!(
        site.done("schema register t-value order.avsc"),
        "t-value: registered as version 1, with id 1\n"
    );
    site.save("saved", site.done("schema get --id 1"));
    assert!(site.done("schema register t-value saved").contains("already registered as version 1"));
    site.ends("schema get t", 3, "error[no-schema]: there is no subject t; did you mean t-value?");
    site.ends("schema check t-value saved --version 7", 3, "no version 7, only 1");

    site.save("next.avsc", order(r#",{"name":"note","type":"string"}"#));
    site.refused(
        "schema register t-value next.avsc",
        4,
        "error[incompatible]: next.avsc cannot follow version 1",
    );
    let told = site.ends("schema check t-value next.avsc -o json", 4, "note");
    assert!(
        told.err.contains("hint: ") && told.out.contains("READER_FIELD_MISSING_DEFAULT_VALUE"),
        "{told:?}"
    );
    site.done("schema set t-value --compatibility forward --dry-run");
    site.ends("schema check t-value next.avsc", 4, "BACKWARD");
    site.done("schema set t-value --compatibility FORWARD");
    site.done("schema register t-value next.avsc");
    let diff = site.done("schema diff t-value");
    for part in [r#"+     {"name": "note", "type": "string"}"#, "(BACKWARD): no", "(FORWARD): yes"] {
        assert!(diff.contains(part), "{diff}");
    }
    site.done("schema set t-value --compatibility default");
    assert_eq!(
        site.done("schema list t* --versions -o template={version}{compatibility}"),
        "1BACKWARD\n2BACKWARD\n"
    );
}

#[test]
fn what_deletes_says_so_and_a_dry_run_deletes_nothing() {
    let site = Site::start(&[]);
    site.done("schema register a/ü order.avsc");
    site.done("schema set --global --mode readonly");
    for line in ["schema delete a/ü", "schema register b order.avsc", "schema set a/ü --compatibility none"]
    {
        site.refused(line, 4, "the mode READONLY");
    }
    site.done("schema set --global --mode readwrite");
    site.refused("schema set --global --mode import", 4, "has versions");
    site.ends("schema delete a/ü --permanent", 2, "error[yes]");
    site.ends(
        "schema delete a/ü --permanent --dry-run",
        0,
        "warning: this deletes 1 version of a/ü (1) permanently",
    );
    assert_eq!(
        site.ends("schema delete a/ü --version latest", 0, "can still be decoded").out,
        "a/ü: version 1 deleted\n"
    );
    site.refused("schema delete a/ü", 3, "is deleted");
    site.ends("schema set a/ü --mode import", 2, "this removes 1 deleted subject permanently");
    assert_eq!(site.done("schema list --deleted -o template={deleted}"), "true\n");
    site.done("schema delete a/ü --permanent --yes");
    site.done("schema delete a/ü --if-exists");
    site.ends("schema get --id 1", 3, "error[no-schema]");
}

#[test]
fn a_namesake_in_another_context_is_not_the_subject() {
    let site = Site::start(&[]);
    site.done("schema register :.lab:t-value order.avsc");
    site.save("input", r#"{"id":1}"#);
    site.ends("produce t --schema input", 3, "t-value");
    site.ends("schema get t-value", 3, "there is no subject t-value");
    site.refused("schema register s order.avsc --reference a=t-value", 3, "there is no subject t-value");
    for subject in ["t-value", ":.:t-value"] {
        assert!(site.done(&format!("schema check {subject} order.avsc")).contains("has no version"));
    }

    let register = "schema register t-value order.avsc";
    assert!(site.done(&format!("{register} --registry {}/contexts/.lab", site.address)).contains("already"));
    site.configure("t-value", r#"{"alias":":.lab:t-value"}"#);
    assert!(site.done(register).contains("already"));
}

#[test]
fn a_policy_does_not_weaken_the_inherited_level() {
    let site = Site::start(&[]);
    site.done("schema register s order.avsc");
    site.done("schema set --global --compatibility full");
    site.done("schema set s --policy lenient");
    assert_eq!(site.done("schema list -o template={compatibility}"), "FULL\n");
}
