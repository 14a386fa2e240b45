//! `cargo xtask dist`: the files of a release, in `target/dist`: two static programs, a Debian package and images for containers.
//!
//! | file | content |
//! |---|---|
//! | `milena` | the program, linked with musl: it runs on any Linux with its processor |
//! | `milena-connect` | the worker of Connect, linked in the same way |
//! | `share/` | documentation, man pages and completions for shells, in the layout of `/usr/share` |
//! | `milena-VERSION-linux-x86_64.tar.gz` | all of these, settings and units for systemd, in one folder |
//! | `milena_VERSION_amd64.deb` | for Debian and distributions based on it: the same, installed as a service |
//! | `milena-kafka-commands_VERSION_amd64.deb` | links with the names of Kafka's commands and of kcat in `/usr/bin` |
//! | `SHA256SUMS` | the digests of the archive and the packages, for `sha256sum --check` |
//! | `oci/` | an image from scratch, as a directory in the OCI image layout |
//! | `milena-oci.tar` | the same as one file, for `docker load`, `podman load` or `skopeo copy oci-archive:…` |
//! | `milena-shell-oci.tar` | an image with a shell and the commands of Kafka's images, for Testcontainers and compose files |
//! | `test-packages/` | a wheel, npm packages, jars and a Go module; they need Python, advzip, Node.js, Java and Maven |
//!
//! With `--architecture arm64`, the files are in `target/dist-arm64`.
//!
//! The same sources give the same bytes: the files contain no path or name of this machine, and no time except
//! `SOURCE_DATE_EPOCH` (if it is not set, the time of the last commit). The worker also needs the same path of the sources, because cargo
//! hashes the absolute paths of crates outside a workspace.
//!
//! The build needs a C compiler for two libraries, zstd and mimalloc: `musl-gcc` (Debian's `musl-tools`) and the linker mold, or
//! `cargo-zigbuild` for another processor than this machine's. The image with a shell also needs Debian's `busybox-static`.

mod architecture;
mod archive;
mod bill;
mod build;
mod busybox;
mod calendar;
mod deb;
mod kafka_commands;
mod kafka_image;
mod limits;
mod oci;
mod platform;
mod portable;
mod share;
mod tar;
pub mod test_packages;
mod worker;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::Args;

use self::architecture::Architecture;
use self::kafka_image::KafkaImage;
use self::worker::Worker;
use crate::command::{root, target_directory};
use crate::program::Program;
use limits::Limits;

/// What to build.
#[derive(Args)]
pub struct Options {
    /// The processor.
    #[arg(long, value_enum, default_value_t)]
    architecture: Architecture,
    /// The profile of cargo; releases use dist.
    #[arg(long, default_value = "dist")]
    profile: String,
    /// Package this program instead of building one.
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
    /// Package this milena-connect instead of building one [default with --binary: the one beside that file, if it exists].
    #[arg(long, value_name = "FILE")]
    connect_binary: Option<PathBuf>,
    /// A static BusyBox for the image with a shell [default: the one of Debian's package busybox-static].
    #[arg(long, value_name = "FILE")]
    busybox: Option<PathBuf>,
    /// Do not build the packages for test suites. --binary implies this.
    #[arg(long)]
    no_test_packages: bool,
    /// The directory for the files [default: target/dist, or target/dist-arm64].
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

/// The content of the packages.
pub struct Release {
    /// The version of the workspace.
    pub version: String,
    /// The processor.
    pub architecture: Architecture,
    /// The program.
    pub binary: Vec<u8>,
    /// The worker of Connect; `None` if only `milena` was given.
    pub worker: Option<Worker>,
    /// The files in `/usr/share`, by their paths from the root, which begin with a dot.
    pub share: BTreeMap<String, Vec<u8>>,
    /// The names of Kafka's commands, which are links to the program.
    pub kafka_commands: Vec<String>,
    /// The modification time of every file, in seconds since 1970.
    pub epoch: u64,
}

impl Release {
    /// A file of `packaging/`.
    ///
    /// # Errors
    /// When it cannot be read.
    pub fn packaging(&self, name: &str) -> anyhow::Result<Vec<u8>> {
        read(&root().join("packaging").join(name))
    }
}

impl Default for Options {
    fn default() -> Self {
        let architecture = Architecture::default();
        Self {
            architecture,
            profile: "dist".to_owned(),
            binary: None,
            connect_binary: None,
            busybox: None,
            no_test_packages: true,
            out: None,
        }
    }
}

/// Builds the programs, packages them, prints the paths of the files, and returns their directory.
///
/// # Errors
/// When the build fails, a program is over its limit in `weight.toml`, or a file cannot be read or written.
pub fn run(options: &Options) -> anyhow::Result<PathBuf> {
    let architecture = options.architecture;
    let directory = match architecture {
        Architecture::Amd64 => "dist".to_owned(),
        other => format!("dist-{other}"),
    };
    let out = options.out.clone().unwrap_or_else(|| target_directory().join(directory));
    let binary = match &options.binary {
        Some(path) => path.clone(),
        None => build::binary(Program::Milena, architecture, &options.profile)?,
    };
    let mut release = Release {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        architecture,
        binary: read(&binary)?,
        worker: None,
        share: BTreeMap::new(),
        kafka_commands: kafka_commands::names(&binary, architecture.emulator())?,
        epoch: build::epoch()?,
    };
    let has_limits =
        options.profile == "dist" && options.binary.is_none() && matches!(architecture, Architecture::Amd64);
    if has_limits {
        Limits::read()?.check_program(Program::Milena, release.binary.len() as u64)?;
    }
    release.worker = worker::program(options)?.as_deref().map(Worker::read).transpose()?;
    if let Some(worker) = release.worker.as_ref().filter(|_| has_limits && options.connect_binary.is_none()) {
        Limits::read()?.check_program(Program::Worker, worker.program.len() as u64)?;
    }
    if out.exists() {
        fs::remove_dir_all(&out).with_context(|| out.display().to_string())?;
    }
    fs::create_dir_all(&out).with_context(|| out.display().to_string())?;
    let program = out.join("milena");
    fs::copy(&binary, &program).with_context(|| program.display().to_string())?;
    let mut files = vec![program.clone()];
    if let Some(worker) = &release.worker {
        let path = out.join(Program::Worker.name());
        share::write(&path, &worker.program)?;
        fs::set_permissions(&path, fs::metadata(&program)?.permissions())?;
        share::write(&out.join("share/doc/milena").join(Program::Worker.licences()), &worker.licences)?;
        files.push(path);
    } else {
        eprintln!(
            "no worker of Connect: none is beside {} (--connect-binary FILE names one)",
            binary.display()
        );
    }
    release.share = share::make(&out.join("share"), &program, architecture.emulator())?;
    let downloads = [
        (format!("{}.tar.gz", portable::name(&release)), portable::archive(&release)?),
        (format!("milena_{}_{}.deb", release.version, release.architecture), deb::package(&release)?),
        (
            format!("{}_{}_{}.deb", deb::COMMANDS, release.version, release.architecture),
            deb::commands_package(&release),
        ),
        (format!("{}.cdx.json", portable::name(&release)), bill::of(&release)?),
    ];
    let sums = ("SHA256SUMS".to_owned(), archive::sums(&downloads).into_bytes());
    for (name, content) in downloads.into_iter().chain([sums]) {
        let path = out.join(name);
        fs::write(&path, content).with_context(|| path.display().to_string())?;
        files.push(path);
    }
    let image = oci::image(&release, None)?;
    for (name, content) in &image {
        let path = out.join("oci").join(name);
        fs::create_dir_all(path.parent().expect("it is in a directory"))?;
        fs::write(&path, content).with_context(|| path.display().to_string())?;
    }
    let archive = out.join("milena-oci.tar");
    fs::write(&archive, oci::archive(&image, release.epoch))
        .with_context(|| archive.display().to_string())?;
    files.push(archive);
    match busybox::find(options.busybox.as_deref(), architecture)? {
        Some(busybox) => {
            let shell = KafkaImage::new(&release, &busybox)?;
            let archive = out.join("milena-shell-oci.tar");
            fs::write(&archive, oci::archive(&oci::image(&release, Some(&shell))?, release.epoch))
                .with_context(|| archive.display().to_string())?;
            files.push(archive);
        }
        None => eprintln!(
            "no image with a shell: this needs a static BusyBox for {architecture} (Debian's package busybox-static, or --busybox FILE)"
        ),
    }
    if !options.no_test_packages && options.binary.is_none() {
        let out = out.join("test-packages");
        test_packages::build(&test_packages::Options {
            binary: program,
            out: out.clone(),
            release: has_limits,
            only: Vec::new(),
        })?;
        files.extend(fs::read_dir(out)?.flatten().map(|entry| entry.path()));
    }
    for path in &files {
        println!("{} ({} bytes)", path.display(), fs::metadata(path)?.len());
    }
    Ok(out)
}

fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    fs::read(path).with_context(|| path.display().to_string())
}
