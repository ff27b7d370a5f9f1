package docker

import (
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// A listing reads the ledgers first and the containers afterwards.
func TestAContainerThatIsParkedDuringAListingIsParked(t *testing.T) {
	tier.Real(t)
	for _, mode := range new(Provider).ParkModes() {
		t.Run(string(mode), func(t *testing.T) {
			p := newProvider(t, sharedDaemon(t))
			e := p.engines[testHost]
			launch(t, p, specOf(testInstance))
			before, err := e.records(t.Context(), labelOwnership)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := p.Park(t.Context(), fence(1), testHost, testInstance, mode, 0); err != nil {
				t.Fatal(err)
			}
			owned, err := e.owned(t.Context(), "test", before)
			if err != nil || len(owned) != 1 {
				t.Fatalf("%+v, error %v", owned, err)
			}
			if m, err := e.summarize(t.Context(), owned[0]); err != nil || m.State != providers.MachineParked || m.Check != providers.CheckNone {
				t.Errorf("%+v, error %v", m, err)
			}
		})
	}
}

func TestAContainerWhoseProgramHasEndedIsParkedOnRequest(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	id := launch(t, p, specOf(testInstance)).ID
	if _, err := d.Client.ContainerStop(t.Context(), id, client.ContainerStopOptions{Timeout: new(0)}); err != nil {
		t.Fatal(err)
	}
	if m, err := p.Park(t.Context(), fence(1), testHost, testInstance, providers.ParkEnded, 0); m.State != providers.MachineParked {
		t.Fatalf("parked %+v, error %v", m, err)
	}
	if m, err := p.Resume(t.Context(), fence(1), testHost, testInstance); m.ID != id || m.State != providers.MachineRunning {
		t.Errorf("resumed %+v, error %v", m, err)
	}
}

func TestAResumedContainerKeepsTheResultOfItsLastHealthcheck(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	m := launch(t, p, checkedSpec(t, d, container.HealthConfig{Interval: time.Second, StartPeriod: time.Hour, Retries: 1}))
	d.setHealth(t, m.ID, "ok")
	listed(t, p, testInstance, hasCheck(providers.CheckPassing, ""))
	if m, err := p.Park(t.Context(), fence(1), testHost, testInstance, providers.ParkPaused, 0); err != nil || m.Check != providers.CheckNone {
		t.Fatalf("parked %+v, error %v", m, err)
	}
	if m, err := p.Resume(t.Context(), fence(1), testHost, testInstance); err != nil || m.Check != providers.CheckPassing {
		t.Errorf("resumed %+v, error %v", m, err)
	}
	d.setHealth(t, m.ID, "bad")
	listed(t, p, testInstance, func(m providers.Machine) bool { return m.Check == providers.CheckFailing })
}

func TestCallsReadOnlyTheEntriesSinceTheLastSweep(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	e, ctx := p.engines[testHost], t.Context()
	write := func(number int) {
		t.Helper()
		if won, err := e.write(ctx, testInstance, number, entry{instance: testInstance, epoch: uint64(number)}); !won || err != nil {
			t.Fatal(won, err)
		}
	}
	wantAfterRemoval := func(number, want int) {
		t.Helper()
		if _, err := d.Client.VolumeRemove(ctx, ledgerName(testInstance, number), client.VolumeRemoveOptions{}); err != nil {
			t.Fatal(err)
		}
		if entries, err := e.ledger(ctx, testInstance); err != nil || len(entries) != want {
			t.Fatalf("%+v, error %v, want %d entries", entries, err, want)
		}
	}
	write(0)
	write(1)
	e.sweep(ctx, nil)
	write(2)
	wantAfterRemoval(0, 3) // it is not read again
	wantAfterRemoval(1, 0) // the ledger is gone
}

func TestAProgramReadsThatItIsWarmUntilItIsResumed(t *testing.T) {
	tier.Real(t)
	for _, mode := range new(Provider).ParkModes() {
		t.Run(string(mode), func(t *testing.T) {
			p := newProvider(t, sharedDaemon(t))
			spec := specOf(testInstance)
			spec.Warm, spec.Args = true, []string{"warm", "42"}
			launch(t, p, spec)
			m, err := p.Park(t.Context(), fence(1), testHost, testInstance, mode, 0)
			if err != nil || m.State != providers.MachineParked {
				t.Fatalf("parked %+v, error %v", m, err)
			}
			if _, err := p.Resume(t.Context(), fence(1), testHost, testInstance); err != nil {
				t.Fatal(err)
			}
			if m := waitStopped(t, p); !strings.Contains(m.Message, "42") {
				t.Error(m.Message)
			}
		})
	}
}
