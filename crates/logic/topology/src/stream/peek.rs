//! `peek`, `for_each` and `print`: effects outside of Kafka.

use std::fmt::Debug;
use std::io::Write;

use super::{Stream, ok};
use crate::error::BoxError;

impl<K: 'static, V: 'static, P> Stream<K, V, P> {
    /// Shows each record to a closure, and passes it on. After a crash, the closure can see a record again.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let (sender, seen) = std::sync::mpsc::channel();
    /// app.stream::<i32, i32>("in").peek(move |key, _| sender.send(*key).unwrap()).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 5)])?;
    /// assert_eq!(seen.try_recv()?, 1);
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 5)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn peek(self, look: impl Fn(&K, &V) + Send + Sync + 'static) -> Self {
        self.try_peek(move |key, value| {
            look(key, value);
            ok(())
        })
    }

    /// [`Self::peek`] with a closure that can fail. A record that fails is not passed on.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let (sender, seen) = std::sync::mpsc::channel();
    /// app.stream::<i32, i32>("in").try_peek(move |key, _| sender.send(*key)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 5)])?;
    /// assert_eq!(seen.try_recv()?, 1);
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 5)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn try_peek<E: Into<BoxError>>(
        self,
        look: impl Fn(&K, &V) -> Result<(), E> + Send + Sync + 'static,
    ) -> Self {
        self.expand("peek", move |key, value| look(&key, &value).map(|()| Some((key, value))))
            .keys_of(&self)
            .values_of(&self)
    }

    /// Ends the stream in a closure. After a crash, the closure can get a record again.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let (sender, seen) = std::sync::mpsc::channel();
    /// app.stream::<i32, i32>("in").for_each(move |_, value| sender.send(value).unwrap());
    /// TestDriver::new(&app.build()?).send("in", 1, 5)?;
    /// assert_eq!(seen.try_recv()?, 5);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn for_each(self, take: impl Fn(K, V) + Send + Sync + 'static) {
        self.try_for_each(move |key, value| {
            take(key, value);
            ok(())
        });
    }

    /// [`Self::for_each`] with a closure that can fail.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.on_processing_error(OnError::DeadLetter("out".into()));
    /// app.stream::<i32, i32>("in").try_for_each(|_, n| if n < 0 { Err("negative") } else { Ok(()) });
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 5), (2, -5)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(2, -5)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn try_for_each<E: Into<BoxError>>(
        self,
        take: impl Fn(K, V) -> Result<(), E> + Send + Sync + 'static,
    ) {
        let _: Stream<(), ()> = self.expand("for-each", move |key, value| take(key, value).map(|()| None));
    }

    /// Ends the stream on the standard output, with lines of the form `[label]: key, value`.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let numbers = app.stream::<i32, i32>("in");
    /// numbers.clone().print("numbers");
    /// numbers.to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 5)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 5)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn print(self, label: &str)
    where
        K: Debug,
        V: Debug,
    {
        let label = label.to_owned();
        self.try_for_each(move |key, value| writeln!(std::io::stdout(), "[{label}]: {key:?}, {value:?}"));
    }
}
