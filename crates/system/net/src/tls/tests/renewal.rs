//! Certificates that change while a listener runs.

use super::fixture::*;

#[tokio::test]
async fn connections_after_a_renewal_see_the_new_certificate() {
    let (first, second) = (Authority::new("first-ca"), Authority::new("second-ca"));
    let more = [("ssl.client.auth", "requested")];
    let of = |authority: &Authority| {
        settings(Some(&authority.issue("kafka1", &["localhost"])), Some(&authority.pem), &more)
    };
    let tls = server_tls(of(&first));
    let running = listen(Some(tls.clone())).await;
    let old = client_tls(settings(None, Some(&first.pem), &[]));
    assert!(ask(&running.address, &old).await.is_ok());
    tls.certificates().renew(of(&second)).expect("only the stores differ");
    assert!(ask(&running.address, &old).await.is_err(), "not resumed either");
    let new = client_tls(settings(None, Some(&second.pem), &[]));
    assert!(ask(&running.address, &new).await.is_ok());
    old.certificates().renew(settings(None, Some(&second.pem), &[])).expect("only the trust store differs");
    assert!(ask(&running.address, &old).await.is_ok());
}

#[test]
fn a_renewal_cannot_stop_the_check_of_clients_or_make_another_node() {
    let authority = Authority::new("ca");
    let node = |name: &str, hosts: &[&str]| authority.issue(name, hosts);
    let required = [("ssl.client.auth", "required")];
    let present = node("kafka1", &["a.example.com", "b.example.com"]);
    let tls = server_tls(settings(Some(&present), Some(&authority.pem), &required));
    let refused = |own: &_, trusted: Option<&str>, more: &[(&str, &str)]| {
        tls.certificates().renew(settings(Some(own), trusted, more)).expect_err("it is refused").to_string()
    };
    let trusted = Some(&*authority.pem);
    let error = refused(&present, trusted, &[]);
    assert!(error.starts_with("ssl.client.auth: it cannot change while the node runs"), "{error}");
    let error = refused(&present, None, &required);
    assert!(error.starts_with("ssl.truststore.location: a store cannot be removed"), "{error}");
    let error = refused(&node("kafka2", &["a.example.com", "b.example.com"]), trusted, &required);
    assert!(error.contains("is for kafka2, the present one for kafka1"), "{error}");
    let error = refused(&node("kafka1", &["a.example.com"]), trusted, &required);
    assert!(error.contains("is not for b.example.com"), "{error}");
    let allowed = [required[0], ("ssl.allow.dn.changes", "true"), ("ssl.allow.san.changes", "true")];
    tls.certificates()
        .renew(settings(Some(&node("kafka2", &["c.example.com"])), trusted, &allowed))
        .expect("it is allowed");
}

#[test]
fn a_file_that_changes_is_read_again() {
    let authority = Authority::new("ca");
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("node.pem");
    let write = |hosts: &[&str]| {
        let node = authority.issue("kafka1", hosts);
        std::fs::write(&path, format!("{}{}", node.key, node.certificates)).unwrap();
    };
    write(&["a.example.com"]);
    let location = path.to_str().unwrap();
    let tls = server_tls(settings(
        None,
        None,
        &[("ssl.keystore.type", "PEM"), ("ssl.keystore.location", location)],
    ));
    assert_eq!(tls.certificates().renew_changed_files(), Ok(false));
    // Longer: the file's time alone may not tell two writes apart.
    write(&["a.example.com", "another-host.example.com"]);
    assert_eq!(tls.certificates().renew_changed_files(), Ok(true));
    assert_eq!(tls.certificates().renew_changed_files(), Ok(false));
    std::fs::write(&path, "-----BEGIN nothing").unwrap();
    let error = tls.certificates().renew_changed_files().unwrap_err().to_string();
    assert!(error.contains("node.pem: the PEM is corrupt"), "{error}");
}

#[test]
fn a_secret_of_kubernetes_is_a_key_store_that_a_swap_of_links_renews() {
    let authority = Authority::new("ca");
    let directory = tempfile::tempdir().unwrap();
    let at = |name: &str| directory.path().join(name);
    let swap = |version: &str, hosts: &[&str]| {
        let node = authority.issue("kafka1", hosts);
        std::fs::create_dir(at(version)).unwrap();
        std::fs::write(at(version).join("tls.key"), node.key.trim_end()).unwrap();
        std::fs::write(at(version).join("tls.crt"), node.certificates).unwrap();
        std::os::unix::fs::symlink(version, at("..new")).unwrap();
        std::fs::rename(at("..new"), at("..data")).unwrap();
    };
    swap("..1", &["a.example.com"]);
    for name in ["tls.key", "tls.crt"] {
        std::os::unix::fs::symlink(format!("..data/{name}"), at(name)).unwrap();
    }
    let store = [("ssl.keystore.type", "PEM"), ("ssl.keystore.location", directory.path().to_str().unwrap())];
    let tls = server_tls(settings(None, None, &store));
    assert_eq!(tls.certificates().renew_changed_files(), Ok(false));
    swap("..2", &["a.example.com", "another-host.example.com"]);
    assert_eq!(tls.certificates().renew_changed_files(), Ok(true));
}
