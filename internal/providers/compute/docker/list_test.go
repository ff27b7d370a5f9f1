package docker

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

// An engine whose disk is full lists a container as created after it has started it.
func TestContainerThatIsListedAsCreatedMayRun(t *testing.T) {
	status := container.StateCreated
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = fmt.Fprintf(w, `{"Id": "c1", "Created": "2026-12-24T00:00:00Z", "State": {"Status": %q}}`, status)
	}))
	defer server.Close()
	e, err := newEngine("h1", Host{Endpoint: strings.Replace(server.URL, "http", "tcp", 1)}, &Settings{})
	if err != nil {
		t.Fatal(err)
	}
	listed := ownedContainer{Summary: container.Summary{ID: "c1", State: container.StateCreated}, owner: entry{instance: "i-1"}}
	for _, want := range []providers.MachineState{providers.MachineCreated, providers.MachineRunning} {
		m, err := e.summarize(t.Context(), listed)
		if err != nil || m.State != want {
			t.Errorf("%s, error %v, want %s", m.State, err, want)
		}
		status = container.StateRunning
	}
}

// The engine lists a container before it can inspect it, and has states that a test cannot hold it in.
func TestPassingStatesOfContainers(t *testing.T) {
	const started = `"StartedAt": "2026-12-24T00:00:01Z", `
	for _, test := range []struct {
		listed    container.ContainerState
		inspected string // "": not found
		state     providers.MachineState
		message   string
	}{
		{"created", "", providers.MachineCreated, ""},
		{"exited", "", providers.MachineStopped, "removed"},
		{"removing", `"Status": "removing", "StartedAt": "0001-01-01T00:00:00Z"`, providers.MachineStopped, "removed before its start"},
		{"removing", started + `"Status": "removing", "ExitCode": 137`, providers.MachineStopped, "exit status 137"},
		{"dead", started + `"Status": "dead", "ExitCode": 1, "Error": "device busy"`, providers.MachineStopped, "exit status 1: device busy"},
		{"exited", started + `"Status": "running"`, providers.MachineRunning, ""},
		{"paused", started + `"Status": "running", "OOMKilled": true`, providers.MachineRunning, ""},
		{
			"exited", started + `"Status": "exited", "ExitCode": 2, "OOMKilled": true`, providers.MachineStopped,
			"exit status 2; one of its processes had run out of memory: its limit is 1 MiB",
		},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			if test.inspected == "" && strings.HasSuffix(r.URL.Path, "/json") || strings.HasSuffix(r.URL.Path, "/logs") ||
				strings.Contains(r.URL.Path, "/volumes/") {
				http.Error(w, "No such container", http.StatusNotFound)
				return
			}
			_, _ = fmt.Fprintf(w, `{"Id": "c1", "Config": {}, "HostConfig": {"Memory": 1048576}, "State": {%s}}`, test.inspected)
		}))
		e, err := newEngine("h1", Host{Endpoint: strings.Replace(server.URL, "http", "tcp", 1)}, &Settings{})
		if err != nil {
			t.Fatal(err)
		}
		m, err := e.summarize(t.Context(), ownedContainer{container.Summary{ID: "c1", State: test.listed}, entry{instance: "i-1"}})
		if err != nil || m.State != test.state || m.Message != test.message || m.Check != providers.CheckNone {
			t.Errorf("%+v: %+v, error %v", test, m, err)
		}
		server.Close()
	}
}

// The engine responds to an inspection of a container only when its start has ended.
func TestListingDoesNotWaitForAStart(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		s := &stubborn{suffix: "/start"}
		e := s.engine(t)
		starting, endStart := context.WithCancel(t.Context())
		go func() { _ = e.startPublished(starting, "c1") }()
		synctest.Wait()
		listed := ownedContainer{Summary: container.Summary{ID: "c1", State: container.StateCreated}, owner: entry{instance: "i-1"}}

		s.suffix = "/json"
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if m, err := e.summarize(ctx, listed); err != nil || m.State != providers.MachineCreated {
			t.Errorf("during its start: %s, error %v", m.State, err)
		}

		s.suffix = "/none"
		endStart()
		synctest.Wait()
		if m, err := e.summarize(t.Context(), listed); err != nil || m.State != providers.MachineStopped {
			t.Errorf("after a start without a response: %s, error %v", m.State, err)
		}
	})
}
