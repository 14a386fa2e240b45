//! The features of libraries that only one of the two programs needs. Both depend on this crate, which has no code.
//!
//! Cargo compiles a library, and each crate above it, once for each set of its features. With equal sets, the build of the worker reuses
//! that of `milena`, and the tests reuse that of `cargo try`. The test `tidy` names the libraries whose features differ.
