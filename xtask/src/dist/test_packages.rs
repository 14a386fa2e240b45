//! The packages for test suites in Python, JavaScript, Java and Go. Each is built by its ecosystem's tool, from a copy of its
//! folder in `packaging/` that has the version, the licences and the binaries.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::{Args, ValueEnum};
use serde_json::{Value, json};

use super::limits::Limits;
use super::platform::{PLATFORMS, Platform};
use super::{read, share};
use crate::command::{root, run};
use crate::program::Program;

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The version in the manifests of the sources.
const PLACEHOLDER: &str = "0.0.0";

/// What to package.
#[derive(Args)]
pub struct Options {
    /// The milena binary, which decides the platform. A milena-connect beside it is packaged for Python and JavaScript, too.
    #[arg(long, value_name = "FILE")]
    pub binary: PathBuf,
    /// The directory for the packages.
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
    /// Compress the wheel further with advzip (Debian's advancecomp), and reject one above its limit in weight.toml.
    #[arg(long)]
    pub release: bool,
    /// The languages, separated by commas [default: all].
    #[arg(long, value_enum, value_delimiter = ',')]
    pub only: Vec<Language>,
}

/// A folder in `packaging/`.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Language {
    Python,
    Javascript,
    Java,
    Go,
}

/// Builds the packages.
///
/// # Errors
/// When a tool is missing or fails, or a file cannot be read or written.
pub fn build(options: &Options) -> anyhow::Result<()> {
    let out = std::path::absolute(&options.out)?;
    let stage = out.join("stage");
    let platform =
        Platform::of(&read(&options.binary)?).with_context(|| options.binary.display().to_string())?;
    for language in
        Language::value_variants().iter().filter(|it| options.only.is_empty() || options.only.contains(it))
    {
        if stage.exists() {
            fs::remove_dir_all(&stage)?;
        }
        let package = Package { options, platform, out: &out, stage: &stage };
        match language {
            Language::Python => package.wheel(),
            Language::Javascript => package.npm_packages(),
            Language::Java => package.jars(),
            Language::Go => package.go_module(),
        }?;
    }
    Ok(fs::remove_dir_all(&stage)?)
}

struct Package<'a> {
    options: &'a Options,
    platform: &'a Platform,
    out: &'a Path,
    stage: &'a Path,
}

impl Package<'_> {
    fn wheel(&self) -> anyhow::Result<()> {
        copy_sources("python", self.stage)?;
        set_version(&self.stage.join("pyproject.toml"))?;
        self.copy_programs(&self.stage.join("bin"), &self.stage.join("licenses"), true)?;
        let platform = format!("MILENA_WHEEL_PLATFORM={}", self.platform.wheel);
        let pip = ["python3", "-m", "pip", "wheel", "--quiet", "--no-deps", "--wheel-dir"];
        run("env", [[&*platform].as_slice(), &pip, &[text(self.out)?, text(self.stage)?]].concat())?;
        if self.options.release {
            let wheel = self.out.join(format!("milena-{VERSION}-py3-none-{}.whl", self.platform.wheel));
            run("advzip", ["--recompress", "--shrink-normal", "--quiet", text(&wheel)?])?;
            Limits::read()?.check_wheel(fs::metadata(wheel)?.len())?;
        }
        Ok(())
    }

    /// The platform packages are optional peers: npm would download an optional dependency from any owner of its name.
    fn npm_packages(&self) -> anyhow::Result<()> {
        let (api, binaries) = (self.stage.join("api"), self.stage.join("binaries"));
        copy_sources("javascript", &api)?;
        share::write(&api.join("licenses/LICENSE"), &read(&root().join("LICENSE"))?)?;
        run("npm", ["ci", "--silent", "--ignore-scripts", "--prefix", text(&api)?])?;
        let mut manifest: Value = serde_json::from_slice(&read(&api.join("package.json"))?)?;
        manifest["version"] = VERSION.into();
        for name in PLATFORMS.iter().map(Platform::npm_package) {
            manifest["peerDependencies"][&name] = VERSION.into();
            manifest["peerDependenciesMeta"][&name] = json!({ "optional": true });
        }
        share::write(&api.join("package.json"), &serde_json::to_vec_pretty(&manifest)?)?;

        let (os, cpu) = self.platform.npm;
        self.copy_programs(&binaries.join("bin"), &binaries.join("licenses"), true)?;
        let manifest = json!({
            "name": self.platform.npm_package(), "version": VERSION, "description": "The binaries for the package milena",
            "license": "Apache-2.0", "os": [os], "cpu": [cpu], "preferUnplugged": true,
        });
        share::write(&binaries.join("package.json"), &serde_json::to_vec_pretty(&manifest)?)?;
        run(
            "npm",
            ["pack", "--silent", "--pack-destination", text(self.out)?, text(&api)?, text(&binaries)?],
        )?;
        // In a release, the Helm chart has the name that npm chooses.
        let file = |name: &str| self.out.join(format!("{name}-{VERSION}.tgz"));
        Ok(fs::rename(file("milena"), file("milena-js"))?)
    }

    fn jars(&self) -> anyhow::Result<()> {
        let (api, binaries) = (self.stage.join("api"), self.stage.join("binaries"));
        copy_sources("java", &api)?;
        set_version(&api.join("pom.xml"))?;
        share::write(&api.join("src/main/resources/META-INF/LICENSE"), &read(&root().join("LICENSE"))?)?;
        run("mvn", ["--quiet", "--batch-mode", "--file", text(&api)?, "package"])?;
        let (name, platform) = (format!("milena-testing-{VERSION}"), self.platform.jar);
        fs::copy(api.join(format!("target/{name}.jar")), self.out.join(format!("{name}.jar")))?;
        self.copy_programs(&binaries.join("milena/bin").join(platform), &binaries.join("META-INF"), false)?;
        let jar = self.out.join(format!("{name}-{platform}.jar"));
        run("jar", ["--create", "--file", text(&jar)?, "-C", text(&binaries)?, "."])
    }

    /// A module is its sources.
    fn go_module(&self) -> anyhow::Result<()> {
        copy_sources("go", &self.stage.join("milenatest"))?;
        fs::copy(root().join("LICENSE"), self.stage.join("milenatest/LICENSE"))?;
        let archive = self.out.join(format!("milenatest-{VERSION}.tar.gz"));
        run(
            "tar",
            ["--create", "--gzip", "--file", text(&archive)?, "--directory", text(self.stage)?, "milenatest"],
        )
    }

    fn copy_programs(&self, programs: &Path, licences: &Path, with_worker: bool) -> anyhow::Result<()> {
        let worker = self.options.binary.with_file_name(Program::Worker.name());
        let worker = (with_worker && worker.is_file()).then_some((Program::Worker, worker));
        fs::create_dir_all(programs)?;
        share::write(&licences.join("LICENSE"), &read(&root().join("LICENSE"))?)?;
        for (program, path) in [(Program::Milena, self.options.binary.clone())].into_iter().chain(worker) {
            fs::copy(&path, programs.join(program.name())).with_context(|| path.display().to_string())?;
            fs::copy(root().join("packaging").join(program.licences()), licences.join(program.licences()))?;
        }
        Ok(())
    }
}

/// Copies a folder of `packaging/`, without what its tools have left there.
fn copy_sources(folder: impl AsRef<Path>, to: &Path) -> anyhow::Result<()> {
    for entry in fs::read_dir(root().join("packaging").join(folder))? {
        let (path, name) = entry.map(|entry| (entry.path(), entry.file_name()))?;
        if !path.is_dir() {
            share::write(&to.join(name), &read(&path)?)?;
        } else if !["node_modules", "target", "__pycache__"].iter().any(|left| name == *left) {
            copy_sources(&path, &to.join(name))?;
        }
    }
    Ok(())
}

fn set_version(manifest: &Path) -> anyhow::Result<()> {
    Ok(fs::write(manifest, fs::read_to_string(manifest)?.replacen(PLACEHOLDER, VERSION, 1))?)
}

fn text(path: &Path) -> anyhow::Result<&str> {
    path.to_str().with_context(|| format!("{} is not UTF-8", path.display()))
}
