package milenatest

import (
	"fmt"
	"maps"
	"net/http"
	"testing"
	"time"
)

// Requests selects the requests that a failure rule applies to. A method that returns a [Rule] activates the rule.
type Requests struct {
	cluster   *Cluster
	selection map[string]any
}

// Rule is an active failure rule.
type Rule struct {
	cluster *Cluster
	path    string
}

// On selects requests of a Kafka API, such as "Produce": by default, the next one from any client.
func (c *Cluster) On(api string) Requests { return Requests{c, map[string]any{"api": api}} }

// ClientID selects only the requests of clients with this client.id.
func (r Requests) ClientID(id string) Requests { return r.with("client_id", id) }

// Nth starts at the nth request from now, counted from 1.
func (r Requests) Nth(n int) Requests { return r.with("nth", n) }

// Times selects so many consecutive requests.
func (r Requests) Times(count int) Requests { return r.with("times", count) }

// Always selects all requests until [Rule.Remove].
func (r Requests) Always() Requests { return r.with("always", true) }

// LoseRequest closes the client's connection, and the request has no effect.
func (r Requests) LoseRequest() *Rule {
	r.cluster.t.Helper()
	return r.activate("lose_request")
}

// LoseResponse closes the client's connection after the request has taken effect.
func (r Requests) LoseResponse() *Rule {
	r.cluster.t.Helper()
	return r.activate("lose_response")
}

// HoldResponse lets the request take effect, and delays its response until [Rule.Remove].
func (r Requests) HoldResponse() *Rule {
	r.cluster.t.Helper()
	return r.activate("hold_response")
}

// RespondWith fails the request with a Kafka error such as "NOT_ENOUGH_REPLICAS", and the request has no effect.
func (r Requests) RespondWith(kafkaError string) *Rule {
	r.cluster.t.Helper()
	return r.with("error", kafkaError).activate("respond_with")
}

func (r Requests) with(key string, value any) Requests {
	r.selection = maps.Clone(r.selection)
	r.selection[key] = value
	return r
}

func (r Requests) activate(action string) *Rule {
	r.cluster.t.Helper()
	var rule struct{ ID int }
	r.cluster.call(http.MethodPost, "/rules", r.with("action", action).selection, &rule)
	return &Rule{r.cluster, fmt.Sprintf("/rules/%d", rule.ID)}
}

// For returns the same rule, whose errors fail t.
func (r *Rule) For(t testing.TB) *Rule { return &Rule{r.cluster.For(t), r.path} }

// Hits returns the number of requests that the rule has applied to.
func (r *Rule) Hits() int {
	r.cluster.t.Helper()
	var rule struct{ Hits int }
	r.cluster.call(http.MethodGet, r.path, nil, &rule)
	return rule.Hits
}

// Wait returns when the rule has applied to a request, and fails the test after the timeout.
func (r *Rule) Wait(timeout time.Duration) {
	r.cluster.t.Helper()
	r.cluster.call(http.MethodPost, fmt.Sprintf("%s/wait?timeout_ms=%d", r.path, timeout.Milliseconds()), nil, nil)
}

// Remove ends the rule, and releases the responses that it holds.
func (r *Rule) Remove() {
	r.cluster.t.Helper()
	r.cluster.call(http.MethodDelete, r.path, nil, nil)
}
