package scheduler

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// programCloud is a cloud whose machines run a program that exits, is killed for memory, or ignores SIGTERM.
type programCloud struct {
	providers.Compute
	mu      sync.Mutex
	program behavior
	started map[string]time.Time
	runs    map[string]behavior // by instance, as it was at the start
	starts  []time.Time
	kills   providers.MemoryKills
}

// behavior is the zero value if it runs until it is stopped.
type behavior struct {
	exits       bool
	after       time.Duration
	code        int32
	ignoresStop bool
}

func (c *programCloud) Hosts(ctx context.Context) ([]providers.Host, error) {
	return c.Compute.(providers.HostLister).Hosts(ctx)
}

func (c *programCloud) change(fn func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fn()
}

func (c *programCloud) Start(ctx context.Context, fence providers.Fence, host, instance string) (providers.Machine, error) {
	m, err := c.Compute.Start(ctx, fence, host, instance)
	c.change(func() {
		if c.started[instance].IsZero() {
			c.started[instance] = time.Now()
			c.runs[instance] = c.program
			c.starts = append(c.starts, time.Now())
		}
		c.show(&m)
	})
	return m, err
}

func (c *programCloud) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	l, err := c.Compute.List(ctx, host, cluster)
	l.Machines = slices.Clone(l.Machines)
	c.change(func() {
		for n := range l.Machines {
			c.show(&l.Machines[n])
		}
	})
	return l, err
}

func (c *programCloud) show(m *providers.Machine) {
	m.MinUptime = time.Second
	if len(c.kills.Marks) > 0 {
		m.MemoryKills = new(c.kills)
	}
	if p := c.runs[m.Instance]; p.exits && time.Since(c.started[m.Instance]) >= p.after {
		m.State = providers.MachineStopped
		m.Message = fmt.Sprint("exit status ", p.code)
		m.Exit = providers.Exit{Known: true, Code: p.code}
	}
}

func (c *programCloud) StopOrKill(ctx context.Context, fence providers.Fence, host, instance string, timeout time.Duration) (killed bool, err error) {
	c.change(func() { killed = c.runs[instance].ignoresStop })
	return killed, c.Stop(ctx, fence, host, instance, timeout)
}

// longestGap returns the longest time without a start, and the number of starts.
func (c *programCloud) longestGap() (longest time.Duration, starts int) {
	c.change(func() {
		starts = len(c.starts)
		for n, next := range append(slices.Clone(c.starts[1:]), time.Now()) {
			longest = max(longest, next.Sub(c.starts[n]))
		}
	})
	return longest, starts
}

var roomyHosts = simHosts{"h1": {Zone: "default", Instances: 9}, "h2": {Zone: "default", Instances: 9}}

// withProgram runs a test with a leader. Without hosts, the cloud may be one that charges for each launch.
func withProgram(t *testing.T, hosts simHosts, p behavior, test func(*testing.T, *fixture, *programCloud)) {
	bubble.Test(t, func(t *testing.T) {
		cloud := &programCloud{Compute: cloudWithHosts(t, hosts), program: p, started: map[string]time.Time{}, runs: map[string]behavior{}}
		f := newFixture(t, options{cloud: cloud, quick: true})
		f.configure()
		f.lead()
		defer f.resign()
		test(t, f, cloud)
	})
}

func (f *fixture) findingOf(g autoscaling.UID, kind string) explain.Finding {
	v := f.View()
	for _, found := range explain.GroupFindings(v.Reader, v.Group(g), f.Now()) {
		if found.Kind == kind {
			return found
		}
	}
	return explain.Finding{}
}

func TestAGroupThatIsDownTriesEachMinuteOnlyIfThatIsFree(t *testing.T) {
	tier.Long(t)
	for name, c := range map[string]struct {
		hosts simHosts
		after time.Duration
	}{
		"launches fail": {roomyHosts, 0}, "a crash loop": {roomyHosts, 3 * time.Second},
		"launches fail in a cloud": {nil, 0}, "a crash loop in a cloud": {nil, 3 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			withProgram(t, c.hosts, behavior{exits: true, after: c.after, code: 1}, func(t *testing.T, f *fixture, cloud *programCloud) {
				g := f.group("web", 2, nil)
				time.Sleep(8 * time.Minute)
				gap, starts := cloud.longestGap()
				if isFree := c.hosts != nil; isFree != (gap <= time.Minute) || starts > 40 {
					t.Fatalf("%d starts, at most %s apart", starts, gap)
				}
				if c.hosts != nil {
					cloud.change(func() { cloud.program = behavior{} })
					time.Sleep(time.Minute)
					f.eventually(0, "both serve", func() bool { return f.inState(g, autoscaling.InService) == 2 })
				}
			})
		})
	}
}

func TestLongPausesEndWhenTheLastInstanceHasLeft(t *testing.T) {
	tier.Long(t)
	for name, hosts := range map[string]simHosts{
		"a backoff":       {"h1": {Zone: "default", Instances: 9}},
		"a degraded host": {"h1": {Zone: "default", Instances: 1}, "h2": {Zone: "default", Instances: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			withProgram(t, hosts, behavior{exits: true, after: 12 * time.Minute, code: 1}, func(t *testing.T, f *fixture, cloud *programCloud) {
				g := f.group("web", 1, nil)
				f.eventually(time.Minute, "one serves", func() bool { return f.inState(g, autoscaling.InService) == 1 })
				if len(hosts) > 1 {
					f.cordon(f.instances(g)[0].Host, true)
				}
				cloud.change(func() { cloud.program = behavior{exits: true, code: 1} })
				f.setDesired("web", 2)
				time.Sleep(12*time.Minute - 5*time.Second)
				if gap, _ := cloud.longestGap(); gap < 2*time.Minute {
					t.Fatalf("while one served, starts were at most %s apart", gap)
				}
				cloud.change(func() { cloud.program = behavior{} })
				f.eventually(time.Minute, "it has left", func() bool { return f.inState(g, autoscaling.InService) == 0 })
				f.eventually(time.Minute, "another serves", func() bool { return f.inState(g, autoscaling.InService) > 0 })
			})
		})
	}
}

func TestAWorkerThatExitsWithZeroRestartsAtAFixedPace(t *testing.T) {
	tier.Long(t)
	for _, after := range []time.Duration{0, 2 * time.Second} { // before and after it enters service
		withProgram(t, nil, behavior{exits: true, after: after}, func(t *testing.T, f *fixture, cloud *programCloud) {
			g := f.group("worker", 2, nil)
			time.Sleep(3 * time.Minute)
			if gap, starts := cloud.longestGap(); gap > 15*time.Second || starts > 2*(3*12+3) {
				t.Errorf("it exits after %s: %d starts, at most %s apart", after, starts, gap)
			}
			if n := f.View().Group(g).LaunchFailures; n > 0 {
				t.Errorf("%d launches count as failed", n)
			}
		})
	}
}

func TestAServerThatExitsWithZeroBeforeItServesHasFailed(t *testing.T) {
	tier.Long(t)
	withProgram(t, roomyHosts, behavior{exits: true}, func(t *testing.T, f *fixture, _ *programCloud) {
		g := f.group("web", 1, withPoolAndList)
		f.eventually(time.Minute, "failures count", func() bool { return f.View().Group(g).LaunchFailures > 2 })
	})
}

func TestAStormOfKillsIsCountedOnceAndFloodsNothing(t *testing.T) {
	tier.Long(t)
	withProgram(t, roomyHosts, behavior{}, func(t *testing.T, f *fixture, cloud *programCloud) {
		f.editApp(func(t *autoscaling.Template) { t.MemoryMiB = 128 })
		g := f.group("web", 1, nil)
		f.eventually(time.Minute, "it serves", func() bool { return f.inState(g, autoscaling.InService) == 1 })
		was, revisions := f.instances(g)[0], map[uint64]bool{}
		for mark := range int64(600) {
			cloud.change(func() { cloud.kills = providers.MemoryKills{Marks: append(cloud.kills.Marks, mark+1), LimitMiB: 128} })
			if mark == 300 {
				f.lead()
			}
			time.Sleep(500 * time.Millisecond)
			revisions[f.instances(g)[0].Revision] = true
		}
		time.Sleep(70 * time.Second)
		i, v := f.instances(g)[0], f.View()
		events := strings.Count(f.story(0), "memory limit")
		if i.ID != was.ID || i.Timeline.Len() != was.Timeline.Len()+1 || events == 0 || events > 10 || len(revisions) > 15 {
			t.Errorf("%d events, %d writes, timeline %v", events, len(revisions), i.Timeline.Entries())
		}
		const want = "memory limit of 128 MiB has killed 600 processes"
		found := f.findingOf(g, explain.KindOutOfMemory)
		for _, said := range []any{found.Problem, explain.Group(v.Reader, v.Group(g), f.Now()), explain.Instance(v.Reader, i, f.Now())} {
			if !strings.Contains(fmt.Sprint(said), want) {
				t.Errorf("%q is not in %v", want, said)
			}
		}
		if found.Severity != explain.Warning || found.Command != "asctl configuration update app --memory-mib 256" {
			t.Errorf("%+v", found)
		}
		if later := explain.GroupFindings(v.Reader, v.Group(g), f.Now().Add(time.Hour)); len(later) > 0 {
			t.Errorf("after an hour: %+v", later)
		}
		f.editApp(func(t *autoscaling.Template) { t.MemoryMiB = 256 })
		if found := f.findingOf(g, explain.KindOutOfMemory); found.Kind != "" {
			t.Errorf("after the advice: %+v", found)
		}
	})
}

func TestTheHostsKillerIsNotTakenForTheLimit(t *testing.T) {
	tier.Long(t)
	withProgram(t, roomyHosts, behavior{}, func(t *testing.T, f *fixture, cloud *programCloud) {
		cloud.change(func() { cloud.kills.Marks = []int64{7} })
		g := f.group("web", 1, nil)
		f.eventually(time.Minute, "a finding", func() bool { return f.findingOf(g, explain.KindHostOutOfMemory).Kind != "" })
		if found := f.findingOf(g, explain.KindOutOfMemory); found.Kind != "" {
			t.Errorf("%+v", found)
		}
	})
}

func TestAKillAfterTheStopTimeoutIsCountedOnce(t *testing.T) {
	tier.Long(t)
	for _, change := range []func(*autoscaling.GroupSpec){nil, withPoolAndList} {
		withProgram(t, roomyHosts, behavior{ignoresStop: true}, func(t *testing.T, f *fixture, _ *programCloud) {
			g := f.group("web", 2, change)
			f.eventually(time.Minute, "both serve", func() bool { return f.inState(g, autoscaling.InService) == 2 })
			f.setDesired("web", 0)
			f.eventually(time.Minute, "both are gone", func() bool { return len(f.instances(g)) == 0 })
			found := f.findingOf(g, explain.KindStopTimedOut)
			if !strings.Contains(found.Problem, "30s has killed 2 instances") || !strings.HasSuffix(found.Command, "app --stop-timeout 2m0s") {
				t.Errorf("%+v", found)
			}
			if n := strings.Count(f.story(0), "did not stop within its stopTimeout of 30s"); n != 2 {
				t.Errorf("%d events:\n%s", n, f.story(0))
			}
			if found := f.findingOf(g, explain.KindDrainTimedOut); found.Kind != "" {
				t.Errorf("%+v", found)
			}
		})
	}
}
