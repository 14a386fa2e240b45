//! A scripted worker with room for one source connector, `shop`. Its answers are model-labelled, after those of Java's worker.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;

use serde_json::{Value, json};
use types::Mutex;

pub(crate) struct Worker {
    pub(crate) url: String,
    pub(crate) state: Arc<Mutex<State>>,
}

#[derive(Default)]
pub(crate) struct State {
    /// Null while there is no connector.
    pub(crate) config: Value,
    pub(crate) target: String,
    /// That of the only partition.
    pub(crate) offset: Value,
    /// The offset at each resumption.
    pub(crate) starts: Vec<Value>,
    /// That of the only task, if it fails.
    pub(crate) trace: Option<String>,
    /// So many changes are refused, as in a rebalance.
    pub(crate) conflicts: usize,
    /// The request that takes effect, but gets no answer: its method and the end of its path.
    pub(crate) unanswered: Option<(&'static str, &'static str)>,
    pub(crate) has_seen_login: bool,
    /// Answers that are given once, in place of all others: `METHOD PATH`, the status and the body.
    pub(crate) script: Vec<(&'static str, u16, Value)>,
}

impl Worker {
    /// It ends with the test program.
    pub(crate) fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let id = listener.local_addr().expect("an address").to_string();
        let this = Self { url: format!("http://{id}"), state: Arc::default() };
        let state = this.state.clone();
        std::thread::spawn(move || {
            listener.incoming().flatten().for_each(|it| _ = state.lock().serve(&it, &id))
        });
        this
    }
}

impl State {
    fn serve(&mut self, mut stream: &TcpStream, id: &str) -> Option<()> {
        let mut reader = BufReader::new(stream);
        let head =
            Vec::from_iter(reader.by_ref().lines().map_while(Result::ok).take_while(|it| !it.is_empty()));
        let length =
            head.iter().find_map(|it| it.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
        let body = serde_json::from_reader(reader.take(length.unwrap_or(0))).unwrap_or_default();
        let [method, path, _] = Vec::from_iter(head.first()?.split(' '))[..] else { return None };
        self.has_seen_login |= head.iter().any(|it| it.to_lowercase().starts_with("authorization:"));
        let (status, json) = self.answer(method, path, &body, id);
        if self.unanswered.take_if(|(lost, end)| *lost == method && path.ends_with(*end)).is_some() {
            return None;
        }
        stream.write_all(format!("HTTP/1.1 {status} -\r\nConnection: close\r\n\r\n{json}").as_bytes()).ok()
    }

    fn answer(&mut self, method: &str, path: &str, body: &Value, id: &str) -> (u16, Value) {
        if let Some(at) = self.script.iter().position(|(request, ..)| *request == format!("{method} {path}"))
        {
            let (_, status, json) = self.script.remove(at);
            return (status, json);
        }
        if method != "GET" && self.conflicts > 0 {
            self.conflicts -= 1;
            return (409, json!({"message": "the group rebalances"}));
        }
        let json = match (method, path.trim_start_matches("/connectors/shop")) {
            (_, "/") => json!({"kafka_cluster_id": "k"}),
            (_, "/connector-plugins?connectorsOnly=false&summaries=true") => {
                json!([{"class": "a.Shop", "type": "source"}])
            }
            (_, "/connector-plugins/Shop/config") => {
                json!([{"name": "pin", "type": "PASSWORD", "required": true}])
            }
            (_, "/connector-plugins/Shop/config/validate?remarks=true") if body["port"] == "x" => {
                let errors = [format!("no connection with {}", body["pin"])];
                json!({"error_count": 1, "configs": [{"value": {"name": "port", "errors": errors}}]})
            }
            (_, "/connector-plugins/Shop/config/validate?remarks=true") => json!({"error_count": 0}),
            (_, "/connectors?expand=status&expand=info") => json!({}),
            ("GET", "/connectors") => Value::from_iter(self.config["name"].as_str()),
            ("POST", "/connectors") => {
                self.config = body["config"].clone();
                self.target = body["initial_state"].as_str().unwrap_or("RUNNING").to_owned();
                body.clone()
            }
            (_, below) if below == path || self.config.is_null() => {
                return (404, json!({"message": "not found"}));
            }
            ("GET", "") => json!({"config": self.config, "type": "source"}),
            ("GET", "/topics") => json!({"shop": {"topics": []}}),
            ("GET", "/offsets") => json!({"offsets": [{"partition": {"table": "t"}, "offset": self.offset}]}),
            ("GET", "/status") => {
                let state = if self.trace.is_some() { "FAILED" } else { &self.target };
                let task =
                    (self.target != "STOPPED").then(|| json!({"id": 0, "state": state, "trace": self.trace}));
                json!({"connector": {"state": self.target, "worker_id": id}, "tasks": Value::from_iter(task)})
            }
            (_, below) => return (self.change(method, below, body), json!({})),
        };
        (200, json)
    }

    fn change(&mut self, method: &str, below: &str, body: &Value) -> u16 {
        match (method, below) {
            ("DELETE", "") => self.config = Value::Null,
            ("PUT", "/config") => self.config = body.clone(),
            ("PUT", "/stop") => self.target = "STOPPED".to_owned(),
            ("PUT", "/resume") => {
                self.target = "RUNNING".to_owned();
                self.starts.push(self.offset.clone());
            }
            ("PATCH", "/offsets") if self.target == "STOPPED" => {
                self.offset = body["offsets"][0]["offset"].clone()
            }
            _ => return 405,
        }
        200
    }
}
