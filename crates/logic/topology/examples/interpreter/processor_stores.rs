//! The stores of processors, with arbitrary writes and reads.

use topology::{
    AnyStore, BoxError, Context, Halt, KeyValueStore, Processor, ProcessorContext, Record, Session,
    SessionStore, Topic, Validity, VersionedStore, WindowStore,
};

use crate::graph::Graph;
use crate::node::{Dice, Node, Shown, Word, joined};

#[derive(Clone, Copy)]
pub struct ProcessorStore(Kind, Dice);

#[derive(Clone, Copy)]
enum Kind {
    Plain(KeyValueStore<Word, Word>),
    Timestamped(KeyValueStore<Word, Word>),
    Lru(KeyValueStore<Word, Word>),
    Global(KeyValueStore<Word, Word>),
    Window(WindowStore<Word, Word>),
    Duplicates(WindowStore<Word, Word>),
    Session(SessionStore<Word, Word>),
    Versioned(VersionedStore<Word, Word>),
}

impl Graph<'_> {
    pub fn add_store(&self, node: Node<'_>) {
        let (app, store, dice) = (&self.app, node.store::<Word, Word>(), node.dice());
        let (size, retention) = (node.duration("size"), node.duration("retention"));
        let kind = match node.verb() {
            "key_value" => Kind::Plain(app.key_value_store(store)),
            "timestamped" => Kind::Timestamped(app.key_value_store(store)),
            "lru" => Kind::Lru(app.lru_store(store, node.number("size") as usize)),
            "window" if node.has("duplicates") => {
                Kind::Duplicates(app.window_store_with_duplicates(store, size, retention))
            }
            "window" => Kind::Window(app.window_store(store, size, retention)),
            "session" => Kind::Session(app.session_store(store, retention)),
            "versioned" => Kind::Versioned(app.versioned_store(store, node.duration("history"))),
            _ => {
                let rows = app.key_value_store(store);
                app.global_store(&rows, Topic::new(format!("in-{}", node.id())), move || Loader(rows, dice));
                Kind::Global(rows)
            }
        };
        self.keep(node.id(), ProcessorStore(kind, dice));
    }
}

/// What an operator lists in order to use the store.
pub fn handles(store: &Option<ProcessorStore>) -> Vec<&dyn AnyStore> {
    match store.as_ref().map(|store| &store.0) {
        None | Some(Kind::Global(_)) => vec![],
        Some(Kind::Plain(store) | Kind::Timestamped(store) | Kind::Lru(store)) => vec![store],
        Some(Kind::Window(store) | Kind::Duplicates(store)) => vec![store],
        Some(Kind::Session(store)) => vec![store],
        Some(Kind::Versioned(store)) => vec![store],
    }
}

impl ProcessorStore {
    /// Null deletes. Returns Java's number for the validity of a version, and 0 for other stores.
    pub fn write(self, cx: &mut Context<'_>, key: &Word, value: &Word, time: i64) -> Result<i64, Halt> {
        match self.0 {
            Kind::Global(_) => {}
            Kind::Plain(store) | Kind::Lru(store) if value.is_none() => store.delete(cx, key)?,
            Kind::Plain(store) | Kind::Lru(store) => store.put(cx, key, value)?,
            Kind::Timestamped(store) => store.put_at(cx, key, value, time + 1)?,
            Kind::Window(store) => store.put(cx, key, time - time % 2, value)?,
            Kind::Duplicates(store) => store.append(cx, key, time - time % 2, value)?,
            Kind::Session(store) => store.put(cx, &session(key, time), value)?,
            Kind::Versioned(store) => {
                return Ok(match store.put(cx, key, value, time)? {
                    Validity::Latest => -1,
                    Validity::Until(end) => end,
                    _ => i64::MIN,
                });
            }
        }
        Ok(0)
    }

    pub fn read(self, cx: &mut Context<'_>, key: &Word, time: i64) -> Result<Word, Halt> {
        let (Self(kind, dice), key) = (self, &key.clone().or(Some("a".into())));
        let (choice, times) =
            (dice.pick(7, &[key, &time]), (time - dice.pick(12, &[&time])).max(0)..=time + 1);
        match (kind, choice) {
            (Kind::Timestamped(store), _) => {
                Ok(store.get_timestamped(cx, key)?.map(|row| joined(&[&row.value, &row.timestamp])))
            }
            (Kind::Versioned(store), _) => {
                let found =
                    if choice == 0 { store.get(cx, key) } else { store.get_as_of(cx, key, *times.start()) };
                Ok(found?.map(|version| joined(&[&version.value, &version.valid_from])))
            }
            (Kind::Window(store) | Kind::Duplicates(store), 0) => {
                Ok(store.get(cx, key, time - time % 2)?.flatten())
            }
            (Kind::Window(store) | Kind::Duplicates(store), 1 | 2 | 5 | 6) => {
                let mut rows = match choice {
                    1 => store.fetch_all(cx, times)?,
                    2 => store.fetch_all(cx, times)?.backward(),
                    5 => store.range(cx, key.clone()..=Some("b".into()), times)?,
                    _ => store.range(cx, ..=key.clone(), times)?.backward(),
                };
                all(|| rows.next(cx))
            }
            (Kind::Window(store) | Kind::Duplicates(store), _) => {
                let rows = store.fetch(cx, key, times)?;
                let mut rows = if choice == 3 { rows } else { rows.backward() };
                all(|| Ok(rows.next(cx)?.map(|row| Record::new(row.key.start, row.value, 0))))
            }
            (Kind::Session(store), 0) => Ok(store.get(cx, &session(key, time))?.flatten()),
            (Kind::Session(store), _) => {
                let mut rows = match choice {
                    1 | 2 => store.overlapping(cx, key, times)?,
                    3 | 4 => store.overlapping(cx, key, times)?.backward(),
                    5 => store.overlapping_range(cx, key.clone()..=Some("b".into()), times)?,
                    _ => store.overlapping_range(cx, ..=key.clone(), times)?.backward(),
                };
                all(|| rows.next(cx))
            }
            (Kind::Lru(store), _) | (Kind::Plain(store) | Kind::Global(store), 0) => {
                Ok(store.get(cx, key)?.flatten())
            }
            (Kind::Plain(store) | Kind::Global(store), _) => {
                let mut rows = match choice {
                    1 => store.all(),
                    2 => store.prefix("a"),
                    3 => store.range(cx, key.clone()..=Some("b".into()))?,
                    _ => store.range(cx, key.clone()..)?.backward(),
                };
                all(|| rows.next(cx))
            }
        }
    }
}

/// Java's stores disagree about the order of sessions with equal ends, so the start follows from the end.
fn session(key: &Word, time: i64) -> Session<Word> {
    Session::new(key.clone(), time - time % 8, time - time % 4 + 3)
}

fn all<K: Shown>(mut next: impl FnMut() -> Result<Option<Record<K, Word>>, Halt>) -> Result<Word, Halt> {
    let mut text = String::new();
    while let Some(row) = next()? {
        text += &joined(&[&row.key, &row.value]);
    }
    Ok(Some(text))
}

/// Fills a global store.
struct Loader(KeyValueStore<Word, Word>, Dice);

impl Processor<Word, Word> for Loader {
    type Key = ();
    type Value = ();

    fn process(
        &mut self,
        cx: &mut ProcessorContext<'_, (), ()>,
        record: Record<Word, Word>,
    ) -> Result<(), BoxError> {
        let Self(rows, dice) = *self;
        if record.key.is_some() {
            let value = dice.value(&[&record.value, &rows.get(cx, &record.key)?]);
            rows.put(cx, &record.key, &value)?;
        }
        Ok(())
    }
}
