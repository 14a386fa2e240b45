//! A server on a thread of its own. It answers while the other threads are busy, and a slow answer delays none of them.

use std::convert::Infallible;
use std::net::TcpListener;
use std::sync::{Arc, mpsc};
use std::thread::JoinHandle;
use std::time::Duration;

use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;

use crate::exchange::Service;
use crate::listener::Sockets;
use crate::settings::Settings;

/// How long a thread for blocking work lives without work. Requests for pages are rare, and a thread keeps memory.
const BLOCKING_THREAD_LIFE: Duration = Duration::from_secs(1);

/// A thread with a runtime. Dropping it ends all of its tasks at once, and blocks until their blocking work is done.
#[derive(Debug)]
pub struct ServerThread {
    runtime: Handle,
    running: Option<(oneshot::Sender<Infallible>, JoinHandle<()>)>,
}

/// A server on a [`ServerThread`]. Dropping it stops the server as [`serve`](crate::serve) describes, and blocks until then.
#[derive(Debug)]
#[must_use = "dropping it stops the server"]
pub struct Serving {
    /// Hands the server a channel, which the server closes when it has stopped.
    stop: Option<oneshot::Sender<mpsc::Sender<Infallible>>>,
}

impl ServerThread {
    /// Starts the thread. Its threads for blocking work get the same name.
    ///
    /// # Errors
    /// If the system provides no thread or no timers.
    pub fn start(name: &str) -> std::io::Result<Self> {
        let runtime = Builder::new_current_thread()
            .enable_all()
            .thread_name(name)
            .thread_keep_alive(BLOCKING_THREAD_LIFE)
            .build()?;
        let handle = runtime.handle().clone();
        let (end, ended) = oneshot::channel();
        let run = move || drop(runtime.block_on(ended));
        let thread = std::thread::Builder::new().name(name.to_owned()).spawn(run)?;
        Ok(Self { runtime: handle, running: Some((end, thread)) })
    }

    /// The runtime, in which blocking handlers can wait for their futures.
    pub fn runtime(&self) -> &Handle {
        &self.runtime
    }

    /// Answers requests on these sockets. The result must be dropped on another thread than this one.
    ///
    /// # Errors
    /// If the runtime cannot use a socket.
    pub fn serve(
        &self,
        sockets: Vec<TcpListener>,
        settings: Settings,
        service: Arc<dyn Service>,
    ) -> std::io::Result<Serving> {
        let _context = self.runtime.enter();
        let sockets = Sockets::adopt(sockets)?;
        let (stop, stopping) = oneshot::channel();
        io::spawn(async move {
            let mut waiting = None;
            sockets.serve(settings, service, Box::pin(async { waiting = stopping.await.ok() })).await;
            drop(waiting);
        });
        Ok(Serving { stop: Some(stop) })
    }
}

impl Drop for ServerThread {
    fn drop(&mut self) {
        if let Some((end, thread)) = self.running.take() {
            drop(end);
            // A panic was printed where it happened.
            let _ = thread.join();
        }
    }
}

impl Drop for Serving {
    fn drop(&mut self) {
        let (waiting, stopped) = mpsc::channel();
        if self.stop.take().is_some_and(|stop| stop.send(waiting).is_ok()) {
            let _ = stopped.recv();
        }
    }
}
