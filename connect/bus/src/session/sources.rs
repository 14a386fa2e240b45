//! Signed webhooks of other services. The signature takes the place of a login, and the worker writes for the author of the source.

use bytes::Bytes;
use client::Clock;
use client::admin::acls::AclOperation::{Describe, Write};
use percent_encoding::percent_decode;
use serde_json::{Value, json};
use tokio::time::Instant;
use web_api::HeaderMap;

use super::Session;
use crate::error::{Error, Outcome};
use crate::event::{CONTENT_TYPE, JSON, Members, Message, is_json, new_event_id};
use crate::model::{Key, NewSource, SourceEntry, SourceKind};
use crate::names::{self, NAME_BYTES_MAX};
use crate::rights::{Author, Rights};
use crate::webhook::signature;

const SOURCES_MAX: usize = 1000;

impl Session {
    pub(crate) async fn sources(&self, bus: &str) -> Outcome<Value> {
        Ok(self.state(bus, Describe).await?.sources.iter().map(|(name, it)| report(bus, name, it)).collect())
    }

    /// The report has the secret if it was made here.
    pub(crate) async fn put_source(&self, bus: &str, name: &str, new: NewSource) -> Outcome<Value> {
        names::check("source", name, NAME_BYTES_MAX)?;
        let secret = new.secret.clone().unwrap_or_else(signature::new_secret);
        match new.kind {
            SourceKind::StandardWebhooks => signature::key(&secret).map(drop).map_err(Error::invalid)?,
            SourceKind::Github if (8..=256).contains(&secret.len()) => {}
            SourceKind::Github => return Err(Error::invalid("a secret has 8 to 256 bytes")),
        }
        let (state, ownership) = (self.state(bus, Write).await?, self.ownership(bus).await?);
        let entry = SourceEntry { kind: new.kind, secret, author: self.author(&[(Write, bus)]).await? };
        let state = self.established(state).await?;
        self.store
            .change(&|rules| {
                let sources = &rules.same_bus(&state)?.sources;
                match sources.get(name) {
                    // A random secret would lock the sender out.
                    Some(_) if new.secret.is_none() => Err(Error::Exists(format!("the source {name}"))),
                    Some(known) => ownership.require(&known.author.user, name),
                    None if sources.len() < SOURCES_MAX => Ok(()),
                    None => Err(Error::Limit(format!("a bus has at most {SOURCES_MAX} sources"))),
                }?;
                Ok(vec![Key::Source(bus.into(), name.into()).with(&entry)])
            })
            .await?;
        let mut report = report(bus, name, &entry);
        report["secret"] = new.secret.is_none().then_some(entry.secret).into();
        Ok(report)
    }

    pub(crate) async fn delete_source(&self, bus: &str, name: &str) -> Outcome {
        let state = self.state(bus, Describe).await?;
        self.ownership(bus)
            .await?
            .require(&state.sources.get(name).ok_or_else(|| missing(name))?.author.user, name)?;
        self.store.change(&|_| Ok(vec![Key::Source(bus.into(), name.into()).removed()])).await
    }

    /// The event for a request, if its signature is right. The session has no login.
    pub(crate) async fn receive(
        &self,
        bus: &str,
        name: &str,
        headers: &HeaderMap,
        body: &Bytes,
    ) -> Outcome<Message> {
        self.store.refresh().await?;
        let source = self
            .store
            .bus(bus)
            .and_then(|bus| bus.sources.get(name).cloned())
            .ok_or_else(|| missing(name))?;
        let message =
            verified(name, &source, headers, body).map_err(|reason| Error::Forbidden(reason.into()))?;
        match self.still_writes(&source.author, bus).await? {
            true => Ok(message),
            false => Err(Error::Forbidden("the author of the source may no longer write to the bus".into())),
        }
    }

    async fn still_writes(&self, author: &Author, bus: &str) -> Outcome<bool> {
        if !author.is_revocable() {
            return Ok(true);
        }
        let allows = |(rights, _): &(Rights, Instant)| rights.revoked(author, &[(Write, bus)]).is_none();
        let mut known = self.buses.rights.lock().await;
        if !known
            .as_ref()
            .is_some_and(|it| it.1.elapsed() < self.buses.settings.rights_interval && allows(it))
        {
            *known = Some((Rights::read(&self.buses.admin).await?, Instant::now()));
        }
        Ok(known.as_ref().is_none_or(allows))
    }
}

fn verified(
    name: &str,
    source: &SourceEntry,
    headers: &HeaderMap,
    body: &Bytes,
) -> Result<Message, &'static str> {
    let header =
        |name: &str| headers.get(name).and_then(|value| value.to_str().ok()).filter(|it| !it.is_empty());
    let (id, kind, data) = match source.kind {
        SourceKind::StandardWebhooks => {
            let either = |part| header(&format!("webhook-{part}")).or(header(&format!("svix-{part}")));
            let signed = ["id", "timestamp", "signature"].map(|part| either(part).unwrap_or_default());
            signature::verify(&source.secret, signed, body, Clock::System.now_ms())?;
            let kind = str::from_utf8(body).ok().and_then(|json| Members::parse(json).ok()?.text("type"));
            (either("id"), kind, body.clone())
        }
        SourceKind::Github => {
            signature::verify_github(
                &source.secret,
                header("x-hub-signature-256").unwrap_or_default(),
                body,
            )?;
            let kind = header("x-github-event").map(|event| format!("com.github.{event}"));
            // GitHub's default is a form with one field.
            (
                header("x-github-delivery"),
                kind,
                body.strip_prefix(b"payload=").map_or_else(|| body.clone(), form_value),
            )
        }
    };
    // No signature covers the header, so it must not make an event of the data.
    let declared = header(CONTENT_TYPE).filter(|it| !it.to_ascii_lowercase().contains("cloudevents"));
    let message =
        Message::of(if is_json(&data) { JSON } else { declared.unwrap_or("application/octet-stream") }, data);
    let kind = kind.filter(|kind| !kind.is_empty()).unwrap_or_else(|| name.into());
    let message = message.named(&id.map_or_else(new_event_id, Into::into), name, &kind);
    Ok(message.with_hops_of(headers))
}

fn form_value(encoded: &[u8]) -> Bytes {
    percent_decode(&Vec::from_iter(encoded.iter().map(|byte| if *byte == b'+' { b' ' } else { *byte })))
        .collect()
}

fn report(bus: &str, name: &str, source: &SourceEntry) -> Value {
    let path = format!("/buses/{bus}/sources/{name}/events");
    json!({ "name": name, "kind": source.kind, "author": source.author.user, "path": path })
}

fn missing(name: &str) -> Error {
    Error::NotFound(format!("the source {name:.100}"))
}
