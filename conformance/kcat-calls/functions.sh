# What the calls in this folder can use (suites/commands/kcat_command.py). $S is a broker, and $CLOSED an address that refuses connections.
set -o pipefail
B="-b $S"

# The real kcat on both sides, to prepare a topic or to read what a call has written.
real() { "$REAL" $B -X fetch.wait.max.ms=10 "$@"; }

# written TOPIC [OPTION...]: all that its records consist of.
written() { real -C -q -e -f '%p %o %K:%k %S:%s [%h]\n' -t "$@"; }

# topic NAME REPLICAS [OPTION...]: `topic t 1,2` has two partitions, on brokers 1 and 2.
topic() { "$MILENA" kafka topics --bootstrap-server "$S" --create --topic "$1" --replica-assignment "${@:2}" >/dev/null; }

# committed GROUP: its topics, partitions and offsets.
committed() {
    "$MILENA" kafka consumer-groups --bootstrap-server "$S" --describe --group "$1" 2>/dev/null |
        awk -v group="$1" '$1 == group { print "committed", $2, $3, $4 }' | sort || true
}

# Each answer of a broker names any broker as the controller.
any_controller() { sed -E 's/ \(controller\)//; s/"controllerid":[0-9]+/"controllerid":N/'; }

# eventually COMMAND...: repeats it until it succeeds.
eventually() { until "$@" >/dev/null 2>&1; do sleep 0.05; done; }

# has_line PATTERN COMMAND...
has_line() { grep -q -- "$1" <<<"$("${@:2}")"; }

# begin COMMAND...: starts it in the background with this input, which stays open. Its outputs go to the files out and err.
begin() {
    rm -f in out err
    mkfifo in
    "$@" <in >out 2>err &
    begun=$!
    exec 9>in
    cat >&9
}

# shown PATTERN: waits until the command in the background has printed it.
shown() { eventually grep -q -- "$1" out err; }

# end [SIGNAL]: sends the signal, closes the input, and has the outputs and the exit code of the command.
end() {
    [ $# = 0 ] || kill -"$1" $begun
    exec 9>&-
    wait $begun 2>/dev/null
    local code=$?
    cat out
    cat err >&2
    return $code
}

# typed COMMAND...: its input is a terminal.
typed() { python3 -c 'import pty, subprocess, sys; sys.exit(subprocess.call(sys.argv[1:], stdin=pty.openpty()[1]))' "$@"; }

# unread COMMAND...: its output is a pipe that nobody reads any more.
unread() { python3 -c 'import os, subprocess, sys; r, w = os.pipe(); os.close(r); sys.exit(subprocess.call(sys.argv[1:], stdout=w))' "$@"; }
