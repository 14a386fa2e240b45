//! Polls of a file of SQLite. Most polls are those of a new task, so all that a feed knows has to be in its offset.

use std::sync::Arc;

use connect_model::{Map, Value};
use connector::{Directories, Fault, Notices, Offsets, Outlet};
use tempfile::TempDir;

use super::cursor::{CHANGED_COLUMNS, Cursor};
use super::feed::Feed;
use super::place::Position;
use super::rules::Rules;
use crate::database::{Access, Session};

const TABLE: &str =
    "CREATE TABLE t (id integer NOT NULL, at timestamp NOT NULL DEFAULT '2020-01-01', note text);";
const MODES: [&str; 3] = ["mode=incrementing", "mode=timestamp", "mode=timestamp+incrementing"];

struct Site {
    directory: TempDir,
    session: Session,
    rules: Arc<Rules>,
    offsets: Offsets,
    notices: Notices,
}

impl Site {
    /// The table has the ids 2 and 3, with the same time.
    async fn new(more: &str, suffix: &str) -> Self {
        let text = format!(
            "connection.url=jdbc:sqlite:db incrementing.column.name=id timestamp.column.name=at batch.max.rows=1 {more}"
        );
        let rules = Rules::confluent(&crate::settings(&super::CONFLUENT, &text)).unwrap();
        let rules = Arc::new(Rules { query_suffix: suffix.into(), ..rules });
        let directory = tempfile::tempdir().unwrap();
        let directories =
            Directories { roots: vec![directory.path().canonicalize().unwrap()], ..Directories::default() };
        let mut session = Session::new(rules.url.clone(), Access::Write, &directories).unwrap();
        session.transact(&format!("{TABLE} INSERT INTO t (id) VALUES (2), (3);")).await.unwrap();
        Self { directory, session, rules, offsets: Offsets::default(), notices: Notices::default() }
    }

    /// The ids of a poll after these statements.
    async fn after(&mut self, statements: &str) -> Result<String, Fault> {
        self.poll(&mut self.feed(), statements).await
    }

    fn feed(&self) -> Feed {
        Feed::new(self.rules.clone(), vec!["t".into()], 1, &self.offsets, self.notices.clone()).unwrap()
    }

    async fn poll(&mut self, feed: &mut Feed, statements: &str) -> Result<String, Fault> {
        self.session.transact(statements).await.unwrap();
        feed.progress.lookback.due = tokio::time::Instant::now();
        let (mut outlet, mut batches, _durable) = Outlet::new();
        let session = &mut self.session;
        let mut ids = String::new();
        let receiving = async {
            while let Some(batch) = batches.recv().await {
                self.offsets.update(batch.offsets);
                for record in batch.records {
                    let Value::Struct(values) = &record.value.value else { panic!("a row is a struct") };
                    ids += &values[0].as_i64().unwrap().to_string();
                }
            }
        };
        tokio::join!(async move { feed.poll(session, &mut outlet).await }, receiving).0?;
        Ok(ids)
    }

    async fn play(&mut self, steps: &[(&str, &str)]) {
        for (statements, ids) in steps {
            assert_eq!(self.after(statements).await.unwrap(), *ids, "{statements}");
        }
    }

    fn set_offset(&mut self, count: i64) {
        self.offsets =
            Offsets::of(Map::from_iter([("table", "t")]), Map::from_iter([("incrementing", count)]));
    }
}

#[tokio::test]
async fn a_late_row_with_the_last_time_is_read() {
    for (mode, again) in [("mode=timestamp", "31"), ("mode=timestamp+incrementing", "1")] {
        let steps = [
            ("", "23"),
            ("DELETE FROM t WHERE id = 2", ""),
            ("INSERT INTO t (id) VALUES (1)", again),
            ("", ""),
        ];
        Site::new(mode, "").await.play(&steps).await;
    }
}

#[tokio::test]
async fn a_limit_between_equal_positions_loses_no_row() {
    let steps = [("INSERT INTO t (id) VALUES (3), (4)", "23"), ("", "334"), ("", "")];
    Site::new("mode=incrementing", "LIMIT 2").await.play(&steps).await;
    Site::new("mode=timestamp+incrementing", "LIMIT 1").await.play(&[("", "2"), ("", "3"), ("", "")]).await;
}

#[tokio::test]
async fn the_numbers_of_deleted_rows_are_read_when_they_come_again() {
    let mut site = Site::new("mode=incrementing", "").await;
    site.play(&[("", "23"), ("DELETE FROM t WHERE id = 3", ""), ("INSERT INTO t (id) VALUES (3)", "3")])
        .await;
    site.play(&[(&format!("DROP TABLE t; {TABLE}"), ""), ("INSERT INTO t (id) VALUES (1)", "1")]).await;
}

#[tokio::test]
async fn a_table_with_other_rows_fails_until_its_offset_is_set() {
    for rows in ["(1, 'new')", "(1, 'new'), (3, 'new')"] {
        let mut site = Site::new("mode=incrementing", "").await;
        site.play(&[("", "23"), ("UPDATE t SET note = 'old'", ""), ("ALTER TABLE t DROP at", "")]).await;
        let again = format!("DROP TABLE t; {TABLE} INSERT INTO t (id, note) VALUES {rows}, (4, 'new')");
        assert!(site.after(&again).await.unwrap_err().cause.contains("recreated"));
        site.set_offset(3);
        site.play(&[("", "4")]).await;
    }
}

#[tokio::test]
async fn an_offset_with_only_a_position_can_lie_ahead() {
    let mut site = Site::new("mode=incrementing", "").await;
    site.set_offset(7);
    site.play(&[("", ""), ("", ""), ("INSERT INTO t (id) VALUES (7), (8)", "8")]).await;
}

#[tokio::test]
async fn without_the_checks_an_offset_has_only_the_members_of_java() {
    let mut site = Site::new("mode=incrementing milena.check.continuity=false", "").await;
    site.play(&[("", "23")]).await;
    assert_eq!(site.offsets.iter().next().unwrap().1, Some(Map::from_iter([("incrementing", 3_i64)])));
}

#[tokio::test]
async fn rows_that_no_poll_finds_fail_a_query_unless_they_are_accepted() {
    for more in ["", "validate.non.null=false"] {
        let mut site =
            Site::new(&format!("mode=timestamp topic.prefix=t query=SELECT*FROM/**/loose {more}"), "").await;
        let create = "CREATE TABLE loose (id integer, at timestamp); INSERT INTO loose VALUES (1, NULL), (2, '2020-01-01');";
        let mut feed =
            Feed::new(site.rules.clone(), Vec::new(), 1, &site.offsets, site.notices.clone()).unwrap();
        match site.poll(&mut feed, create).await {
            Err(fault) => {
                assert!(more.is_empty() && fault.remedy.unwrap().contains("validate.non.null=false"))
            }
            Ok(ids) => assert!(
                !more.is_empty()
                    && ids == "2"
                    && site.notices.lines().concat().contains("1 have no timestamp")
            ),
        }
    }
}

#[tokio::test]
async fn a_replaced_table_with_earlier_times_fails() {
    let mut site = Site::new("mode=timestamp", "").await;
    site.play(&[("", "23")]).await;
    let again = "DROP TABLE t; CREATE TABLE t (id integer, at timestamp NOT NULL); INSERT INTO t VALUES (1, '2019-01-01')";
    assert!(site.after(again).await.unwrap_err().cause.contains("may have been replaced"));
}

#[tokio::test]
async fn a_late_row_is_read_once_with_or_without_restarts() {
    let steps = [
        ("INSERT INTO t (id, at) VALUES (5, '2020-01-05'), (8, '2020-01-08')", "2358"),
        ("DELETE FROM t WHERE id = 2; INSERT INTO t (id, at) VALUES (1, '2019-01-01')", "1"),
        ("INSERT INTO t (id, at) VALUES (4, '2020-01-04'), (7, '2020-01-07'), (9, '2020-01-09')", "479"),
        ("", ""),
    ];
    for mode in MODES {
        Site::new(mode, "").await.play(&steps).await;
        let mut site = Site::new(mode, "").await;
        let mut feed = site.feed();
        for (statements, ids) in steps {
            assert_eq!(site.poll(&mut feed, statements).await.unwrap(), ids, "{mode}");
        }
    }
}

#[tokio::test]
async fn a_late_row_repeats_only_the_rows_with_its_position() {
    let steps = [("", "23"), ("INSERT INTO t (id) VALUES (2)", "22"), ("", "")];
    Site::new("mode=incrementing", "").await.play(&steps).await;
}

#[tokio::test]
async fn a_late_row_is_read_although_all_sent_rows_are_deleted() {
    let steps = [("", "23"), ("DELETE FROM t; INSERT INTO t (id) VALUES (1)", "1"), ("", "")];
    Site::new("mode=incrementing", "").await.play(&steps).await;
}

#[tokio::test]
async fn late_rows_can_outnumber_the_trail() {
    let mut site = Site::new("mode=incrementing", "").await;
    // So many tables leave each one a trail of two positions.
    let mut feed =
        Feed::new(site.rules.clone(), vec!["t".into()], 250_000, &site.offsets, site.notices.clone())
            .unwrap();
    for (values, ids) in [("(6), (8)", "2368"), ("(4), (5), (7)", "457"), ("(9)", "9")] {
        assert_eq!(site.poll(&mut feed, &format!("INSERT INTO t (id) VALUES {values}")).await.unwrap(), ids);
    }
    assert_eq!(feed.progress.lookback.trail.start().count, Some(7));
}

#[tokio::test]
async fn another_mode_takes_no_sent_row_for_a_late_one() {
    for mode in MODES {
        let mut site = Site::new("mode=timestamp+incrementing", "").await;
        site.play(&[("UPDATE t SET at = '2019-01-01' WHERE id = 2", "23")]).await;
        site.rules = Site::new(mode, "").await.rules;
        site.play(&[("", ""), ("INSERT INTO t (id, at) VALUES (4, '2021-01-01')", "4"), ("", "")]).await;
    }
}

#[tokio::test]
async fn a_row_that_comes_too_late_for_the_trail_is_read_with_its_span() {
    for mode in MODES {
        let mut site = Site::new(&format!("{mode} milena.late.commit.ms=0"), "").await;
        let mut feed = site.feed();
        let late = "INSERT INTO t (id, at) VALUES (1, '2019-01-01'), (4, '2021-01-01')";
        let mut ids = Vec::new();
        for statements in [&[""; 7][..], &[late], &[""; 6]].concat() {
            ids.extend(site.poll(&mut feed, statements).await.unwrap().chars());
            tokio::time::pause();
            tokio::time::advance(std::time::Duration::from_secs(3600)).await;
            tokio::time::resume();
        }
        ids.sort_unstable();
        assert_eq!(String::from_iter(ids), "122334", "{mode}");
    }
}

#[tokio::test]
async fn a_poll_sends_no_row_with_the_columns_from_before_a_change() {
    for change in ["ALTER TABLE t ADD a text", "ALTER TABLE t DROP note", "ALTER TABLE t RENAME note TO a"] {
        let mut site = Site::new("mode=incrementing", "").await;
        let shape = site.session.describe("SELECT * FROM t").await.unwrap();
        let cursor = Cursor::new(&["t".into()], "t".into(), &shape, &[], &site.rules).unwrap();
        rusqlite::Connection::open(site.directory.path().join("db")).unwrap().execute_batch(change).unwrap();
        let fault = cursor.start(&mut site.session, &cursor.query(Position::default(), 0)).await.unwrap_err();
        assert!(fault.is_temporary() && fault.cause == CHANGED_COLUMNS, "{change}: {}", fault.cause);
        site.session.disconnect();
        site.play(&[("", "23")]).await;
    }
}
