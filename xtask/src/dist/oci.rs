//! The images: one layer with both programs, Kafka's commands as links, the user that runs them and their directories (OCI image specification 1.1).
//! The image `milena:VERSION` contains nothing else; `milena:VERSION-shell` also has what [`super::kafka_image`] lists.
//!
//! Both work as Kafka's official image does: `KAFKA_…` variables are keys, port 9092, data in `/var/lib/kafka/data`, a
//! configuration file in `/mnt/shared/config`, user 1000.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::archive::{gzip, sha256};
use super::calendar::rfc3339;
use super::kafka_image::{self, KafkaImage};
use super::tar::{self, Entry};
use super::{Release, kafka_commands};

/// The user id of the program, the same as in the official image.
const USER: u32 = 1000;

/// The settings for containers are in a file, because everything that a user sets overrides it. `KAFKA_…` variables here would
/// override a mounted file.
const ENVIRONMENT: [&str; 3] = [
    "MILENA_CONFIG=/etc/milena/server.properties",
    // Where users of the official image mount their file.
    "MILENA_CONFIG_MOUNT=/mnt/shared/config/server.properties",
    // The services read the variables of Confluent's and Debezium's images.
    "MILENA_SERVICE_VARIABLES=true",
];

/// The files of the layout, by path; with `shell`, those of the image with a shell.
///
/// # Errors
/// When a file of `packaging/` cannot be read.
pub fn image(release: &Release, shell: Option<&KafkaImage>) -> anyhow::Result<BTreeMap<String, Vec<u8>>> {
    let (licence, settings) = (release.packaging("../LICENSE")?, release.packaging("container.properties")?);
    let of_libraries = release.packaging("licenses.txt")?;
    let authorities = authorities();
    let users = format!("milena:x:{USER}:{USER}::/var/lib/kafka/data:/sbin/nologin\n");
    let groups = format!("milena:x:{USER}:\n");
    let common = [
        Entry::directory("etc/"),
        Entry::file("etc/group", 0o644, groups.as_bytes()),
        Entry::directory("etc/milena/"),
        Entry::file("etc/milena/server.properties", 0o644, &settings),
        Entry::file("etc/passwd", 0o644, users.as_bytes()),
        Entry::directory("etc/ssl/"),
        Entry::directory("etc/ssl/certs/"),
        Entry::file("etc/ssl/certs/ca-certificates.crt", 0o644, authorities.as_bytes()),
        Entry::directory("mnt/"),
        Entry::directory("mnt/shared/"),
        Entry::directory("mnt/shared/config/"),
        Entry::directory("opt/"),
        Entry::directory("opt/kafka/"),
        Entry::directory("opt/kafka/bin/"),
        Entry { mode: 0o1777, ..Entry::directory("tmp/") },
        Entry::directory("usr/"),
        Entry::directory("usr/bin/"),
        Entry::file("usr/bin/milena", 0o755, &release.binary),
        Entry::directory("usr/share/"),
        Entry::directory("usr/share/doc/"),
        Entry::directory("usr/share/doc/milena/"),
        Entry::file("usr/share/doc/milena/copyright", 0o644, &licence),
        Entry::file("usr/share/doc/milena/licenses.txt", 0o644, &of_libraries),
        Entry::directory("var/"),
        Entry::directory("var/lib/"),
        Entry { owner: USER, ..Entry::directory("var/lib/connect/") },
        Entry { owner: USER, ..Entry::directory("var/lib/kafka/") },
        Entry { owner: USER, ..Entry::directory("var/lib/kafka/data/") },
    ];
    let commands = kafka_commands::paths("opt/kafka/bin/", &release.kafka_commands);
    let of_worker = release.worker.iter().flat_map(|worker| {
        [
            Entry::file("usr/bin/milena-connect", 0o755, &worker.program),
            Entry::file("usr/share/doc/milena/licenses-connect.txt", 0o644, &worker.licences),
        ]
    });
    let additional = shell.into_iter().flat_map(|shell| shell.entries(USER));
    let layer = tar::archive(
        common.into_iter().chain(of_worker).chain(kafka_commands::links(&commands)).chain(additional),
        release.epoch,
    );
    let (tag, path, licences) = match shell {
        None => (release.version.clone(), "PATH=/usr/bin:/opt/kafka/bin", "Apache-2.0"),
        Some(_) => (format!("{}-shell", release.version), kafka_image::PATH, "Apache-2.0 AND GPL-2.0-only"),
    };
    // Compose files and Testcontainers replace the command of Kafka's image, and expect no entry point before it.
    let (entry_point, command) = match shell {
        None => (json!(["/usr/bin/milena"]), json!(["start"])),
        Some(_) => (json!(null), json!(["/etc/kafka/docker/run"])),
    };
    let architecture = release.architecture.to_string();
    let created = rfc3339(release.epoch);
    let packed = gzip(&layer);
    let config = encoded(&json!({
        "created": created,
        "architecture": architecture,
        "os": "linux",
        "config": {
            "User": format!("{USER}:{USER}"),
            "ExposedPorts": { "9092/tcp": {}, "9404/tcp": {} },
            "Env": [path, ENVIRONMENT[0], ENVIRONMENT[1], ENVIRONMENT[2]],
            "Entrypoint": entry_point,
            "Cmd": command,
            "Volumes": { "/var/lib/kafka/data": {} },
            "WorkingDir": "/",
            "StopSignal": "SIGTERM",
            "Labels": {
                "org.opencontainers.image.title": "Milena",
                "org.opencontainers.image.version": release.version,
                "org.opencontainers.image.licenses": licences,
            },
        },
        "rootfs": { "type": "layers", "diff_ids": [format!("sha256:{}", sha256(&layer))] },
        "history": [{ "created": created, "created_by": "cargo xtask dist" }],
    }));
    let manifest = encoded(&json!({
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.manifest.v1+json",
        "config": descriptor("application/vnd.oci.image.config.v1+json", &config),
        "layers": [descriptor("application/vnd.oci.image.layer.v1.tar+gzip", &packed)],
    }));
    let mut listed = descriptor("application/vnd.oci.image.manifest.v1+json", &manifest);
    listed["platform"] = json!({ "architecture": architecture, "os": "linux" });
    // Docker and containerd give a loaded image the second name.
    let name = format!("milena:{tag}");
    listed["annotations"] = json!({
        "org.opencontainers.image.ref.name": name,
        "io.containerd.image.name": format!("docker.io/library/{name}"),
    });
    let index = encoded(&json!({
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.index.v1+json",
        "manifests": [listed],
    }));
    let blobs = [packed, config, manifest];
    let mut files: BTreeMap<String, Vec<u8>> =
        blobs.into_iter().map(|blob| (format!("blobs/sha256/{}", sha256(&blob)), blob)).collect();
    files.insert("index.json".to_owned(), index);
    files.insert("oci-layout".to_owned(), encoded(&json!({ "imageLayoutVersion": "1.0.0" })));
    Ok(files)
}

/// The layout as one file.
pub fn archive(image: &BTreeMap<String, Vec<u8>>, epoch: u64) -> Vec<u8> {
    let directories = ["blobs/", "blobs/sha256/"].map(Entry::directory);
    let files = image.iter().map(|(path, content)| Entry::file(path, 0o644, content));
    tar::archive(directories.into_iter().chain(files), epoch)
}

fn descriptor(media_type: &str, content: &[u8]) -> Value {
    json!({ "mediaType": media_type, "digest": format!("sha256:{}", sha256(content)), "size": content.len() })
}

/// Mozilla's certificate authorities, as PEM. They come from a crate, so that two builds of one commit have the same.
fn authorities() -> String {
    let pem = |certificate: &[u8]| {
        let text = types::base64::encode(certificate);
        let lines = Vec::from_iter(text.as_bytes().chunks(64).map(String::from_utf8_lossy));
        format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n"))
    };
    let title = "Mozilla's certificate authorities, from the Common CA Database. Licence: https://cdla.dev/permissive-2-0/\n";
    webpki_root_certs::TLS_SERVER_ROOT_CERTS.iter().fold(title.to_owned(), |all, it| all + &pem(it))
}

fn encoded(value: &Value) -> Vec<u8> {
    serde_json::to_vec(value).expect("values of ours")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::dist::architecture::Architecture;
    use crate::dist::busybox::Busybox;

    fn release() -> Release {
        let (version, binary) = ("1.2.3".to_owned(), b"program".to_vec());
        let (architecture, share) = (Architecture::Amd64, BTreeMap::new());
        Release {
            version,
            architecture,
            binary,
            worker: None,
            share,
            kafka_commands: vec!["kafka-topics".to_owned()],
            epoch: 1_795_288_881,
        }
    }

    fn parsed(bytes: &[u8]) -> Value {
        serde_json::from_slice(bytes).expect("JSON")
    }

    #[test]
    fn the_same_input_gives_the_same_image() {
        assert_eq!(image(&release(), None).expect("made"), image(&release(), None).expect("made again"));
    }

    #[test]
    fn the_image_with_a_shell_has_a_name_of_its_own_and_no_entry_point() {
        let busybox = Busybox { program: b"shell".to_vec(), licence: b"GPL".to_vec() };
        let release = release();
        let shell = KafkaImage::new(&release, &busybox).expect("its scripts are in packaging/container");
        let files = image(&release, Some(&shell)).expect("made");
        let blob = |descriptor: &Value| {
            let digest = descriptor["digest"].as_str().expect("a digest");
            parsed(&files[&format!("blobs/{}", digest.replace(':', "/"))])
        };
        let listed = &parsed(&files["index.json"])["manifests"][0];
        assert_eq!(listed["annotations"]["org.opencontainers.image.ref.name"], "milena:1.2.3-shell");
        let config = blob(&blob(listed)["config"]);
        assert_eq!(config["config"]["Entrypoint"], Value::Null);
        assert_eq!(config["config"]["Cmd"][0], "/etc/kafka/docker/run");
    }

    #[test]
    fn every_descriptor_names_a_blob_by_its_digest_and_size() {
        let files = image(&release(), None).expect("made");
        let blob = |descriptor: &Value| {
            let digest = descriptor["digest"].as_str().expect("a digest");
            let blob = &files[&format!("blobs/{}", digest.replace(':', "/"))];
            assert_eq!(descriptor["size"], blob.len());
            assert_eq!(digest, format!("sha256:{}", sha256(blob)));
            blob.clone()
        };
        let manifest = parsed(&blob(&parsed(&files["index.json"])["manifests"][0]));
        let config = parsed(&blob(&manifest["config"]));
        assert_eq!(config["created"], "2026-11-21T19:21:21Z");
        let variables = config["config"]["Env"].to_string();
        assert!(!variables.contains("KAFKA_"), "would override a mounted file: {variables}");
        assert_eq!(manifest["layers"].as_array().map(Vec::len), Some(1));
        blob(&manifest["layers"][0]);
    }
}
