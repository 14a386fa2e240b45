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

func TestFailuresSayWhy(t *testing.T) {
	fails(t, "a/b c", func(t testing.TB) { milenatest.Start(t).Rebalance("a/b c") })
	fails(t, "31 days", func(t testing.TB) { milenatest.Start(t, milenatest.VirtualClock()).Advance(1000 * time.Hour) })
	fails(t, "did you mean num.partitions", func(t testing.TB) { milenatest.Start(t, milenatest.Property("num.partition", 1)) })
	t.Setenv("MILENA_BINARY", "/no/such/file")
	fails(t, "/no/such/file", func(t testing.TB) { milenatest.Start(t) })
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
	if found := <-message; !strings.Contains(found, words) {
		t.Errorf("%q lacks %q", found, words)
	}
}
