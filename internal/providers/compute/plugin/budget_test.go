package plugin

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/plugin"
)

// unlisted is a platform that lists nothing, but finds its machines.
type unlisted struct {
	*cloud
	refusal error
}

func (unlisted) List(context.Context, string, string) ([]plugin.Machine, error) { return nil, nil }

func (u unlisted) FindMachine(ctx context.Context, host, name string) (*plugin.Machine, error) {
	all, _ := u.cloud.List(ctx, host, name)
	if len(all) != 1 || all[0].Name != name {
		return nil, u.refusal
	}
	return &all[0], nil
}

func connectTo(t *testing.T, platform plugin.Platform, perHour int) *Provider {
	directory := contracttest.ShortDirectory(t)
	serve(t, platform, directory)
	p := open(t, directory)
	p.budget = providers.NewBudget(perHour)
	return p
}

func TestAFinderNeedsNoListing(t *testing.T) {
	p := connectTo(t, unlisted{cloud: newCloud()}, 0)
	made, err := p.Ensure(t.Context(), leader, specOf(instance))
	if found, missing := p.FindMachine(t.Context(), "", made.ID); found.Instance != instance {
		t.Fatal(err, missing)
	}
	if err := p.Remove(t.Context(), leader, "", instance); err != nil {
		t.Fatal(err)
	}
	_, err = p.FindMachine(t.Context(), "", made.ID)
	contracttest.WantError(t, err, providers.NotFound)
	if _, err = connectTo(t, newCloud(), 0).FindMachine(t.Context(), "", made.ID); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("a plugin without Finder: %v", err)
	}
}

func TestDeletesOutlastListingsAndThoseLaunches(t *testing.T) {
	p := connectTo(t, newCloud(), 2*providers.MinRequestsPerHour)
	for n, call := range []func() error{
		func() error { _, err := p.Ensure(t.Context(), leader, specOf(instance)); return err },
		func() error { _, err := p.List(t.Context(), "", leader.Cluster); return err },
		func() error { return p.Remove(t.Context(), leader, "", instance) },
	} {
		allowed := 0
		for allowed < 30 && call() == nil {
			allowed++
		}
		if err := call(); allowed == 0 || !errors.Is(err, providers.ErrBudgetSpent) {
			t.Errorf("call %d worked %d times, then: %v", n, allowed, err)
		}
	}
}

func TestOneThrottledCallHoldsAllOthers(t *testing.T) {
	refusal := &plugin.Error{Class: plugin.Throttled, Message: "slow down", RetryAfter: time.Hour}
	p := connectTo(t, unlisted{newCloud(), refusal}, 1200)
	_, err := p.Ensure(t.Context(), leader, specOf(instance))
	contracttest.WantError(t, err, providers.Throttled, "slow down")
	_, err = p.List(t.Context(), "", leader.Cluster)
	contracttest.WantError(t, err, providers.Throttled, "slow down")
}
