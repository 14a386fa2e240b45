// Package milenatest starts a Kafka-compatible cluster for a test in milliseconds, and makes it fail on command.
//
// It runs the binary that MILENA_BINARY names, or else milena from the PATH. An error fails the test with
// [testing.TB.Fatal], so call the methods from the goroutine of the test that started the cluster. Another test,
// such as a subtest, uses [Cluster.For].
package milenatest

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"
)

// Cluster is a running cluster, with its data in memory.
type Cluster struct {
	t       reporter
	process *process
}

// reporter is the part of [testing.TB] that receives errors.
type reporter interface {
	Helper()
	Fatal(args ...any)
}

// noTest is the reporter of a cluster from [Launch].
type noTest struct{}

func (noTest) Helper()           {}
func (noTest) Fatal(args ...any) { panic(fmt.Sprint(args...)) }

// Option configures the cluster of [Start] or [Launch].
type Option struct{ flag string }

// Nodes sets the number of nodes. Their ids start at 1, and node 1 is the controller.
func Nodes(count int) Option { return Option{fmt.Sprintf("--nodes=%d", count)} }

// Property sets a broker property, such as num.partitions.
func Property(key string, value any) Option {
	return Option{fmt.Sprintf("--override=%s=%v", key, value)}
}

// Registry adds a schema registry.
func Registry() Option { return Option{"--registry"} }

// REST adds the HTTP API for records.
func REST() Option { return Option{"--rest"} }

// VirtualClock stops the clock of a single node until [Cluster.Advance].
func VirtualClock() Option { return Option{"--virtual-clock"} }

// Topic describes a new topic. A zero value means the default of the cluster.
type Topic struct {
	Name              string
	Partitions        int
	ReplicationFactor int
	Configs           map[string]string
}

// Partition is the state of a partition. Its Leader is 0 if it has none.
type Partition struct {
	Partition      int
	Leader         int
	Replicas       []int
	InSyncReplicas []int `json:"in_sync_replicas"`
}

// Record is a committed record. A null key or value is nil.
type Record struct {
	Partition   int
	Offset      int64
	TimestampMs int64 `json:"timestamp_ms"`
	Key, Value  []byte
	Headers     []Header
}

// Header is a header of a record.
type Header struct {
	Key   string
	Value []byte
}

// Start starts a cluster on free ports, and ends it with the test. A failed test shows the log of the nodes.
func Start(t testing.TB, options ...Option) *Cluster {
	t.Helper()
	cluster, err := Launch(options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		log := cluster.Log()
		if err := cluster.Close(); err != nil {
			t.Error(err)
		} else if t.Failed() {
			t.Logf("milena log:\n%s", log)
		}
	})
	return cluster.For(t)
}

// Launch starts a cluster outside a test, such as in TestMain. It runs until [Cluster.Close] or the end of this process.
// Its methods panic at an error, so tests use it through [Cluster.For].
func Launch(options ...Option) (*Cluster, error) {
	var flags []string
	for _, option := range options {
		flags = append(flags, option.flag)
	}
	process, err := startProcess(flags)
	if err != nil {
		return nil, err
	}
	return &Cluster{noTest{}, process}, nil
}

// For returns the same cluster, whose errors fail t. The cluster does not end with t.
func (c *Cluster) For(t testing.TB) *Cluster { return &Cluster{t, c.process} }

// Close ends a cluster from [Launch]. It returns an error if the process has crashed.
func (c *Cluster) Close() error { return c.process.close() }

// Brokers returns the address of each node.
func (c *Cluster) Brokers() []string { return strings.Split(c.BootstrapServers(), ",") }

// BootstrapServers returns the addresses of the nodes, separated by commas.
func (c *Cluster) BootstrapServers() string { return c.process.addresses["bootstrap_servers"] }

// RegistryURL is empty without the option [Registry].
func (c *Cluster) RegistryURL() string { return c.process.addresses["registry"] }

// RESTURL is empty without the option [REST].
func (c *Cluster) RESTURL() string { return c.process.addresses["rest"] }

// Log returns the last 64 KiB of the nodes' log.
func (c *Cluster) Log() string { return c.process.log() }

// CreateTopic returns when every node knows the topic.
func (c *Cluster) CreateTopic(topic Topic) {
	c.t.Helper()
	body := map[string]any{"name": topic.Name, "configs": topic.Configs}
	for key, number := range map[string]int{"partitions": topic.Partitions, "replication_factor": topic.ReplicationFactor} {
		if number != 0 {
			body[key] = number
		}
	}
	c.call(http.MethodPost, "/topics", body, nil)
}

// Partitions describes the partitions of a topic.
func (c *Cluster) Partitions(topic string) []Partition {
	c.t.Helper()
	var described struct{ Partitions []Partition }
	c.call(http.MethodGet, "/topics/"+url.PathEscape(topic), nil, &described)
	return described.Partitions
}

// Records returns all committed records of a topic, by partition and offset.
func (c *Cluster) Records(topic string) []Record {
	c.t.Helper()
	// A new leader needs a moment to learn what is committed.
	return c.AwaitRecords(topic, 0, 10*time.Second)
}

// AwaitRecords is [Cluster.Records], but waits for at least count records, and fails the test after the timeout.
func (c *Cluster) AwaitRecords(topic string, count int, timeout time.Duration) (records []Record) {
	c.t.Helper()
	path := fmt.Sprintf("/topics/%s/records?count=%d&timeout_ms=%d", url.PathEscape(topic), count, timeout.Milliseconds())
	c.call(http.MethodGet, path, nil, &records)
	return records
}

// StopNode shuts a node down cleanly.
func (c *Cluster) StopNode(node int) {
	c.t.Helper()
	c.call(http.MethodPost, fmt.Sprintf("/nodes/%d/stop", node), nil, nil)
}

// KillNode ends a node as kill -9 does.
func (c *Cluster) KillNode(node int) {
	c.t.Helper()
	c.call(http.MethodPost, fmt.Sprintf("/nodes/%d/kill", node), nil, nil)
}

// StartNode starts a stopped or killed node with its data and its port.
func (c *Cluster) StartNode(node int) {
	c.t.Helper()
	c.call(http.MethodPost, fmt.Sprintf("/nodes/%d/start", node), nil, nil)
}

// FillDisk makes the disk of a node full.
func (c *Cluster) FillDisk(node int) {
	c.t.Helper()
	c.call(http.MethodPut, fmt.Sprintf("/nodes/%d/disk", node), map[string]any{"bytes_left": 0}, nil)
}

// FreeDisk undoes [Cluster.FillDisk].
func (c *Cluster) FreeDisk(node int) {
	c.t.Helper()
	c.call(http.MethodPut, fmt.Sprintf("/nodes/%d/disk", node), nil, nil)
}

// Rebalance makes the members of a consumer group revoke their partitions, and receive them again.
func (c *Cluster) Rebalance(group string) {
	c.t.Helper()
	c.call(http.MethodPost, "/groups/"+url.PathEscape(group)+"/rebalance", nil, nil)
}

// FenceProducers fences the idempotent producers that have written to a topic, and returns their number.
func (c *Cluster) FenceProducers(topic string) int {
	c.t.Helper()
	var result struct{ Fenced int }
	c.call(http.MethodPost, "/topics/"+url.PathEscape(topic)+"/fence-producers", nil, &result)
	return result.Fenced
}

// Now returns the cluster's time. With a virtual clock, use it as the timestamp of new records.
func (c *Cluster) Now() time.Time {
	c.t.Helper()
	var cluster struct {
		NowMs int64 `json:"now_ms"`
	}
	c.call(http.MethodGet, "/cluster", nil, &cluster)
	return time.UnixMilli(cluster.NowMs)
}

// Advance advances the virtual clock, and runs everything that is due in that time.
func (c *Cluster) Advance(span time.Duration) {
	c.t.Helper()
	c.call(http.MethodPost, "/clock/advance", map[string]any{"ms": span.Milliseconds()}, nil)
}

// Reset replaces the cluster with an empty one at the same addresses.
func (c *Cluster) Reset() {
	c.t.Helper()
	c.call(http.MethodPost, "/reset", nil, nil)
}

func (c *Cluster) call(method, path string, body map[string]any, result any) {
	c.t.Helper()
	if err := c.process.call(method, path, body, result); err != nil {
		c.t.Fatal(err)
	}
}
