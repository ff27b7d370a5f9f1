package setup_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/test/rig"
)

const (
	// visitInterval is the time between two requests of a visitor, whether or not the first has ended.
	visitInterval = 100 * time.Millisecond
	visitTimeout  = 5 * time.Second
	slowVisit     = time.Second
)

var errNoConnection = errors.New("no connection")

// visit is one request of a visitor who knows one address and does not retry.
type visit struct {
	start time.Time
	took  time.Duration
	// reuses reports that the visitor keeps connections open.
	reuses bool
	err    error
}

type visits []visit

func (all visits) where(holds func(visit) bool) visits {
	return slices.DeleteFunc(slices.Clone(all), func(v visit) bool { return !holds(v) })
}

func (all visits) failed() visits { return all.where(func(v visit) bool { return v.err != nil }) }

// span returns the time in which the requests were sent.
func (all visits) span() time.Duration {
	if len(all) == 0 {
		return 0
	}
	return all[len(all)-1].start.Sub(all[0].start).Round(visitInterval) + visitInterval
}

// visitor returns a client on your computer that connects to one address.
func (s *site) visitor(name, address string, reuses bool) *http.Client {
	trusted, err := os.ReadFile(s.You.Path(rig.TrustStore))
	s.must(err)
	config := &tls.Config{ServerName: name, RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(trusted)
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		conn, err := s.You.Dial(ctx, net.JoinHostPort(address, "443"))
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errNoConnection, err)
		}
		return conn, nil
	}
	transport := &http.Transport{DialContext: dial, TLSClientConfig: config, DisableKeepAlives: !reuses}
	return &http.Client{Timeout: visitTimeout, Transport: transport}
}

// visitDuring sends requests for a name to an address while an event lasts, and logs the figures. One visitor opens a
// connection for each request, and another reuses connections.
func (s *site) visitDuring(name, address string, event func()) (all visits) {
	s.Helper()
	ctx, cancel := context.WithCancel(s.Context())
	defer cancel()
	var running sync.WaitGroup
	var mu sync.Mutex
	for _, reuses := range []bool{false, true} {
		client := s.visitor(name, address, reuses)
		defer client.CloseIdleConnections()
		send := func() {
			start := time.Now()
			_, err := post(client, name)
			mu.Lock()
			defer mu.Unlock()
			all = append(all, visit{start: start, took: time.Since(start), reuses: reuses, err: err})
		}
		running.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(visitInterval) {
				running.Go(send)
			}
		})
	}
	time.Sleep(time.Second) // the event meets open connections
	event()
	cancel()
	running.Wait()
	slices.SortFunc(all, func(a, b visit) int { return a.start.Compare(b.start) })
	failed := all.failed()
	slow := all.where(func(v visit) bool { return v.err == nil && v.took > slowVisit })
	s.Logf("figures: of %d requests in %s, %d failed within %s, and %d took over %s within %s",
		len(all), all.span(), len(failed), failed.span(), len(slow), slowVisit, slow.span())
	for i, v := range failed {
		if i < 4 || i >= len(failed)-4 {
			s.Logf("%s, reuse %t, after %s: %v", v.start.Format(time.StampMilli), v.reuses, v.took.Round(time.Millisecond), v.err)
		}
	}
	return all
}

func (s *site) wantNoFailure(all visits) {
	s.Helper()
	if n := len(all.failed()); n > 0 {
		s.Errorf("%d requests failed, want none", n)
	}
}

func (s *site) wantShortOutage(all visits) {
	s.Helper()
	if span := all.failed().span(); span > 5*time.Second {
		s.Errorf("requests failed for %s, want at most 5 s", span)
	}
}

// wantOneMove allows what a planned move of an address does: it breaks the connections that are open at that moment.
func (s *site) wantOneMove(all visits) {
	s.Helper()
	failed := all.failed()
	refused := failed.where(func(v visit) bool { return errors.Is(v.err, errNoConnection) })
	if len(refused) > 0 || failed.span() > time.Second {
		s.Errorf("%d connections could not be opened, and requests failed for %s; want none, and one moment",
			len(refused), failed.span())
	}
}
