//! The SQL sink and the SQL source.
