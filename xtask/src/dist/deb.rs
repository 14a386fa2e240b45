//! The package for Debian and its relatives: an `ar` archive of the format's version, the control files and the files
//! themselves (deb(5)). Implemented here in forty lines, because `cargo-deb` would have to be installed for each build.

use std::borrow::Cow;
use std::collections::BTreeMap;

use super::archive::{gzip, md5};
use super::calendar::rfc5322;
use super::tar::{Entry, archive, tree};
use super::{Release, kafka_commands};

const MAINTAINER: &str = "The Milena project <packages@milena.invalid>";

/// The name of the package with Kafka's commands.
pub const COMMANDS: &str = "milena-kafka-commands";

/// The packages that have these commands in `/usr/bin`, too.
const OWNERS_OF_COMMANDS: &str = "confluent-kafka, confluent-kafka-2.11, confluent-kafka-2.12, confluent-kafka-2.13, confluent-server, \
     kafkacat, kcat";

/// The files below it are configuration files: an upgrade keeps the administrator's changes.
const CONFIGURATION: &str = "./etc/";

/// The package.
///
/// # Errors
/// When a file of `packaging/` cannot be read.
pub fn package(release: &Release) -> anyhow::Result<Vec<u8>> {
    let (unit, settings) = (release.packaging("milena.service")?, release.packaging("server.properties")?);
    let (variables, copyright) = (release.packaging("default")?, release.packaging("debian/copyright")?);
    let changelog = gzip(changelog(release).as_bytes());
    let own: [(&str, u32, &[u8]); 6] = [
        ("./etc/default/milena", 0o644, &variables),
        ("./etc/milena/server.properties", 0o644, &settings),
        ("./usr/bin/milena", 0o755, &release.binary),
        ("./usr/lib/systemd/system/milena.service", 0o644, &unit),
        ("./usr/share/doc/milena/changelog.gz", 0o644, &changelog),
        ("./usr/share/doc/milena/copyright", 0o644, &copyright),
    ];
    let shared = packed(&release.share);
    let shared = shared.iter().map(|(path, content)| (path.as_str(), 0o644, content.as_ref()));
    let of_worker = release.worker.iter().flat_map(|worker| {
        [
            ("./etc/default/milena-connect", 0o600, worker.variables.as_slice()),
            ("./etc/milena-amqp/amqp.properties", 0o644, &worker.amqp_settings),
            ("./etc/milena-connect/worker.properties", 0o644, &worker.settings),
            ("./usr/bin/milena-connect", 0o755, &worker.program),
            ("./usr/lib/systemd/system/milena-amqp.service", 0o644, &worker.amqp_unit),
            ("./usr/lib/systemd/system/milena-connect.service", 0o644, &worker.unit),
        ]
    });
    let files: Vec<(&str, u32, &[u8])> = own.into_iter().chain(of_worker).chain(shared).collect();
    let bytes: usize = files.iter().map(|(_, _, content)| content.len()).sum();
    let control = control(release, bytes.div_ceil(1024));
    let scripts = ["postinst", "prerm", "postrm"].map(|name| release.packaging(&format!("debian/{name}")));
    let [postinst, prerm, postrm] = scripts;
    let (postinst, prerm, postrm) = (postinst?, prerm?, postrm?);
    let (conffiles, digests) = (conffiles(&files), digests(&files));
    let control_files: [(&str, u32, &[u8]); 6] = [
        ("./conffiles", 0o644, conffiles.as_bytes()),
        ("./control", 0o644, control.as_bytes()),
        ("./md5sums", 0o644, digests.as_bytes()),
        ("./postinst", 0o755, &postinst),
        ("./postrm", 0o755, &postrm),
        ("./prerm", 0o755, &prerm),
    ];
    Ok(packaged(&control_files, &tree(&files, release.epoch), release.epoch))
}

/// The package with Kafka's commands.
pub fn commands_package(release: &Release) -> Vec<u8> {
    let (links, documents) =
        (kafka_commands::paths("./usr/bin/", &release.kafka_commands), format!("./usr/share/doc/{COMMANDS}"));
    let directories =
        ["./", "./usr/", "./usr/bin/", "./usr/share/", "./usr/share/doc/"].map(Entry::directory);
    let entries = directories
        .into_iter()
        .chain(kafka_commands::links(&links))
        .chain([Entry::link(&documents, "milena")]);
    let (version, architecture) = (&release.version, release.architecture);
    let control = format!(
        "Package: {COMMANDS}
Source: milena
Version: {version}
Architecture: {architecture}
Maintainer: {MAINTAINER}
Installed-Size: {}
Depends: milena (= {version})
Conflicts: {OWNERS_OF_COMMANDS}
Section: net
Priority: optional
Description: Apache Kafka's commands, without Java
 kafka-topics, kafka-configs, kafka-consumer-groups and the others, as links to
 milena. They take the same options and print the same as Kafka's, and work with
 clusters of both. kcat is such a link, too.
",
        links.len()
    );
    packaged(&[("./control", 0o644, control.as_bytes())], &archive(entries, release.epoch), release.epoch)
}

fn packaged(control_files: &[(&str, u32, &[u8])], data: &[u8], epoch: u64) -> Vec<u8> {
    ar(
        &[
            ("debian-binary", b"2.0\n"),
            ("control.tar.gz", &gzip(&tree(control_files, epoch))),
            ("data.tar.gz", &gzip(data)),
        ],
        epoch,
    )
}

fn conffiles(files: &[(&str, u32, &[u8])]) -> String {
    let listed = files.iter().filter(|(path, _, _)| path.starts_with(CONFIGURATION));
    listed.map(|(path, _, _)| format!("{}\n", &path[1..])).collect()
}

/// With these, `dpkg --verify` and debsums find damaged files. Configuration files may change.
fn digests(files: &[(&str, u32, &[u8])]) -> String {
    let checked = files.iter().filter(|(path, _, _)| !path.starts_with(CONFIGURATION));
    checked.map(|(path, _, content)| format!("{}  {}\n", md5(content), &path[2..])).collect()
}

/// In the format of Debian's tools (policy 4.4); the changes are in the project's own changelog.
fn changelog(release: &Release) -> String {
    let (version, time) = (&release.version, rfc5322(release.epoch));
    format!(
        "milena ({version}) unstable; urgency=medium\n\n  * Release {version}.\n\n -- {MAINTAINER}  {time}\n"
    )
}

/// Pages for man(1) are installed compressed (Debian policy 12.1).
fn packed(share: &BTreeMap<String, Vec<u8>>) -> BTreeMap<String, Cow<'_, [u8]>> {
    let packed = share.iter().map(|(path, content)| match path.starts_with("./usr/share/man/") {
        true => (format!("{path}.gz"), Cow::Owned(gzip(content))),
        false => (path.clone(), Cow::Borrowed(content.as_slice())),
    });
    packed.collect()
}

fn control(release: &Release, kilobytes: usize) -> String {
    format!(
        "Package: milena
Version: {}
Architecture: {}
Maintainer: {MAINTAINER}
Installed-Size: {kilobytes}
Depends: adduser
Section: net
Priority: optional
Description: Apache Kafka's broker and controller as one small program
 Speaks Kafka's wire protocol and keeps Kafka's disk format: clients and data
 directories of Apache Kafka stay as they are. The command line that comes along
 works with both.
",
        release.version, release.architecture
    )
}

/// An `ar` archive, the outer format of a package.
fn ar(members: &[(&str, &[u8])], epoch: u64) -> Vec<u8> {
    let mut archive = b"!<arch>\n".to_vec();
    for (name, content) in members {
        let header = format!("{name:<16}{epoch:<12}{:<6}{:<6}{:<8}{:<10}`\n", 0, 0, "100644", content.len());
        archive.extend_from_slice(header.as_bytes());
        archive.extend_from_slice(content);
        if content.len() % 2 == 1 {
            archive.push(b'\n');
        }
    }
    archive
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::dist::architecture::Architecture;

    #[test]
    fn the_same_input_gives_the_same_package() {
        let share = [("./usr/share/man/man1/milena.1".to_owned(), b"page".to_vec())].into();
        let (version, binary) = ("1.2.3".to_owned(), b"program".to_vec());
        let release = Release {
            version,
            architecture: Architecture::Arm64,
            binary,
            worker: None,
            share,
            kafka_commands: Vec::new(),
            epoch: 1,
        };
        let made = package(&release).expect("made");
        assert_eq!(made, package(&release).expect("made again"));
        assert!(
            made.starts_with(b"!<arch>\ndebian-binary   1           0     0     100644  4         `\n2.0\n")
        );
        assert_eq!(made.len() % 2, 0);
    }

    #[test]
    fn pages_for_man_are_compressed_and_others_are_not() {
        let page = b".TH MILENA 1".to_vec();
        let share = ["./usr/share/man/man1/milena.1", "./usr/share/doc/milena/why.md"];
        let share = share.map(|path| (path.to_owned(), page.clone())).into();
        let packed = packed(&share);
        assert_eq!(packed["./usr/share/doc/milena/why.md"], page);
        assert_eq!(packed["./usr/share/man/man1/milena.1.gz"], gzip(&page));
    }

    #[test]
    fn a_file_has_a_digest_or_is_a_conffile() {
        let files: [(&str, u32, &[u8]); 2] =
            [("./etc/default/milena", 0o644, b"a"), ("./usr/bin/milena", 0o755, b"")];
        assert_eq!(digests(&files), "d41d8cd98f00b204e9800998ecf8427e  usr/bin/milena\n");
        assert_eq!(conffiles(&files), "/etc/default/milena\n");
    }
}
