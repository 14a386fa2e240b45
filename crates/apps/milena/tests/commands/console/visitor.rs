//! Somebody who asks a console, with a cookie.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;

use serde_json::Value;

#[derive(Clone)]
pub(super) struct Visitor {
    /// host:port.
    pub(super) address: String,
    /// The path of the cluster's first page.
    pub(super) cluster: String,
    cookie: String,
}

pub(super) struct Reply {
    pub(super) status: u16,
    pub(super) head: String,
    pub(super) body: String,
}

impl Reply {
    pub(super) fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or_else(|_| panic!("no JSON: {}{}", self.head, self.body))
    }
}

/// Names and values as in a form.
pub(super) fn form(pairs: &[(&str, &str)]) -> String {
    let encoded = |text: &str| text.bytes().map(|byte| format!("%{byte:02X}")).collect::<String>();
    pairs.iter().map(|(name, value)| format!("{name}={}", encoded(value))).collect::<Vec<_>>().join("&")
}

impl Visitor {
    /// One who is not logged in.
    pub(super) fn new(address: &str, cluster: &str) -> Self {
        Self { address: address.to_owned(), cluster: format!("/clusters/{cluster}"), cookie: String::new() }
    }

    /// One who has opened the link, which may have the token.
    pub(super) fn by_link(link: &str, cluster: &str) -> Self {
        let (address, query) = link.trim_start_matches("http://").split_once('/').expect("a path");
        let visitor = Self::new(address, cluster);
        visitor.after(&visitor.send("GET", &format!("/{query}"), &[], ""))
    }

    /// The same with the cookie of a reply.
    pub(super) fn after(&self, reply: &Reply) -> Self {
        let cookie = reply.head.split("set-cookie: ").nth(1).and_then(|it| it.split(';').next());
        Self { cookie: cookie.unwrap_or_default().to_owned(), ..self.clone() }
    }

    /// A page of the cluster.
    pub(super) fn get(&self, path: &str) -> Reply {
        self.send("GET", &format!("{}{path}", self.cluster), &[], "")
    }

    /// The same as JSON.
    pub(super) fn api(&self, path: &str) -> Value {
        self.send("GET", &format!("/api{}{path}", self.cluster), &[], "").json()
    }

    pub(super) fn post(&self, path: &str, fields: &[(&str, &str)]) -> Reply {
        self.send("POST", path, &[&format!("Origin: http://{}", self.address)], &form(fields))
    }

    /// The preview of a change, or with the field `confirm` its result.
    pub(super) fn change(&self, name: &str, fields: &[(&str, &str)]) -> Value {
        self.post(&format!("/api{}/change/{name}", self.cluster), fields).json()
    }

    /// The lines of a stream of the cluster, as they come.
    pub(super) fn stream(&self, path: &str) -> impl Iterator<Item = String> + use<> {
        BufReader::new(self.sent("GET", &format!("{}{path}", self.cluster), &[], ""))
            .lines()
            .map_while(Result::ok)
    }

    pub(super) fn send(&self, method: &str, path: &str, headers: &[&str], body: &str) -> Reply {
        let mut text = String::new();
        self.sent(method, path, headers, body).read_to_string(&mut text).expect("text");
        let (head, body) = text.split_at(text.find("\r\n\r\n").expect("a head") + 4);
        Reply { status: head[9..12].parse().expect("a status"), head: head.to_owned(), body: body.to_owned() }
    }

    /// With HTTP/1.0, whose bodies have no chunks.
    pub(super) fn sent(&self, method: &str, path: &str, headers: &[&str], body: &str) -> TcpStream {
        let own = [format!("Host: {}", self.address), format!("Cookie: {}", self.cookie)];
        let headers =
            headers.iter().copied().chain(own.iter().map(String::as_str)).collect::<Vec<_>>().join("\r\n");
        let request =
            format!("{method} {path} HTTP/1.0\r\n{headers}\r\nContent-Length: {}\r\n\r\n{body}", body.len());
        let mut stream = TcpStream::connect(&self.address).expect("it listens");
        stream.write_all(request.as_bytes()).expect("it reads");
        stream
    }
}
