//! Which registry a command asks, and as whom.

use super::Site;
use crate::commands::node::{milena, run};
use crate::commands::ports;
use crate::polling::pause;

#[test]
fn options_come_before_the_variable_and_the_current_context() {
    let folder = tempfile::tempdir().expect("a temporary directory");
    let [broker, option, variable, context, file] = [(); 5].map(|()| ports::reserve().to_string());
    std::fs::write(folder.path().join("file"), format!("schema.registry.url=http://{file}\nmax.retries=0"))
        .expect("written");
    let ask = |line: &str, variable: &str| {
        let mut command = milena();
        command
            .current_dir(folder.path())
            .env("XDG_CONFIG_HOME", folder.path())
            .env("MILENA_REGISTRY", variable);
        run(command.args(line.split(' ')))
    };
    assert_eq!(
        ask(&format!("ctx set c -b {broker} --registry {context} --command-config file"), "").code,
        Some(0)
    );
    assert_eq!(ask("ctx use c", "").code, Some(0));
    for (options, of_shell, expected) in [
        (&*format!("--registry {option}"), &*variable, &option),
        ("--versions", &variable, &variable),
        ("--context c", &variable, &context),
        ("--versions", "", &context),
        ("--command-config file", &variable, &file),
        (&format!("-b {broker} --command-config file"), "", &file),
    ] {
        let told = ask(&format!("schema list {options}"), of_shell);
        assert!(told.code == Some(6) && told.err.contains(expected), "{options}: {told:?}");
    }
}

#[test]
fn the_registry_of_the_shell_is_not_used_for_another_cluster_on_the_command_line() {
    let (site, other) = (Site::start(&[]), crate::commands::node::Node::start());
    let list = |more: &[&str]| {
        run(other.command(&["schema", "list"]).args(more).env("MILENA_REGISTRY", &site.address))
    };
    let told = list(&[]);
    assert!(told.code == Some(2) && told.err.contains("unset MILENA_REGISTRY"), "{told:?}");
    assert_eq!(list(&["--registry", &site.address]).code, Some(0));
    site.done("schema list");
}

#[test]
fn the_login_of_the_cluster_is_used_and_a_dry_run_knows_its_rights() {
    let folder = tempfile::tempdir().expect("a temporary directory");
    let password = folder.path().file_name().expect("a random name").display();
    let module = |user| {
        format!(
            "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"{user}\" password=\"{password}\""
        )
    };
    let login = |prefix, user| {
        format!(
            "{prefix}security.protocol=SASL_PLAINTEXT\n{prefix}sasl.mechanism=PLAIN\n{prefix}sasl.jaas.config={};",
            module(user)
        )
    };
    let file = folder.path().join("registry.properties");
    std::fs::write(&file, login("kafkastore.", "admin")).expect("written");
    let site = Site::start(&[
        "--override=listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
        "--override=sasl.enabled.mechanisms=PLAIN",
        "--override=sasl.mechanism.inter.broker.protocol=PLAIN",
        "--override=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "--override=super.users=User:admin",
        &format!(
            "--override=listener.name.plaintext.plain.sasl.jaas.config={} user_admin=\"{password}\" user_ann=\"{password}\";",
            module("admin")
        ),
        &format!("--override=milena.registry.config={}", file.display()),
    ]);
    ["admin", "ann"].into_iter().for_each(|user| site.save(user, login("", user)));
    site.ends("schema list", 5, "--command-config");
    site.done("topic create t --command-config admin");
    site.done("acl allow ann read --topic t --command-config admin");
    while site.done("topic list -o name --command-config ann").is_empty() {
        pause();
    }
    site.refused("schema register t-value order.avsc --command-config ann", 5, "");
    site.done("schema register t-value order.avsc --command-config admin --dry-run");
    site.done("schema register t-value order.avsc --command-config admin");
    assert_eq!(site.done("schema list --command-config ann -o template={name}"), "t-value\n");
    site.refused("schema delete t-value --command-config ann", 5, "");
    site.refused("schema set t-value --mode readonly --command-config ann", 5, "");
}
