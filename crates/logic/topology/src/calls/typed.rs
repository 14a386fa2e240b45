//! The part of an async operator that knows the types of its records.

use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{self, Poll, Waker, ready};

use crate::codec::Part;
use crate::engine::{Context, Next};
use crate::error::{BoxError, Flow, Halt};
use crate::store::TypedStore;

type Attempt<W> = Pin<Box<dyn Future<Output = Result<W, BoxError>>>>;

/// The closure of the application.
pub(super) type Start<K, V, W> = Arc<dyn Fn(&K, &V) -> Attempt<W> + Send + Sync>;

pub(super) fn boxed<W, E: Into<BoxError>>(
    future: impl Future<Output = Result<W, E>> + 'static,
) -> Attempt<W> {
    Box::pin(async move { future.await.map_err(Into::into) })
}

/// A record with its future or its result.
pub(super) trait Call {
    /// Polls the current attempt, and begins one if there is none.
    fn poll(&mut self, waker: &Waker) -> Poll<Result<(), BoxError>>;

    /// Drops the current attempt.
    fn end_attempt(&mut self);

    /// Passes on the result of a call that has succeeded.
    fn forward(self: Box<Self>, cx: &mut Context<'_>) -> Flow;

    /// The key and the value.
    fn encode(&self, cx: &mut Context<'_>) -> Flow<[Option<Vec<u8>>; 2]>;
}

/// Keeps the place of a call that a policy has skipped, because saved calls have to finish in their order.
pub(super) struct Skipped;

impl Call for Skipped {
    fn poll(&mut self, _: &Waker) -> Poll<Result<(), BoxError>> {
        Poll::Ready(Ok(()))
    }

    fn end_attempt(&mut self) {}

    fn forward(self: Box<Self>, _: &mut Context<'_>) -> Flow {
        Ok(())
    }

    fn encode(&self, _: &mut Context<'_>) -> Flow<[Option<Vec<u8>>; 2]> {
        Err(Halt)
    }
}

/// The reverse of [`Call::encode`].
pub(super) trait Decode {
    fn decode(self: Rc<Self>, cx: &mut Context<'_>, record: [Option<&[u8]>; 2]) -> Flow<Box<dyn Call>>;
}

/// What the calls of an operator in a task share.
pub(super) struct Caller<K, V, W> {
    pub store: Arc<TypedStore<K, V>>,
    pub start: Start<K, V, W>,
    pub next: Next<K, W>,
}

impl<K: 'static, V: 'static, W: 'static> Caller<K, V, W> {
    pub fn call(self: &Rc<Self>, key: K, value: V) -> Box<dyn Call> {
        Box::new(Typed { caller: self.clone(), key, value, attempt: None, result: None })
    }
}

impl<K: 'static, V: 'static, W: 'static> Decode for Caller<K, V, W> {
    fn decode(self: Rc<Self>, cx: &mut Context<'_>, [key, value]: [Option<&[u8]>; 2]) -> Flow<Box<dyn Call>> {
        let key = cx.decode(self.store.id, Part::Key, key, |place| self.store.key.read(key, place))?;
        let value =
            cx.decode(self.store.id, Part::Value, value, |place| self.store.value.read(value, place))?;
        Ok(self.call(key, value))
    }
}

struct Typed<K, V, W> {
    caller: Rc<Caller<K, V, W>>,
    key: K,
    value: V,
    attempt: Option<Attempt<W>>,
    result: Option<W>,
}

impl<K: 'static, V: 'static, W> Call for Typed<K, V, W> {
    fn poll(&mut self, waker: &Waker) -> Poll<Result<(), BoxError>> {
        let attempt = self.attempt.get_or_insert_with(|| (self.caller.start)(&self.key, &self.value));
        self.result = Some(ready!(attempt.as_mut().poll(&mut task::Context::from_waker(waker)))?);
        Poll::Ready(Ok(()))
    }

    fn end_attempt(&mut self) {
        self.attempt = None;
    }

    fn forward(self: Box<Self>, cx: &mut Context<'_>) -> Flow {
        self.caller.next.forward(
            cx,
            self.key,
            self.result.expect("only a call that has succeeded is forwarded"),
        )
    }

    fn encode(&self, cx: &mut Context<'_>) -> Flow<[Option<Vec<u8>>; 2]> {
        let store = &self.caller.store;
        Ok([
            cx.encode(store.id, Part::Key, |place| store.key.to_vec(&self.key, place))?,
            cx.encode(store.id, Part::Value, |place| store.value.to_vec(&self.value, place))?,
        ])
    }
}
