package programs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/net/websocket"
)

var oneNode = sized(idle(node), 1, 1)

// mount applies a site that has only these host names.
func (c *cluster) mount(t *testing.T, p program, hostnames, balancer, settings string) *site {
	s := c.newSite(t, p, settings)
	s.hostnames = hostnames
	s.apply(t, balancer)
	return s
}

// clientAt returns a client for which all names and ports lead to one address. It follows redirects.
func clientAt(address string) *http.Client {
	connect := func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx, address) }
	return &http.Client{Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true, DialContext: connect}}
}

// getURL is get with a host name.
func getURL(url string) visitor {
	return func(ctx context.Context, _ *site, address string) (string, error) {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		if err != nil {
			return "", err
		}
		response, err := clientAt(address).Do(request)
		if err != nil {
			return "", err
		}
		return readResult(response, 0)
	}
}

// only keeps a visitor at one address.
func only(address string, do visitor) visitor {
	return func(ctx context.Context, s *site, _ string) (string, error) { return do(ctx, s, address) }
}

// wantServes waits until each node gives the URLs to the site.
func (s *site) wantServes(t *testing.T, urls ...string) {
	t.Helper()
	own := s.instanceIDs(t)
	must(t, eventually(20*time.Second, func() error {
		for _, n := range s.Nodes {
			for _, url := range urls {
				if v := s.visit(n.Balancer, patience, getURL(url)); !slices.Contains(own, v.instance) {
					return errors.Join(v.err, fmt.Errorf("%s gives %s to %q, want one of %v", n.ID, url, v.instance, own))
				}
			}
		}
		return nil
	}))
}

// wantPage checks at each node where a URL leads, and that the page there has a text.
func (c *cluster) wantPage(t *testing.T, url, final, text string) {
	t.Helper()
	for _, n := range c.Nodes {
		response, err := clientAt(n.Balancer).Get(url)
		must(t, err)
		page, err := io.ReadAll(response.Body)
		response.Body.Close()
		must(t, err)
		if got := response.Request.URL.String(); got != final || !strings.Contains(string(page), text) {
			t.Errorf("at %s, %s leads to %s with %s and %.200q, want %s with %q", n.ID, url, got, response.Status, page, final, text)
		}
	}
}

// wantServedDuring has four visitors a second until a change returns.
func (s *site) wantServedDuring(t *testing.T, do visitor, change func()) visits {
	t.Helper()
	visitors := s.crowd(time.Minute, do)
	ctx, stop := context.WithCancel(t.Context())
	var arriving sync.WaitGroup
	arriving.Go(func() {
		for ctx.Err() == nil {
			visitors.arriveAt(4, time.Second)
		}
	})
	change()
	stop()
	arriving.Wait()
	all := visitors.wait()
	wantAllServed(t, all)
	return all
}

// wantSeamlessDeploy deploys a single instance. Both versions must serve, and no visitor may wait for a whole drain.
func (s *site) wantSeamlessDeploy(t *testing.T, do visitor, meanwhile func()) {
	t.Helper()
	s.program = withEnv(s.program, "VERSION", "2")
	all := s.wantServedDuring(t, do, func() {
		time.Sleep(2 * time.Second) // the old version serves
		s.startDeploy(t, "")
		meanwhile()
		must(t, eventually(2*time.Minute, s.checkRefreshHasEnded))
	})
	if state := s.refreshField("state"); state != "SUCCESSFUL" {
		t.Errorf("the refresh is %s: %s", state, s.refreshField("message"))
	}
	var longest time.Duration
	for _, v := range all {
		longest = max(longest, v.end.Sub(v.start))
	}
	t.Logf("%d visitors have waited for at most %.1f s", len(all), longest.Seconds())
	if longest > 25*time.Second || len(all.instances()) != 2 {
		t.Errorf("the instances %v have served, after at most %s", all.instances(), longest)
	}
}

// openSocket returns a WebSocket that has echoed a message.
func (c *cluster) openSocket(t *testing.T, url string) *websocket.Conn {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	conn, err := dial(ctx, c.Nodes[0].Balancer)
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	config, err := websocket.NewConfig(url, url)
	must(t, err)
	socket, err := websocket.NewClient(config, conn)
	must(t, err)
	must(t, websocket.Message.Send(socket, "hello"))
	var echo string
	must(t, websocket.Message.Receive(socket, &echo))
	if echo != "hello" {
		t.Errorf("the echo is %q", echo)
	}
	return socket
}

type requestRow struct{ Client, Path, Instance, RequestID string }

// failAndFind sends a request that gets status 500, and returns the only row that `group requests` has for such.
func (s *site) failAndFind(t *testing.T, url string, header http.Header) requestRow {
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	must(t, err)
	request.Header = header
	response, err := clientAt(s.Nodes[2].Balancer).Do(request)
	must(t, err)
	response.Body.Close()
	var found struct{ Requests []requestRow }
	must(t, eventually(patience, func() error {
		out := s.asctl(t, "group", "requests", s.name, "--status", "500", "-o", "json")
		must(t, json.Unmarshal([]byte(out), &found))
		if len(found.Requests) != 1 {
			return fmt.Errorf("want one row after %s: %s", response.Status, out)
		}
		return nil
	}))
	return found.Requests[0]
}

// wantRefusal checks that asctl fails with a text.
func (c *cluster) wantRefusal(t *testing.T, want, input string, args ...string) {
	t.Helper()
	out, err := c.try(input, args...)
	if err == nil {
		t.Errorf("asctl accepts %q: %s", args, out)
		return
	}
	if _, printed, _ := strings.Cut(err.Error(), "\n"); !strings.Contains(printed, want) {
		t.Errorf("want %q: %v", want, err)
	}
}
