//! `packaging/kubernetes.yaml`: its probes and settings work with the binary.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::Stdio;

use command_line::settings;
use command_line::start_arguments::StartArguments;
use rustix::process::Signal;

use crate::commands::node::{milena, signal};

fn manifest() -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../packaging/kubernetes.yaml");
    std::fs::read_to_string(path).expect("packaging/kubernetes.yaml")
}

/// What the page `path` answers: the first line, such as `HTTP/1.1 200 OK`.
fn status_of(address: &str, path: &str) -> String {
    let mut stream = TcpStream::connect(address).expect("the pages are served");
    write!(stream, "GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n").expect("it reads");
    let mut status = String::new();
    BufReader::new(stream).read_line(&mut status).expect("it answers");
    status.trim_end().to_owned()
}

#[test]
fn the_probes_read_pages_that_the_node_has() {
    let manifest = manifest();
    let mut node =
        milena().args(["--port", "0", "--ephemeral"]).stdout(Stdio::null()).spawn().expect("it runs");
    let mut log = BufReader::new(node.stderr.take().expect("it is piped")).lines().map_while(Result::ok);
    let address = log.find_map(|line| {
        Some(
            line.trim_start()
                .strip_prefix("metrics")?
                .trim()
                .strip_prefix("http://")?
                .replace("/metrics", ""),
        )
    });
    let address = address.expect("it announces its pages");
    for (probe, path) in [("readinessProbe:", "/readyz"), ("livenessProbe:", "/livez")] {
        let asked: Vec<_> = manifest.split(probe).skip(1).collect();
        assert_eq!(asked.len(), 2, "both kinds of pods have a {probe}");
        for text in asked {
            let of_probe = text.split("volumeMounts:").next().unwrap_or_default();
            assert!(of_probe.contains(&format!("path: {path}\n")) && of_probe.contains("port: 9404\n"));
        }
        assert_eq!(status_of(&address, path), "HTTP/1.1 200 OK");
    }
    signal(&node, Signal::TERM);
    assert!(node.wait().expect("it is ours").success());
}

#[test]
fn the_settings_of_the_pods_are_valid() {
    let manifest = manifest();
    assert!(manifest.contains(&format!("image: milena:{}\n", env!("CARGO_PKG_VERSION"))));
    let pods: Vec<&str> = manifest.split("\nkind: StatefulSet\n").skip(1).collect();
    assert_eq!(pods.len(), 2);
    for pod in pods {
        let variables = pod.split("- name: KAFKA_").skip(1).map(|variable| {
            let (name, rest) = variable.split_once("\n").expect("a name");
            let value =
                rest.lines().next().and_then(|line| line.trim().strip_prefix("value: ")).expect("a value");
            (format!("KAFKA_{name}").into(), value.replace("$(POD_NAME)", "kafka-0").into())
        });
        let settings = settings::resolve(&StartArguments::default(), variables).expect("they are valid");
        assert!(settings.warnings.is_empty(), "{:?}", settings.warnings);
        assert_eq!(settings.config.client_listener().port, 9092);
    }
}
