package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"syscall"
	"time"

	"github.com/asctl/as/test/cluster/nodes"
)

const siteConfiguration = `
kind: Configuration
metadata: {name: %s}
spec:
  provider: web
  command: [gunicorn, --pythonpath, %q, --workers, "2", --bind, "${AS_ADDRESS}:8080", paths]
  providerConfig: {expand: true}
  ports: [8080]
  stopTimeout: 2s
  env: {PYTHONDONTWRITEBYTECODE: "1", COST: "%g"}
---`

const siteGroup = `
kind: Group
metadata: {name: %[1]s}
spec:
  minSize: 1
  maxSize: 20
  desiredCapacity: %[2]d
  configuration: %[1]s
  balancers: [{provider: edge, pool: web, hostnames: [%[1]s.test]}]
  rollout: {onChange: REFRESH}
---`

const siteRule = `
kind: Rule
metadata: {name: fast, group: %s}
spec: {latency: {objective: %s}}
---`

// site is a group that runs testdata/paths.py, with its clients.
type site struct {
	name    string
	start   int32   // instances
	rate    float64 // requests per second
	cost    float64 // multiplies the work of a request
	isFixed bool    // it has no rule, and ends after fixedMinutes
	// outage has the seconds for which a path waits for a dependency, from eventMinute to recoveryMinute.
	outage map[string]float64

	stopLoad func()
	minutes  []siteMinute

	mu      sync.Mutex
	current siteMinute
}

// siteMinute is what the clients saw in a minute, and the state of the group at its end.
type siteMinute struct {
	requests, slow, failed float64 // slow includes failed
	size                   int32
	target                 float64
	belief                 string
	notFromLoad            bool
}

// slowPercent is the share of slow requests in the minutes.
func slowPercent(minutes ...siteMinute) float64 {
	var requests, slow float64
	for _, m := range minutes {
		requests, slow = requests+m.requests, slow+m.slow
	}
	return 100 * slow / max(requests, 1)
}

// after returns the state at the end of a minute, counted from 1.
func (s *site) after(minute int) siteMinute { return s.minutes[minute-1] }

func (s *site) largest() (size int32) {
	for _, m := range s.minutes {
		size = max(size, m.size)
	}
	return size
}

// startLoad sends requests as a Poisson process, however many are unanswered. A fifth take the slow path.
func (s *site) startLoad(ctx context.Context, through []*nodes.Node) {
	ctx, cancel := context.WithCancel(ctx)
	var requests sync.WaitGroup
	s.stopLoad = func() { cancel(); requests.Wait() }
	requests.Go(func() {
		began := time.Now()
		for next := began; ; {
			next = next.Add(time.Duration(rand.ExpFloat64() / s.rate * float64(time.Second)))
			select {
			case <-ctx.Done():
				return
			case <-time.After(time.Until(next)):
			}
			path := "/fast"
			if rand.N(5) == 0 {
				path = "/slow"
			}
			if next.Sub(began) >= eventMinute*time.Minute {
				path += fmt.Sprintf("?%g,%d", s.outage[path], began.Add(recoveryMinute*time.Minute).Unix())
			}
			requests.Go(func() { s.visit(ctx, through, path) })
		}
	})
}

// visit asks any node, and the next one if that is down, as a browser does with a name that has several addresses.
func (s *site) visit(ctx context.Context, through []*nodes.Node, path string) {
	began, first := time.Now(), rand.N(len(through))
	err := s.get(ctx, through[first], path)
	if errors.Is(err, syscall.ECONNREFUSED) {
		err = s.get(ctx, through[(first+1)%len(through)], path)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.current.requests++
	if err != nil {
		s.current.failed++
	}
	if err != nil || time.Since(began) > siteObjective {
		s.current.slow++
	}
}

var siteClient = &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{MaxIdleConnsPerHost: 100}}

func (s *site) get(ctx context.Context, n *nodes.Node, path string) error {
	return getOK(ctx, siteClient, "http://"+n.Balancer+path, s.name+".test")
}

// getOK fails unless the response has the status 200.
func getOK(ctx context.Context, client *http.Client, url, host string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	request.Host = host
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return nil
}

func (s *site) takeCounts() (m siteMinute) {
	s.mu.Lock()
	defer s.mu.Unlock()
	m, s.current = s.current, siteMinute{}
	return m
}
