package programs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// patience is how long an ordinary visitor waits.
const patience = 5 * time.Second

// browser opens a connection for each request, as different visitors do.
var browser = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

// visitor does something at a node's address, and returns the instance that served it, if it can tell.
type visitor func(ctx context.Context, s *site, address string) (instance string, err error)

// get requests a path, and expects the result of a query.
func get(path string) visitor {
	return func(ctx context.Context, s *site, address string) (string, error) {
		response, err := s.send(ctx, address, path)
		if err != nil {
			return "", err
		}
		return readResult(response, 0)
	}
}

// readResult checks that the application has read a body of a size and made its query, and returns the instance.
func readResult(response *http.Response, size int) (string, error) {
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return "", err
	}
	instance, result, _ := strings.Cut(strings.TrimSpace(string(text)), " ")
	if result != fmt.Sprintf("bytes=%d", size) {
		return "", fmt.Errorf("%s: %.80q", response.Status, text)
	}
	return instance, nil
}

// send returns a response with status 200.
func (s *site) send(ctx context.Context, address, path string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, nil)
	if err != nil {
		return nil, err
	}
	request.Host = s.name
	response, err := browser.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		response.Body.Close()
		return nil, errors.New(response.Status)
	}
	return response, nil
}

// visit is what one visitor got.
type visit struct {
	start, end time.Time
	instance   string
	err        error
}

func (s *site) visit(address string, timeout time.Duration, do visitor) visit {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	v := visit{start: time.Now()}
	v.instance, v.err = do(ctx, s, address)
	v.end = time.Now()
	if v.err != nil && ctx.Err() != nil {
		v.err = errors.New("gave up")
	}
	return v
}

// crowd is visitors who arrive independently of each other and of the responses, each at any node. They arrive at the
// same moments in every run.
type crowd struct {
	site     *site
	timeout  time.Duration
	do       visitor
	random   *rand.Rand
	visiting sync.WaitGroup
	late     time.Duration // the most that a visitor arrived after its moment, because the machine was busy

	mu     sync.Mutex
	visits visits
}

func (s *site) crowd(timeout time.Duration, do visitor) *crowd {
	return &crowd{site: s, timeout: timeout, do: do, random: rand.New(rand.NewPCG(1, 1))}
}

// arrive lets a number of visitors arrive at random moments of a period, and returns at its end.
func (c *crowd) arrive(count int, period time.Duration) {
	start := time.Now()
	moments := make([]time.Duration, count)
	for i := range moments {
		moments[i] = time.Duration(c.random.Float64() * float64(period))
	}
	slices.Sort(moments)
	for _, moment := range moments {
		time.Sleep(time.Until(start.Add(moment)))
		c.late = max(c.late, time.Since(start.Add(moment)))
		n := c.site.Nodes[c.random.IntN(len(c.site.Nodes))]
		c.visiting.Go(func() {
			v := c.site.visit(n.Balancer, c.timeout, c.do)
			c.mu.Lock()
			defer c.mu.Unlock()
			c.visits = append(c.visits, v)
		})
	}
	time.Sleep(time.Until(start.Add(period)))
}

// arriveAt is arrive with a number of visitors a second.
func (c *crowd) arriveAt(rate float64, period time.Duration) {
	c.arrive(int(rate*period.Seconds()), period)
}

// wait returns the visits when all have ended.
func (c *crowd) wait() visits {
	c.visiting.Wait()
	return c.visits
}

type visits []visit

func (all visits) where(keep func(visit) bool) visits {
	return slices.DeleteFunc(slices.Clone(all), func(v visit) bool { return !keep(v) })
}

func (all visits) served() visits { return all.where(func(v visit) bool { return v.err == nil }) }

func (all visits) failed() visits { return all.where(func(v visit) bool { return v.err != nil }) }

func (all visits) endedBetween(from, to time.Time) visits {
	return all.where(func(v visit) bool { return v.end.After(from) && !v.end.After(to) })
}

// instances returns those that served a visitor.
func (all visits) instances() []string {
	seen := map[string]bool{}
	for _, v := range all.served() {
		seen[v.instance] = true
	}
	return slices.Sorted(maps.Keys(seen))
}

// failures counts the visits that failed, by error.
func (all visits) failures() map[string]int {
	counts := map[string]int{}
	for _, v := range all.failed() {
		counts[v.err.Error()]++
	}
	return counts
}

// timeline tells, for each five seconds since a moment, how many visitors were served and how many were not.
func (all visits) timeline(start time.Time) string {
	const step = 5 * time.Second
	var steps []string
	for from := start; from.Before(time.Now()); from = from.Add(step) {
		ended := all.endedBetween(from, from.Add(step))
		steps = append(steps, fmt.Sprintf("%d:%d", len(ended.served()), len(ended.failed())))
	}
	return strings.Join(steps, " ")
}
