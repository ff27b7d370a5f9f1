package clouds

import (
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// survivesFaults launches four machines and deletes them, while the proxy injects faults and the leader is killed.
func survivesFaults(t *testing.T, f fixture) {
	r, p, foreign := start(t, f), f.Proxy, f.Foreign()
	if foreign == "" {
		t.Fatal("the fixture has no foreign server")
	}
	late := make(chan func() *response, 1)
	faults := map[string]*fault{
		"a throttled create":  p.once(f.IsCreate, throttle),
		"a late create":       p.once(f.IsCreate, holdBack(late)),
		"a lost response":     p.once(f.IsCreate, loseResponse),
		"a slow create":       p.once(f.IsCreate, delay(2*time.Second)),
		"a throttled listing": p.once(f.IsListing, throttle),
		"a slow listing":      p.once(f.IsListing, delay(2*time.Second)),
	}
	r.apply("web", 2, "")
	healthy := r.inService("web", 2)
	r.awaitFaults(faults)

	empty, emptied := r.cutListings(0)
	r.killLeaderDuringLaunch("web", 4)
	r.awaitMore("the new leader gets an empty listing", emptied)
	if (<-late)() == nil {
		t.Fatal("the late create was not delivered")
	}
	time.Sleep(7 * time.Second)
	r.awaitMore("listings are still empty", emptied)
	short, shortened := r.cutListings(1)
	p.heal(empty)
	for range 3 {
		r.awaitMore("a listing is cut short", shortened)
	}
	p.heal(short)

	machines := r.inService("web", 4)
	r.awaitMachines(machines)
	for _, id := range healthy {
		if !slices.Contains(machines, id) {
			t.Errorf("healthy machine %s was replaced", id)
		}
	}
	if all := r.asctl("instance", "list", "web", "--all"); strings.Contains(all, "TERMINAT") {
		t.Errorf("an instance was given up:\n%s", all)
	}
	r.deleteUnderFaults("web")
	if now := f.Foreign(); now != foreign {
		t.Errorf("foreign servers were %s, and are %s", foreign, now)
	}
}

// killLeaderDuringLaunch kills the leader when the platform has accepted a create, and the leader does not know.
func (r *rig) killLeaderDuringLaunch(group string, size int) {
	var accepted atomic.Bool
	killed := make(chan struct{})
	defer close(killed)
	r.Proxy.once(r.IsCreate, func(forward func() *response) *response {
		got := forward()
		accepted.Store(got != nil && got.status < http.StatusBadRequest)
		<-killed
		return nil
	})
	r.apply(group, size, "")
	r.eventually("a create is accepted", func() (any, bool) { return nil, accepted.Load() })
	r.leader().Kill()
	r.leader()
}

func (r *rig) deleteUnderFaults(group string) {
	isDelete := func(r *http.Request) bool { return r.Method == http.MethodDelete }
	faults := map[string]*fault{
		"a throttled delete":          r.Proxy.once(isDelete, throttle),
		"a lost delete":               r.Proxy.once(isDelete, func(func() *response) *response { return nil }),
		"a lost response to a delete": r.Proxy.once(isDelete, loseResponse),
	}
	r.asctl("group", "delete", group, "--force", "--yes")
	r.awaitMachines(nil)
	r.awaitFaults(faults)
	if r.Leftovers != nil {
		r.eventually("nothing is left", func() (any, bool) {
			left := r.Leftovers()
			return left, len(left) == 0
		})
	}
}

// cutListings also counts the listings that have lost a server.
func (r *rig) cutListings(keep int) (*fault, *atomic.Int64) {
	var cut atomic.Int64
	return r.Proxy.always(r.IsListing, func(forward func() *response) *response {
		got := forward()
		if got != nil && got.status == http.StatusOK {
			longer := r.Cut(got.body, keep+1)
			if got.body = r.Cut(got.body, keep); len(got.body) < len(longer) {
				cut.Add(1)
			}
		}
		return got
	}), &cut
}

func (r *rig) awaitMore(what string, count *atomic.Int64) {
	r.Helper()
	before := count.Load()
	r.eventually(what, func() (any, bool) { return before, count.Load() > before })
}

func (r *rig) awaitFaults(faults map[string]*fault) {
	r.Helper()
	for name, f := range faults {
		r.eventually("each fault has struck", func() (any, bool) { return name, f.struck.Load() > 0 })
	}
}

func (r *rig) awaitMachines(want []string) {
	r.Helper()
	slices.Sort(want)
	r.eventually("the servers are: "+strings.Join(want, " "), func() (any, bool) {
		got := slices.Sorted(slices.Values(r.Machines()))
		return got, slices.Equal(got, want)
	})
}

// explainsError creates a group that cannot launch. The platform's words have to reach the user, without a tight loop
// of requests. The group is then deleted.
func (r *rig) explainsError(group, configuration, words string) {
	r.Helper()
	began, before := time.Now(), r.Proxy.requests.Load()
	r.apply(group, 1, configuration)
	for _, command := range [][]string{{"explain", "group", group}, {"doctor", group}} {
		r.eventually(command[0]+" says "+words, func() (any, bool) {
			out, _ := r.try("", command...) // doctor fails if it finds an error
			return out, strings.Contains(strings.Join(strings.Fields(out), " "), words)
		})
	}
	time.Sleep(2 * time.Second)
	// A large budget allows a few listings in each second.
	if n, took := r.Proxy.requests.Load()-before, time.Since(began); float64(n) > 30+5*took.Seconds() {
		r.Errorf("%s: %d requests in %s", group, n, took)
	}
	r.asctl("group", "delete", group, "--force", "--yes")
}
