//! `milena connector` with what real workers do not do on demand. The suite `connect-commands` has Java's workers.

pub(crate) mod worker;

use serde_json::json;

use self::worker::Worker;
use crate::commands::node::{Told, milena, run};
use crate::commands::ports;

/// A context with two Connect clusters, and no broker. `shop` runs in the first.
struct Site {
    home: tempfile::TempDir,
    old: Worker,
    new: Worker,
}

pub(crate) fn secret() -> String {
    format!("made-{}", std::process::id())
}

impl Site {
    fn start() -> Self {
        let site =
            Self { home: tempfile::tempdir().expect("made"), old: Worker::start(), new: Worker::start() };
        site.ends(&format!("ctx set here -b {} --connect OLD,NEW", ports::reserve()), 0, "");
        site.ends("ctx use here", 0, "");
        site.ends("connector create shop connector.class=Shop pin=PIN --connect OLD", 0, "created");
        site.old.state.lock().offset = json!({"at": 7});
        site
    }

    /// Checks the exit code, a part of the output, and that the secret is not printed.
    #[track_caller]
    fn ends(&self, line: &str, code: i32, words: &str) -> Told {
        let line = line.replace("OLD", &self.old.url).replace("NEW", &self.new.url).replace("PIN", &secret());
        let told = run(milena()
            .env("XDG_CONFIG_HOME", self.home.path())
            .current_dir(&self.home)
            .args(line.split(' ')));
        let all = format!("{}{}", told.out, told.err);
        assert!(
            told.code == Some(code) && all.contains(words) && !all.contains(&secret()),
            "{line}: {told:?}"
        );
        told
    }

    fn save(&self, name: &str, content: impl AsRef<[u8]>) {
        std::fs::write(self.home.path().join(name), content).expect("written");
    }
}

#[test]
fn a_move_that_ends_after_any_change_is_continued_by_the_same_command() {
    for request in
        [("POST", "/connectors"), ("PUT", "/stop"), ("PATCH", "/offsets"), ("PUT", "/resume"), ("DELETE", "")]
    {
        let site = Site::start();
        [&site.old, &site.new].iter().for_each(|worker| worker.state.lock().unanswered = Some(request));
        site.ends("connector move shop --to NEW", 7, "to go on: run the same command again");
        assert!([&site.old, &site.new].iter().any(|worker| worker.state.lock().target == "STOPPED"));
        site.ends("connector move shop --to NEW", 0, &site.new.url);
        let new = site.new.state.lock();
        assert_eq!(
            (&new.starts, &new.config["pin"]),
            (&vec![json!({"at": 7})], &json!(secret())),
            "{request:?}"
        );
        assert!(site.old.state.lock().config.is_null());
    }
}

#[test]
fn a_move_back_takes_the_offsets_only_from_a_copy_that_has_got_them() {
    let site = Site::start();
    site.old.state.lock().unanswered = Some(("PUT", "/stop"));
    site.ends("connector move shop --to NEW", 7, "error[connect]");
    site.ends("connector resume shop", 2, "choose one with --connect");
    site.ends("connector move shop --to OLD", 4, "different offsets");
    site.new.state.lock().trace = Some("no disk".to_owned());
    site.ends("connector move shop --to NEW", 1, "error[connector-failed]: shop: task 0 has failed: no disk");
    site.new.state.lock().offset = json!({"at": 8});
    site.ends("connector move shop --to OLD", 0, "moved");
    assert_eq!(site.old.state.lock().starts, [json!({"at": 8})]);
}

#[test]
fn a_change_is_repeated_during_a_rebalance_and_not_made_in_a_dry_run() {
    let site = Site::start();
    for verb in ["stop shop", "delete shop", "restart shop", "set shop a=b", "move shop --to NEW"] {
        site.ends(&format!("connector {verb} --dry-run"), 0, "would be");
    }
    assert!(!site.ends("connector describe shop -o json", 0, "RUNNING").out.contains("\"a\""));
    site.old.state.lock().conflicts = 2;
    site.ends("connector stop shop", 0, "connector shop stopped");
    site.ends("connector stop shp", 3, "error[no-connector]: there is no connector shp; did you mean shop?");
    site.ends(&format!("connector list --connect OLD,{}", ports::reserve()), 6, "STOPPED");
}

#[test]
fn a_secret_that_only_the_plug_in_knows_is_never_shown_and_never_overwritten() {
    let site = Site::start();
    site.old.state.lock().trace = Some(format!("Outer\n\tat a\nCaused by: {} is wrong\n\tat b", secret()));
    for line in ["connector list -o wide", "connector describe shop", "why connector shop"] {
        site.ends(line, 0, "[hidden] is wrong");
    }
    site.ends("connector set shop port=x", 2, "error[connector]: port: no connection with \"[hidden]\"");
    site.ends("connector set shop pin=PIN2 --dry-run", 0, "[hidden]  [hidden]");
    let described = site.ends("connector describe shop -o json", 0, "").out;
    site.save(
        "shop.json",
        Vec::from_iter(format!("\u{feff}{described}").encode_utf16().flat_map(u16::to_le_bytes)),
    );
    site.ends("connector create -f shop.json --connect NEW", 2, "pin: write the secret");
    site.ends("connector set shop -f shop.json port=1", 0, "port");
    assert_eq!(
        site.old.state.lock().config,
        json!({"name": "shop", "connector.class": "Shop", "pin": secret(), "port": "1"})
    );
}

#[test]
fn the_notices_of_a_running_task_are_shown_without_secrets() {
    let site = Site::start();
    let task = json!({"id": 0, "state": "RUNNING", "notices": [format!("dropped 3: {} is wrong", secret())]});
    let status = json!({"connector": {"state": "RUNNING"}, "tasks": [task]});
    for line in ["connector list -o json", "connector describe shop", "why connector shop"] {
        site.old.state.lock().script = vec![("GET /connectors/shop/status", 200, status.clone())];
        site.ends(line, 0, "task 0: dropped 3: [hidden] is wrong");
    }
}

#[test]
fn a_login_goes_only_to_the_workers_for_which_it_is_meant() {
    let site = Site::start();
    let context = format!("ctx set here -b {} --command-config login --connect", ports::reserve());
    for (key, is_sent) in [("basic.auth.user.info", false), ("connect.basic.auth.user.info", true)] {
        site.save("login", format!("{key}=ann:{}", secret()));
        site.ends(&format!("{context} OLD"), 0, "");
        site.ends("connector list --connect OLD,NEW", 0, "shop");
        assert_eq!([&site.old, &site.new].map(|worker| worker.state.lock().has_seen_login), [is_sent, false]);
    }
    site.ends(&format!("{context} ann:PIN@{}", ports::reserve()), 2, "a context keeps no password");
}
