//! The routes over HTTP, against embedded nodes. The expected answers of v2 and v3 are model-labelled.

mod described;
mod fixture;
mod logins;
mod messages;
mod openapi;
mod queue;
mod readers;
mod rules;
mod schemas;
mod settings;
mod v2;
mod v3;
mod wire;
