package deploytest

import (
	"context"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/asctl/as/test/cluster/nodes"
)

// interval is the time between two requests to a group.
const interval = 50 * time.Millisecond

// answer is the outcome of a request.
type answer struct {
	status            int
	instance, version string
	problem           string // why no instance has answered
}

// load sends requests to all groups at a steady rate, without waiting for earlier ones.
type load struct {
	stop func()

	routing sync.RWMutex // read-locked by each request, so that a node can be left without one under way
	node    *nodes.Node
	left    []*nodes.Node

	mu     sync.Mutex
	counts map[string]map[answer]int // by group
}

func startLoad(node *nodes.Node, versions []version) *load {
	ctx, cancel := context.WithCancel(context.Background())
	var requests sync.WaitGroup
	l := &load{node: node, counts: map[string]map[answer]int{}, stop: func() { cancel(); requests.Wait() }}
	for _, v := range versions {
		l.counts[v.group] = map[answer]int{}
	}
	requests.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(interval) {
			for n, v := range versions {
				requests.Go(func() { l.send(n, v.group) })
			}
		}
	})
	return l
}

func (l *load) send(n int, group string) {
	l.routing.RLock()
	a := post(url(l.node, n))
	l.routing.RUnlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.counts[group][a]++
}

// avoid moves the load off a node that is about to be killed, to one of the others that has never been.
func (l *load) avoid(node *nodes.Node, others []*nodes.Node) {
	l.routing.Lock()
	defer l.routing.Unlock()
	if l.left = append(l.left, node); l.node == node {
		l.node = others[slices.IndexFunc(others, func(n *nodes.Node) bool { return !slices.Contains(l.left, n) })]
	}
}

// answers returns how often each answer has come from the group.
func (l *load) answers(group string) map[answer]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.counts[group])
}

// client drops an idle connection before the balancer does, which waits 10 s for a first request. A request that is sent
// while the balancer closes would fail.
var client = &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{MaxIdleConnsPerHost: 16, IdleConnTimeout: 5 * time.Second}}

// post sends a request that neither the client nor the balancer repeats once it has been sent: a retry would hide a failure.
func post(url string) answer {
	response, err := client.Post(url, "text/plain", nil)
	if err != nil {
		return answer{problem: err.Error()}
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return answer{problem: err.Error()}
	}
	if response.Header.Get("Version") == "" {
		return answer{status: response.StatusCode, problem: string(body)}
	}
	instance, version, _ := strings.Cut(strings.TrimSpace(string(body)), " ")
	return answer{status: response.StatusCode, instance: instance, version: version}
}
