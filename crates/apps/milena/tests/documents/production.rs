//! Runs docs/production.md. Its three machines are loopback addresses with a folder each, in which `ssh`, `scp`, `install` and
//! `systemctl` work. A node is started by the command of the service.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};

use crate::documents::fence::Fence;
use crate::documents::pages;
use crate::documents::session::Session;

/// The page.
pub const PAGE: &str = "docs/production.md";

const HOSTS: [&str; 3] = ["kafka-1.example.org", "kafka-2.example.org", "kafka-3.example.org"];
/// Those of clients, of controllers and of metrics.
const PORTS: [u16; 3] = [9092, 9093, 9404];

/// The files have other ports if somebody uses these.
const MILENA: &str = r#"#!/bin/sh
BINARY "$@" || exit
[ "$1 $2" != "security create" ] || sed -i 's/:\(9092\|9093\|9404\)\b/:PREFIX\1/g' security/*.properties security/*.conf
"#;

const SCP: &str = r#"#!/bin/sh
home=MACHINES/${2%%:*}/home
mkdir -p "$home" && cp "$1" "$home/${2#*:}"
"#;

const SSH: &str = r#"#!/bin/sh
[ "$1" != -t ] || shift
export MACHINE=MACHINES/$1
shift
cd "$MACHINE/home" && exec sh -c "$*"
"#;

const SUDO: &str = "#!/bin/sh\nexec \"$@\"\n";

/// There is no user milena here.
const INSTALL: &str = r#"#!/bin/sh
[ "$1 $2 $3 $4 $5" = "-o milena -g milena -m" ] || exit 1
PATH=${PATH#*:} exec install -D -m "$6" "$7" "$MACHINE$8"
"#;

/// The last process may be a zombie that nobody waits for.
const SYSTEMCTL: &str = r#"#!/bin/sh
end() {
    [ -s "$MACHINE/pid" ] || return 0
    kill "-$1" "$(cat "$MACHINE/pid")"
    while [ -e "/proc/$(cat "$MACHINE/pid")/exe" ]; do sleep 0.02; done
    rm "$MACHINE/pid"
}
case "$*" in
"kill --signal KILL milena") end KILL ;;
"restart --no-block milena")
    end TERM
    settings=$MACHINE/etc/milena/server.properties
    data=$MACHINE$(sed -n 's/^log.dirs=//p' "$settings")
    BINARY $(sed -n "s|^ExecStart=/usr/bin/milena \(.*\)/etc/milena/server.properties$|\1$settings|p" UNIT) --data-dir "$data" &
    echo $! > "$MACHINE/pid" ;;
*) exit 1 ;;
esac
"#;

/// The machines, and what the page calls them.
struct Machines {
    /// The name of each, and its address.
    addresses: [(&'static str, String); 3],
    /// What stands before the digits of each port.
    prefix: &'static str,
}

impl Machines {
    /// Addresses that other tests do not use, and ports that are free there.
    fn new() -> Self {
        let process = std::process::id();
        let (high, low) = (64 + process / 256 % 64, process % 256);
        let mut last = 0;
        let addresses = HOSTS.map(|host| {
            last += 1;
            (host, format!("127.{high}.{low}.{last}"))
        });
        let is_free = |prefix: &&str| {
            PORTS.iter().all(|port| {
                let port: u16 = format!("{prefix}{port}").parse().expect("a port");
                addresses.iter().all(|(_, address)| TcpListener::bind((address.as_str(), port)).is_ok())
            })
        };
        let prefix = ["", "1", "2"].into_iter().find(is_free).expect("ports are free");
        Self { addresses, prefix }
    }

    /// A block, or a command, of the page for these machines.
    fn translate(&self, text: &str) -> String {
        let mut text = text.to_owned();
        for (host, address) in &self.addresses {
            text = text.replace(host, address);
        }
        for port in PORTS {
            text = text.replace(&format!(":{port}"), &format!(":{}{port}", self.prefix));
        }
        text
    }

    fn provide(&self, session: &Session) {
        let unit = pages::root().join("packaging/milena.service");
        let machines = session.scratch().join("machines");
        for (name, script) in [
            ("milena", MILENA),
            ("scp", SCP),
            ("ssh", SSH),
            ("sudo", SUDO),
            ("install", INSTALL),
            ("systemctl", SYSTEMCTL),
        ] {
            let script = script
                .replace("BINARY", env!("CARGO_BIN_EXE_milena"))
                .replace("MACHINES", &machines.display().to_string())
                .replace("UNIT", &unit.display().to_string())
                .replace("PREFIX", self.prefix);
            session.provide(name, &script);
        }
    }

    /// The page of metrics of a machine.
    fn metrics(&self, host: &str, password: &str) -> String {
        let mut stream = TcpStream::connect(self.translate(&format!("{host}:9404"))).expect("it listens");
        write!(stream, "GET /metrics HTTP/1.0\r\nAuthorization: Bearer {password}\r\n\r\n").expect("sent");
        let mut page = String::new();
        stream.read_to_string(&mut page).expect("text");
        page
    }
}

#[test]
fn the_cluster_of_the_page_outlives_a_machine_and_gets_another() {
    let machines = Machines::new();
    let mut session = Session::new(PAGE);
    machines.provide(&session);
    let folders = session.scratch().join("machines");
    let mut run =
        |fence: &Fence| session.run(&Fence { text: machines.translate(&fence.text), ..fence.clone() });
    let of_test =
        |info: &str, text: String| Fence { page: PAGE.to_owned(), line: 0, info: info.to_owned(), text };
    let fences: Vec<Fence> =
        pages::fences().into_iter().filter(|fence| fence.page == PAGE && fence.is_run()).collect();
    fences.iter().for_each(&mut run);
    for host in HOSTS {
        let file = folders.join(machines.translate(host)).join("etc/milena/server.properties");
        let settings = std::fs::read_to_string(file).expect("it is installed");
        let password =
            settings.lines().find_map(|line| line.strip_prefix("milena.http.password=")).expect("it is set");
        assert!(
            machines.metrics(host, password).contains("kafka_server_replicamanager_partitioncount"),
            "{host}"
        );
        assert!(machines.metrics(host, "other").contains(" 401 "), "{host}");
    }

    let [lost, ..] = HOSTS;
    let folder = folders.join(lost);
    let die = format!("ssh {lost} sudo systemctl kill --signal KILL milena\nrm -r {}\n", folder.display());
    run(&of_test("sh", die));
    // The group may have no offset in the partition of the second record yet.
    let more = "$ echo \"a tandem\" | milena produce orders --command-config ann.properties\n1 record sent to orders\n\
        $ milena consume orders --group readers --from-beginning --count 1 --command-config bob.properties\na tandem\n";
    run(&of_test("console", more.to_owned()));

    // As the page says: step 3 for the name of the lost machine.
    let install = fences.iter().find(|fence| fence.text.contains("scp ")).expect("step 3");
    run(&of_test("sh", install.text.replace(&HOSTS.join(" "), lost)));
    run(&of_test("console until", "$ milena partition list --troubled -o name\n".to_owned()));
    run(fences.iter().find(|fence| fence.text.contains("milena cluster status")).expect("step 4"));
    session.end();
}
