package docker

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func TestARestartOfTheEngineIsNoCrash(t *testing.T) {
	tier.Soak(t, "docker")
	d := newDaemon(t)
	t.Cleanup(d.Close)
	p := newProvider(t, d)
	orPanic(p.List(t.Context(), testHost, "test"))
	if hosts := p.WithoutLiveRestore(); len(hosts) > 0 {
		t.Errorf("%v lack live-restore", hosts)
	}
	d.restartWith("--live-restore=false")
	for n, end := range []func() error{d.Stop, d.Kill} {
		p = newProvider(t, d)
		id := fmt.Sprintf("i-%017x", n+1)
		launch(t, p, specOf(id))
		launch(t, p, specOf("i-00000000000000f0"+id[len(id)-1:], "ignore", "3")) // it delays the shutdown
		time.Sleep(time.Second)                                                  // until they handle signals
		ended := make(chan error)
		go func() { ended <- end() }()
		wantNoEndUntil(t, p, ended)
		orPanic(0, d.Start())
		for _, m := range orPanic(p.List(t.Context(), testHost, "test")).Machines {
			if !m.Interrupted || !strings.HasPrefix(m.Message, "Docker restarted, or host h1 rebooted (exit status") {
				t.Errorf("after end %d: %+v", n, m)
			}
		}
		orPanic(0, d.Empty())
	}
	launch(t, p, specOf(testInstance, "exit", "255"))
	if m := waitStopped(t, p); m.Interrupted {
		t.Errorf("a crash after the restart: %+v", m)
	}
	if hosts := p.WithoutLiveRestore(); len(hosts) != 1 {
		t.Errorf("%v lack live-restore", hosts)
	}
	p.added.Dev = true
	if hosts := p.WithoutLiveRestore(); len(hosts) > 0 {
		t.Errorf("with --dev, %v lack live-restore", hosts)
	}
}

// wantNoEndUntil lists an engine that is shutting down, on connections that it has accepted before.
func wantNoEndUntil(t *testing.T, p *Provider, ended <-chan error) {
	t.Helper()
	for {
		l, _ := p.List(t.Context(), testHost, "test")
		for _, m := range l.Machines {
			if m.State == providers.MachineStopped {
				t.Errorf("during the shutdown: %s", m.Message)
				orPanic(0, <-ended)
				return
			}
		}
		select {
		case err := <-ended:
			orPanic(0, err)
			return
		case <-time.After(20 * time.Millisecond):
		}
	}
}
