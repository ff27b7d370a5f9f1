package cloud

import (
	"context"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

const statedLag = 10 * time.Second

var laggingFence = providers.Fence{Cluster: "c"}

// laggingPlatform has one server, which boots and stops at once. Its reads show the state of a while ago.
type laggingPlatform struct {
	Platform
	getAge, listAge time.Duration
	times           []time.Time
	states          []Server
}

func newLaggingPlatform(getAge, listAge time.Duration) *laggingPlatform {
	labels := map[string]string{ClusterLabel: "c", InstanceLabel: "i"}
	first := Server{ID: "s", State: Running, Addresses: []string{"10.0.0.1"}, Labels: labels}
	return &laggingPlatform{getAge: getAge, listAge: listAge, times: []time.Time{{}}, states: []Server{first}}
}

func (l *laggingPlatform) Lag() time.Duration { return statedLag }

func (l *laggingPlatform) asOf(age time.Duration) Server {
	for n, at := range slices.Backward(l.times) {
		if time.Since(at) >= age {
			return l.states[n]
		}
	}
	panic("the first state is older than any read")
}

func (l *laggingPlatform) record(s Server) error {
	l.times = append(l.times, time.Now())
	l.states = append(l.states, s)
	return nil
}

func (l *laggingPlatform) power(state State) error {
	s := l.asOf(0)
	s.State = state
	s.IsResumable = state == Stopped
	return l.record(s)
}

func (l *laggingPlatform) Get(context.Context, string) (Server, error) { return l.asOf(l.getAge), nil }
func (l *laggingPlatform) Stop(context.Context, Server, bool) error    { return l.power(Stopped) }
func (l *laggingPlatform) Resume(context.Context, Server) error        { return l.power(Running) }

func (l *laggingPlatform) List(context.Context, string) ([]Server, error) {
	return []Server{l.asOf(l.listAge)}, nil
}

func (l *laggingPlatform) Relabel(_ context.Context, _ Server, labels map[string]string) error {
	s := l.asOf(0)
	s.Labels = labels
	return l.record(s)
}

// lead returns the provider of a new leader.
func (l *laggingPlatform) lead(inherited ...providers.RecentChange) *Provider {
	recorded := providers.Dependencies{RecordedMachine: func(string) string { return "s" }}
	opened, _ := Open(Common{RequestsPerHour: 3600}, recorded, nil, func(*http.Client) (Platform, error) { return l, nil })
	p := opened.(*Provider)
	p.Inherit(inherited)
	return p
}

// wantListed checks the listings of twice the lag. A server that is being built makes no claim.
func wantListed(t *testing.T, p *Provider, want providers.MachineState) {
	t.Helper()
	var got providers.MachineState
	for range 2 * statedLag / time.Second {
		servers, err := p.list(t.Context(), "c")
		got = servers["s"].machine().State
		if err != nil || got != want && got != providers.MachineBuilding {
			t.Fatalf("the server is listed as %v, want %v: %v", got, want, err)
		}
		time.Sleep(time.Second)
	}
	if got != want {
		t.Fatalf("the server is still listed as %v, want %v", got, want)
	}
}

func TestNoOldReadEndsAServerOfTheWarmPool(t *testing.T) {
	for _, ages := range [][2]time.Duration{{2 * time.Second, 0}, {0, statedLag}, {statedLag, 0}, {statedLag, statedLag}} {
		for _, changesLeader := range []bool{false, true} {
			bubble.Test(t, func(t *testing.T) {
				l := newLaggingPlatform(ages[0], ages[1])
				p := l.lead()
				next := func() *Provider {
					if changesLeader {
						p = l.lead(providers.RecentChange{Instance: "i", MachineID: "s", HasRun: true})
					}
					return p
				}
				for range 2 { // a pool may take a server back right after its resume
					m, err := next().Park(t.Context(), laggingFence, "", "i", providers.ParkStopped, time.Minute)
					if err != nil || m.State != providers.MachineParked {
						t.Fatalf("ages %v: Park returns %v: %v", ages, m.State, err)
					}
					m, err = next().Resume(t.Context(), laggingFence, "", "i")
					if providers.ClassOf(err) == providers.Throttled { // a listing was ahead of the read by id
						m, err = p.Resume(t.Context(), laggingFence, "", "i")
					}
					if now := l.asOf(0); err != nil || m.State != providers.MachineRunning || now.State != Running || HasParkedLabel(now.Labels) {
						t.Fatalf("ages %v: Resume returns %v, and leaves %+v: %v", ages, m.State, now, err)
					}
				}
				wantListed(t, next(), providers.MachineRunning)
			})
		}
	}
}

func TestNoOldListingEndsAServerThatWasSeenRunning(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		l := newLaggingPlatform(0, statedLag)
		p := l.lead()
		l.power(Stopped)
		time.Sleep(time.Minute)
		l.power(Running)
		if runs, err := p.Runs(t.Context(), "s"); !runs {
			t.Fatal(err)
		}
		wantListed(t, p, providers.MachineRunning)

		l.power(Stopped)
		time.Sleep(statedLag)
		wantListed(t, p, providers.MachineStopped)
	})
}
