//! The platforms of the test packages, and their names in each ecosystem.

use anyhow::Context;

/// An operating system with a processor.
pub struct Platform {
    /// The first bytes of a binary, and where it names this processor.
    magic: &'static [u8],
    processor: (usize, &'static [u8]),
    /// The platform tags of a wheel. A static binary runs with either C library of Linux.
    pub wheel: &'static str,
    /// Node.js's `process.platform` and `process.arch`.
    pub npm: (&'static str, &'static str),
    /// The classifier of a jar.
    pub jar: &'static str,
}

pub const PLATFORMS: [Platform; 3] = [
    Platform {
        magic: b"\x7fELF",
        processor: (18, &[62, 0]),
        wheel: "manylinux_2_17_x86_64.musllinux_1_2_x86_64",
        npm: ("linux", "x64"),
        jar: "linux-x86_64",
    },
    Platform {
        magic: b"\x7fELF",
        processor: (18, &[183, 0]),
        wheel: "manylinux_2_17_aarch64.musllinux_1_2_aarch64",
        npm: ("linux", "arm64"),
        jar: "linux-aarch64",
    },
    Platform {
        magic: b"\xcf\xfa\xed\xfe",
        processor: (4, &[12, 0, 0, 1]),
        wheel: "macosx_11_0_arm64",
        npm: ("darwin", "arm64"),
        jar: "macos-aarch64",
    },
];

impl Platform {
    /// The platform that a binary's header names.
    ///
    /// # Errors
    /// If it is none of [`PLATFORMS`].
    pub fn of(binary: &[u8]) -> anyhow::Result<&'static Self> {
        let is_named = |Self { magic, processor: (at, code), .. }: &&Self| {
            binary.starts_with(magic) && binary.get(*at..).is_some_and(|rest| rest.starts_with(code))
        };
        PLATFORMS
            .iter()
            .find(is_named)
            .context("not a binary for Linux on x86-64 or ARM64, or for Apple silicon")
    }

    /// The name of the npm package with its binaries.
    pub fn npm_package(&self) -> String {
        format!("milena-{}-{}", self.npm.0, self.npm.1)
    }
}

#[test]
fn the_header_of_a_binary_names_its_platform() {
    let jar = |binary: &[u8]| Platform::of(binary).ok().map(|platform| platform.jar);
    let own = std::fs::read(std::env::current_exe().unwrap()).unwrap();
    assert_eq!(jar(&own), Some(&*format!("{}-{}", std::env::consts::OS, std::env::consts::ARCH)));
    assert_eq!(jar(b"\xcf\xfa\xed\xfe\x0c\0\0\x01"), Some("macos-aarch64"));
    assert_eq!(jar(b"\xcf\xfa\xed\xfe\x07\0\0\x01"), None, "an Intel Mac");
    assert_eq!(jar(b"\x7fELF"), None);
}
