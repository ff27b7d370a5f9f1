package autoscaling

import (
	"strings"
	"testing"
)

func TestNoSequenceOfTransitionsLeadsToAnIllegalHost(t *testing.T) {
	unlessLeaving := func(change func(*Host)) func(*Host) {
		return func(h *Host) {
			if !h.Bought.Leaving { // control refuses it, and the host group has no verdict on such a host
				change(h)
			}
		}
	}
	transitions := map[string]func(*Host){
		"cordon":   (*Host).Cordon,
		"uncordon": unlessLeaving(func(h *Host) { h.Uncordon(1) }),
		"drain":    func(h *Host) { h.BeginDrain(HostDrain{StartTime: 1}) },
		"cancel":   unlessLeaving((*Host).CancelDrain),
		"empty":    unlessLeaving(func(h *Host) { h.BeginEmptying(1) }),
		"leave":    func(h *Host) { h.BeginLeaving(HostDrain{StartTime: 1}) },
		"lose":     func(h *Host) { h.Lose(1) },
		"presume":  func(h *Host) { h.PresumeLost(1) },
		"fence":    func(h *Host) { h.Fence(1) },
		"respond":  func(h *Host) { h.Respond(1) },
	}
	var walk func(h Host, path []string)
	walk = func(h Host, path []string) {
		if illegal := h.IllegalState(); illegal != "" {
			t.Fatalf("after %s, the host %s", strings.Join(path, ", "), illegal)
		}
		if len(path) == 4 {
			return
		}
		for name, change := range transitions {
			next := h
			change(&next)
			walk(next, append(path, name))
		}
	}
	walk(Host{Bought: BoughtHost{Group: "hosts"}}, nil)
}

func TestIllegalHostsAreNamed(t *testing.T) {
	for want, h := range map[string]Host{
		"not cordoned":  {Drain: &HostDrain{}},
		"no host group": {Cordoned: true, Drain: &HostDrain{}, Bought: BoughtHost{Leaving: true}},
		"not drained":   {Cordoned: true, Bought: BoughtHost{Group: "hosts", Emptying: true}},
		"not lost":      {Fenced: true},
		"unconfirmed":   {LostSince: 1, Fenced: true, Unconfirmed: true},
		"in doubt":      {LostSince: 1, Doubt: "no witness"},
	} {
		if got := h.IllegalState(); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}
}
