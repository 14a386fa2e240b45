// Calls each method of the Go module.
package payments

import (
	"fmt"
	"milenatest"
	"runtime"
	"strings"
	"testing"
	"time"
)

func TestEachMethod(t *testing.T) {
	milena := milenatest.Start(t, milenatest.Nodes(3), milenatest.Property("num.partitions", 2), milenatest.Registry(), milenatest.REST())
	milena.CreateTopic(milenatest.Topic{Name: "payments", Configs: map[string]string{"retention.ms": "-1"}})
	rule := milena.On("Produce").Nth(1).Times(2).RespondWith("NOT_ENOUGH_REPLICAS")
	if err := Pay(milena.Brokers()); err != nil {
		t.Fatal(err)
	}
	rule.Wait(10 * time.Second)
	record, partitions := milena.AwaitRecords("payments", 1, 10*time.Second)[0], milena.Partitions("payments")
	found := fmt.Sprintln(rule.Hits(), record.Key == nil, string(record.Value), len(partitions), len(partitions[1].InSyncReplicas),
		milena.FenceProducers("payments"), milena.RegistryURL()[:4], milena.RESTURL()[:4])
	if found != "2 true paid 2 3 1 http http\n" {
		t.Fatal(found)
	}
	milena.On("Fetch").ClientID("other").Always().HoldResponse().Remove()
	milena.On("Metadata").LoseRequest()
	for _, act := range []func(int){milena.KillNode, milena.StartNode, milena.FillDisk, milena.FreeDisk, milena.StopNode} {
		act(2)
	}
	milena.Reset()
	milena.CreateTopic(milenatest.Topic{Name: "payments"})
}

func TestTestsShareACluster(t *testing.T) {
	shared, err := milenatest.Launch(milenatest.VirtualClock())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := shared.Close(); err != nil {
			t.Error(err)
		}
	})
	start, rule := shared.Now(), shared.On("Produce").LoseRequest()
	shared.Advance(time.Second)
	for _, topic := range []string{"first", "second"} {
		t.Run(topic, func(t *testing.T) {
			t.Parallel()
			fails(t, topic, func(t testing.TB) { shared.For(t).Records(topic) })
			fails(t, "", func(t testing.TB) { rule.For(t).Wait(0) })
			if passed := shared.For(t).Now().Sub(start); passed != time.Second {
				t.Error(passed)
			}
		})
	}
}

func TestFailuresSayWhy(t *testing.T) {
	fails(t, "a/b c", func(t testing.TB) { milenatest.Start(t).Rebalance("a/b c") })
	fails(t, "31 days", func(t testing.TB) { milenatest.Start(t, milenatest.VirtualClock()).Advance(1000 * time.Hour) })
	fails(t, "did you mean num.partitions", func(t testing.TB) { milenatest.Start(t, milenatest.Property("num.partition", 1)) })
	for binary, words := range map[string]string{"/no/such/file": "/no/such/file", "echo": `echo printed "start`, "true": "true did not start"} {
		t.Setenv("MILENA_BINARY", binary)
		fails(t, words, func(t testing.TB) { milenatest.Start(t) })
	}
}

type failing struct {
	testing.TB
	message chan string
}

func (f failing) Fatal(words ...any) {
	f.message <- fmt.Sprint(words...)
	runtime.Goexit()
}

func fails(t *testing.T, words string, act func(testing.TB)) {
	message := make(chan string)
	go func() {
		defer close(message)
		act(failing{t, message})
	}()
	if found, hasFailed := <-message; !hasFailed || !strings.Contains(found, words) {
		t.Errorf("%q lacks %q", found, words)
	}
}
