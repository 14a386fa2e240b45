//! Compression and digests of the released files.

use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use md5::Md5;
use sha2::{Digest, Sha256};

/// `content` as gzip, without name and time.
pub fn gzip(content: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(content).expect("memory takes all");
    encoder.finish().expect("memory takes all")
}

/// The SHA-256 of `content`, in hexadecimal.
pub fn sha256(content: &[u8]) -> String {
    hex::encode(Sha256::digest(content))
}

/// The MD5 of `content`, in hexadecimal. Debian's tools find damaged files with it; it protects nothing.
pub fn md5(content: &[u8]) -> String {
    hex::encode(Md5::digest(content))
}

/// What `sha256sum --check` reads: a line for each of `files`, which are names with contents.
pub fn sums(files: &[(String, Vec<u8>)]) -> String {
    files.iter().map(|(name, content)| format!("{}  {name}\n", sha256(content))).collect()
}

#[test]
fn the_digest_is_that_of_fips_180() {
    assert_eq!(sha256(b"abc"), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

#[test]
fn sums_have_a_line_for_each_file() {
    let files = [("a".to_owned(), b"abc".to_vec()), ("b".to_owned(), b"abc".to_vec())];
    let digest = sha256(b"abc");
    assert_eq!(sums(&files), format!("{digest}  a\n{digest}  b\n"));
}
