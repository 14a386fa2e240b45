//! A small application, and a client that shows the bytes on the wire.

use std::future::pending;
use std::net::SocketAddr;
use std::sync::Arc;

use bytes::Bytes;
use io::{BoxFuture, Task};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::runtime::Handle;
use tokio::sync::Notify;

use crate::{
    Broken, Event, Limits, Method, Refusal, Request, Response, Routes, Service, Settings, Sink, StatusCode,
};

const TEXT: &str = "text/plain";

pub(super) const LAST_CHUNK: &str = "\r\n0\r\n\r\n";

enum Route {
    Greet,
    User,
    Length,
    Wait,
    Panic,
    Lines,
    Stream,
    Events,
    Blocking,
    Parts,
}

pub(super) struct App {
    routes: Routes<Route>,
    /// A request for `/wait` has read its body, or `/blocking/flood` has lost its client.
    pub(super) waiting: Notify,
    /// A request for `/wait` may be answered, or `/blocking/flood` may take its next step.
    pub(super) released: Notify,
    /// The writer of a stream, or the last of `/parts`, was dropped.
    pub(super) dropped: Notify,
    pub(super) stop: Notify,
}

struct Writing(Arc<App>);

impl AsRef<[u8]> for Writing {
    fn as_ref(&self) -> &[u8] {
        &[b'b'; 4096]
    }
}

impl Drop for Writing {
    fn drop(&mut self) {
        self.0.dropped.notify_one();
    }
}

impl Service for App {
    fn answer(self: Arc<Self>, request: Request) -> BoxFuture<'static, Response> {
        Box::pin(async move { self.route(request).await.unwrap_or_else(|refusal| self.refuse(refusal)) })
    }

    fn answers_half_closed(&self, request: &Request) -> bool {
        request.uri.query() == Some("half")
    }

    fn is_probe(&self, path: &str) -> bool {
        path == "/greet/probe"
    }

    fn refuse(&self, refusal: Refusal) -> Response {
        refusal.response(TEXT, format!("sorry: {refusal}"))
    }
}

impl App {
    pub(super) fn new() -> Arc<Self> {
        let routes = Routes::new([
            (Method::GET, "/greet/{name}", Route::Greet),
            (Method::GET, "/user", Route::User),
            (Method::POST, "/length", Route::Length),
            (Method::PUT, "/length", Route::Length),
            (Method::POST, "/wait", Route::Wait),
            (Method::GET, "/panic", Route::Panic),
            (Method::POST, "/lines", Route::Lines),
            (Method::GET, "/stream/{end}", Route::Stream),
            (Method::GET, "/events", Route::Events),
            (Method::GET, "/blocking/{end}", Route::Blocking),
            (Method::GET, "/parts/{count}", Route::Parts),
        ]);
        Arc::new(Self {
            routes,
            waiting: Notify::new(),
            released: Notify::new(),
            dropped: Notify::new(),
            stop: Notify::new(),
        })
    }

    fn write_blocking(&self, end: &str, sink: &Sink) -> std::io::Result<()> {
        let wait = || Handle::current().block_on(self.released.notified());
        sink.blocking_send("part")?;
        match end {
            "complete" => Ok(()),
            "broken" => Err(std::io::ErrorKind::Other.into()),
            "endless" => loop {
                sink.blocking_send("more")?;
            },
            "flood" => {
                wait();
                while !sink.is_closed() {
                    let _ = sink.blocking_send("more");
                }
                self.waiting.notify_one();
                wait();
                Ok(())
            }
            _ => panic!("on purpose"),
        }
    }

    async fn route(self: &Arc<Self>, mut request: Request) -> Result<Response, Refusal> {
        let (route, path) = self.routes.find(&request.method, request.path())?;
        let text = |text: String| Response::new(StatusCode::OK, TEXT, text);
        Ok(match route {
            Route::Greet => {
                request.accepted(&[TEXT])?;
                text(format!("hello {}{}", path.text("name"), request.query()?.text("end")))
            }
            Route::User => text(format!("{:?} at {}", request.credentials()?.user(), request.client)),
            Route::Length => text(format!("{} bytes", request.whole_body().await?.len())),
            Route::Wait => {
                request.whole_body().await?;
                self.waiting.notify_one();
                self.released.notified().await;
                text("waited".to_owned())
            }
            Route::Panic => panic!("on purpose"),
            Route::Lines => {
                let mut body = request.streamed_body().await;
                Response::stream(TEXT, |sink| async move {
                    while let Some(line) = body.next_line().await.map_err(|_| Broken)? {
                        sink.send([b"<", &line[..], b">"].concat()).await?;
                    }
                    Ok(())
                })
            }
            Route::Stream => {
                let writing = Writing(self.clone());
                Response::stream(TEXT, |sink| async move {
                    let _writing = writing;
                    sink.send("part").await?;
                    match path.text("end") {
                        "complete" => Ok(()),
                        "broken" => Err(Broken),
                        "quiet" => pending().await,
                        "flood" => loop {
                            sink.send(vec![0; 1 << 20]).await?;
                        },
                        _ => panic!("on purpose"),
                    }
                })
            }
            Route::Blocking => {
                let app = self.clone();
                Response::blocking_stream(
                    TEXT,
                    Box::new(move |sink| app.write_blocking(path.text("end"), sink)),
                )
            }
            Route::Parts => {
                let mut parts = vec![Bytes::from_static(&[b'a'; 4096]); path.parsed("count")?.unwrap()];
                *parts.last_mut().unwrap() = Bytes::from_owner(Writing(self.clone()));
                Response::in_parts(StatusCode::OK, TEXT, parts)
            }
            Route::Events => Response::events(|sink| async move {
                let mut part = Vec::new();
                Event { data: "first", ..Event::default() }.write_to(&mut part);
                sink.send(part).await?;
                pending().await
            }),
        })
    }
}

pub(super) struct Server {
    pub(super) address: SocketAddr,
    pub(super) app: Arc<App>,
    pub(super) task: Task<std::io::Result<()>>,
}

impl Server {
    pub(super) fn start(settings: Settings) -> Self {
        let app = App::new();
        let socket = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let (address, stopped) = (socket.local_addr().unwrap(), app.clone());
        let stop = Box::pin(async move { stopped.stop.notified().await });
        Self { address, task: io::spawn(crate::serve(vec![socket], settings, app.clone(), stop)), app }
    }

    pub(super) fn limited(limits: Limits) -> Self {
        Self::start(Settings { limits, ..Settings::default() })
    }

    /// Connects, and sends this text.
    pub(super) async fn open(&self, text: &str) -> Wire {
        Wire::open(self.address, text).await
    }

    /// The whole response to a request on a connection of its own.
    pub(super) async fn ask(&self, line: &str, headers: &[&str]) -> String {
        self.open(&head(line, &[headers, &["connection: close"]].concat())).await.rest().await.unwrap()
    }
}

/// The head of a request; `line` has the method and the path.
pub(super) fn head(line: &str, headers: &[&str]) -> String {
    format!("{line} HTTP/1.1\r\n{}\r\n", [headers, &[""]].concat().join("\r\n"))
}

#[track_caller]
pub(super) fn check(response: &str, status: u16, parts: &[&str]) {
    let has_status = response.starts_with(&format!("HTTP/1.1 {status} "));
    assert!(has_status && parts.iter().all(|part| response.contains(part)), "{response}");
}

pub(super) struct Wire(pub(super) TcpStream);

impl Wire {
    pub(super) async fn open(address: SocketAddr, text: &str) -> Self {
        let mut wire = Self(TcpStream::connect(address).await.unwrap());
        wire.send(text).await;
        wire
    }

    pub(super) async fn send(&mut self, text: &str) {
        self.0.write_all(text.as_bytes()).await.unwrap();
    }

    pub(super) async fn until(&mut self, end: &str) -> String {
        let mut text = String::new();
        while !text.ends_with(end) {
            let byte = self.0.read_u8().await.unwrap_or_else(|error| panic!("{error} after {text:?}"));
            text.push(byte.into());
        }
        text
    }

    pub(super) async fn rest(&mut self) -> std::io::Result<String> {
        let mut text = String::new();
        self.0.read_to_string(&mut text).await.map(|_| text)
    }
}
