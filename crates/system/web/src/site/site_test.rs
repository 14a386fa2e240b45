use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::mpsc;

use super::*;

struct Answering<F>(F);

impl<F: Fn(&Request) -> Content + Send + Sync> Pages for Answering<F> {
    fn answer_at_once(&self, _: &Request) -> Option<Response> {
        None
    }

    fn answer(self: Arc<Self>, request: &Request, _: IpAddr) -> Response {
        Response::new(self.0(request))
    }
}

fn site(answer: impl Fn(&Request) -> Content + Send + Sync + 'static) -> SocketAddr {
    let socket = std::net::TcpListener::bind(("127.0.0.1", 0)).expect("a port is free");
    let address = socket.local_addr().expect("it is bound");
    let site = Site::new(vec![socket]).expect("a runtime");
    site.serve(Arc::new(Answering(answer))).expect("a thread");
    address
}

fn sent(address: SocketAddr, body: &str) -> TcpStream {
    let mut stream = TcpStream::connect(address).expect("it listens");
    // The server may have refused what it has read so far.
    let _ = write!(stream, "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: {}\r\n\r\n{body}", body.len());
    stream
}

fn ask(address: SocketAddr, body: &str) -> String {
    let mut answer = String::new();
    let _ = sent(address, body).read_to_string(&mut answer);
    answer
}

#[test]
fn bodies_are_limited_and_a_panic_ends_one_answer() {
    let address = site(|request| {
        assert_ne!(request.body(), "panic");
        Content::Whole(request.body().clone())
    });
    let refused = ask(address, &"x".repeat(9 << 20));
    assert!(refused.is_empty() || refused.starts_with("HTTP/1.1 413"));
    assert!(ask(address, "panic").starts_with("HTTP/1.1 500"));
    assert!(ask(address, "echo").ends_with("\r\n\r\necho"));
}

#[test]
fn only_a_whole_stream_has_its_last_chunk_and_an_orderly_end() {
    let address = site(|request| {
        let fails = request.body() == "fail";
        Content::Stream(Box::new(move |sink| {
            sink.send("part")?;
            if fails { Err(io::ErrorKind::Other.into()) } else { Ok(()) }
        }))
    });
    assert!(ask(address, "").ends_with("part\r\n0\r\n\r\n"));
    assert!(!ask(address, "fail").ends_with("0\r\n\r\n"));
    for (body, end) in [("fine", None), ("fail", Some(io::ErrorKind::ConnectionReset))] {
        let mut stream = TcpStream::connect(address).expect("it listens");
        write!(stream, "POST / HTTP/1.0\r\nContent-Length: 4\r\n\r\n{body}").expect("it reads");
        assert_eq!(stream.read_to_end(&mut Vec::new()).err().map(|error| error.kind()), end);
    }
}

#[test]
fn a_stream_outlasts_silent_connections_and_ends_with_its_reader() {
    let (ended, endings) = mpsc::channel();
    let address = site(move |request| {
        let ended = ended.clone();
        match request.body().is_empty() {
            true => Content::Whole("there".into()),
            false => Content::Stream(Box::new(move |sink| {
                while sink.send("more\n").is_ok() {}
                ended.send(()).map_err(io::Error::other)
            })),
        }
    });
    let mut lines = BufReader::new(sent(address, "stream")).lines();
    assert!(lines.any(|line| line.is_ok_and(|line| line == "more")));
    let silent: Vec<_> = (0..CONNECTIONS_MAX + 10).map(|_| TcpStream::connect(address)).collect();
    assert!(ask(address, "").ends_with("there"));
    assert!(endings.try_recv().is_err());
    drop((lines, silent));
    endings.recv().expect("the writer ends");
}
