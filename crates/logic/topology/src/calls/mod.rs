//! `map_values_async` and `for_each_async`: calls of other systems that overlap, and do not hold up commits.

mod attempts;
mod options;
mod queue;
mod saved;
mod typed;

use std::panic::Location;
use std::rc::Rc;
use std::sync::Arc;

pub use options::Calls;
use queue::Queue;
use typed::{Caller, Start};

use crate::engine::handler;
use crate::error::BoxError;
use crate::graph::Graph;
use crate::store::{Store, StoreOptions};
use crate::stream::Stream;

impl<K: 'static, V: Clone + 'static, P> Stream<K, V, P> {
    /// Replaces each value with the result of an async call. Calls overlap, and results leave in the order of the input.
    ///
    /// A commit does not wait: it saves the open calls in `store`, and they are made again if the task moves or crashes.
    /// **Calls therefore happen at least once**, while their results have the guarantee of the application. After a change
    /// of keys, the store needs [`Store::key_codec`].
    ///
    /// The futures run on the thread of the task, so they need not be `Send`, and must not block. The task meanwhile reads
    /// more input, so later operators can see newer tables and a later stream time. The error of a call's last attempt
    /// follows [`Builder::on_processing_error`](crate::Builder::on_processing_error), and a panic stops the application.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// async fn price_of(article: i32) -> std::io::Result<i32> { Ok(article * 100) }
    ///
    /// app.stream::<i32, i32>("in").map_values_async("prices", Calls::at_most(64).retries(3), price_of).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 5)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 500)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn map_values_async<W: 'static, E: Into<BoxError>, F: Future<Output = Result<W, E>> + 'static>(
        self,
        store: impl Into<Store<K, V>>,
        calls: Calls,
        call: impl Fn(V) -> F + Send + Sync + 'static,
    ) -> Stream<K, W, P> {
        let start: Start<K, V, W> = Arc::new(move |_, value| typed::boxed(call(value.clone())));
        self.add_calls("map-values-async", store.into(), calls, start)
    }

    /// Ends the stream in an async call, with the rules of [`Self::map_values_async`]. Calls begin in the order of the input,
    /// but overlap even for equal keys, unless [`Calls::at_most`] is 1.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let (sender, seen) = std::sync::mpsc::channel();
    /// app.stream::<i32, i32>("in").for_each_async("notices", Calls::at_most(8), move |user, notice| {
    ///     let sender = sender.clone();
    ///     async move { sender.send((user, notice)) }
    /// });
    /// TestDriver::new(&app.build()?).send("in", 1, 5)?;
    /// assert_eq!(seen.try_recv()?, (1, 5));
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn for_each_async<E: Into<BoxError>, F: Future<Output = Result<(), E>> + 'static>(
        self,
        store: impl Into<Store<K, V>>,
        calls: Calls,
        call: impl Fn(K, V) -> F + Send + Sync + 'static,
    ) where
        K: Clone,
    {
        let start: Start<K, V, ()> =
            Arc::new(move |key, value| typed::boxed(call(key.clone(), value.clone())));
        let _ = self.add_calls("for-each-async", store.into(), calls, start);
    }

    #[track_caller]
    fn add_calls<W: 'static>(
        self,
        kind: &str,
        mut store: Store<K, V>,
        calls: Calls,
        start: Start<K, V, W>,
    ) -> Stream<K, W, P> {
        let (name, line) = (store.options.name.clone(), Location::caller());
        check(&mut self.plan.graph(), &mut store.options, &calls);
        let Some(key) = store.key.clone().or(self.key.clone()) else {
            self.plan.graph().mistake(format!(
                "the keys have changed, so the open calls need a codec for them, such as Store::new({name:?}).key_codec(Json)"
            ));
            return Stream::of(&self.plan, self.node);
        };
        let store = store.declare(&self.plan, Arc::new(saved::CallsLayout), key, self.value.clone());
        let id = store.id;
        let stream = self.operator(kind, move |wiring, next| {
            let caller = Rc::new(Caller { store: store.clone(), start: start.clone(), next });
            let queue = Queue::new(wiring, id, caller.clone(), calls.clone(), line);
            handler(move |cx, key, value| queue.push(cx, caller.call(key, value)))
        });
        self.plan.graph().connect(stream.node, id);
        stream.keys_of(&self)
    }
}

#[track_caller]
fn check(graph: &mut Graph, store: &mut StoreOptions, calls: &Calls) {
    let mistakes = [
        (store.is_cached.replace(false) == Some(true), "with_cache has no effect"),
        (!store.is_logged, "without_changelog would lose records"),
    ];
    for (_, mistake) in mistakes.into_iter().chain(calls.mistakes()).filter(|(is_made, _)| *is_made) {
        graph.mistake(format!("{mistake} for the calls {:?}", store.name));
    }
}
