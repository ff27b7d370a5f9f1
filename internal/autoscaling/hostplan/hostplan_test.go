package hostplan

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

var noon = autoscaling.TimeOf(time.Date(2030, 1, 7, 12, 0, 0, 0, time.UTC))

func size(cpus, gib int64) autoscaling.Resources {
	return autoscaling.Resources{CPUMillis: 1000 * cpus, MemoryMiB: 1024 * gib, Instances: 1}
}

func offer(zone string, cpus int64) Offer {
	capacity := autoscaling.Resources{CPUMillis: 1000 * cpus, MemoryMiB: 2048 * cpus}
	return Offer{Shape: Shape{Zone: zone, Capacity: capacity}, Type: fmt.Sprint(zone, cpus)}
}

// scene has the group web, of which a host holds four.
type scene struct {
	Input
	web *Workload
}

func sceneOf(counts []int) *scene {
	s := &scene{web: &Workload{Group: "web", Size: size(1, 1)}}
	s.Input = Input{
		Now: noon, Settings: &autoscaling.HostGroup{}, Workloads: []*Workload{s.web}, MayBuy: 9, MayRelease: 9,
		Offers: []Offer{offer("a", 4), offer("a", 8), offer("b", 4)},
	}
	for n, count := range counts {
		s.Hosts = append(s.Hosts, Host{Shape: s.Offers[0].Shape, ID: fmt.Sprint(n), Kind: Bought})
		for range count {
			s.Hosts[n].admit(s.web)
		}
	}
	return s
}

func TestPurchases(t *testing.T) {
	for name, c := range map[string]struct {
		counts  []int
		pending int
		change  func(*scene)
		want    string
	}{
		"free capacity first": {[]int{3}, 5, func(*scene) {}, "a4"},
		"a host on its way":   {[]int{0}, 4, func(s *scene) { s.Hosts[0].Kind = Coming }, ""},
		"a closed host":       {[]int{0}, 1, func(s *scene) { s.Hosts[0].Closed = true }, "a4"},
		"a host that drains":  {[]int{1}, 3, func(s *scene) { s.Hosts[0].Emptying = true }, ""},
		"the forecast":        {[]int{3}, 1, func(s *scene) { s.web.Expected = 1 }, "a4"},
		"spare":               {[]int{3}, 0, func(s *scene) { s.Settings.Spare.CPUMillis = 6000 }, "a4 a4"},
		"max size":            {nil, 99, func(s *scene) { s.MayBuy = 1 }, "a4"},
		"above max size":      {nil, 1, func(s *scene) { s.MayBuy = -1 }, ""},
		"balanced zones":      {[]int{4}, 8, func(s *scene) { s.Balanced = true }, "b4 a4"},
		"a zone":              {[]int{0}, 1, func(s *scene) { s.web.Zones = []string{"b"} }, "b4"},
		"anti-affinity":       {[]int{1}, 2, func(s *scene) { s.web.OnePerHost = true }, "a4 a4"},
		"a larger type":       {nil, 1, func(s *scene) { s.web.Size = size(5, 1) }, "a8"},
		"too large":           {nil, 1, func(s *scene) { s.web.Size = size(9, 1) }, ""},
		"no size":             {nil, 1, func(s *scene) { s.web.Size = size(0, 0) }, ""},
		"a volume":            {nil, 1, func(s *scene) { s.web.FixedOnly = true }, ""},
		"a missing label":     {nil, 1, func(s *scene) { s.web.Selector = map[string]string{"disk": ""} }, ""},
	} {
		s := sceneOf(c.counts)
		s.web.Pending = c.pending
		c.change(s)
		var types []string
		for _, p := range Decide(s.Input).Buy {
			types = append(types, p.Type)
		}
		if got := strings.Join(types, " "); got != c.want {
			t.Errorf("%s: bought %q, want %q", name, got, c.want)
		}
	}
}

func TestVerdicts(t *testing.T) {
	type stays = []note.Note
	needed, drains, job := note.HostNeededBy("web"), note.HostEmpties(), note.HostRunsJob("j")
	soon, later := noon.Add(5*time.Minute), noon.Add(time.Hour)
	draining := Verdict{NeedlessSince: noon, Emptying: true}
	for name, c := range map[string]struct {
		counts []int
		change func(*scene)
		want   stays
	}{
		"empty hosts leave together": {[]int{0, 1, 0}, func(*scene) {}, stays{"", needed, ""}},
		"one drain at a time":        {[]int{2, 1, 1}, func(*scene) {}, stays{needed, note.HostAwaitsTurn("2"), drains}},
		"capacity counts once":       {[]int{3, 3, 3}, func(*scene) {}, stays{needed, needed, needed}},
		"a drain continues":          {[]int{2, 1}, func(s *scene) { s.Hosts[0].Verdict = draining }, stays{drains, needed}},
		"demand cancels a drain":     {[]int{2, 2}, func(s *scene) { s.Hosts[0].Verdict, s.web.Pending = draining, 1 }, stays{needed, needed}},
		"fixed hosts fill first":     {[]int{4, 0}, func(s *scene) { s.Hosts[1].Kind = Fixed }, stays{drains}},
		"a host may never come":      {[]int{1, 0}, func(s *scene) { s.Hosts[1].Kind = Coming }, stays{needed}},
		"anti-affinity":              {[]int{1, 1}, func(s *scene) { s.web.OnePerHost = true }, stays{needed, needed}},
		"the forecast":               {[]int{4, 0}, func(s *scene) { s.web.Expected = 1 }, stays{needed, note.HostKeptAhead("web")}},
		"spare":                      {[]int{0, 0}, func(s *scene) { s.Settings.Spare.MemoryMiB = 1 }, stays{note.HostKeptSpare(), ""}},
		"min size":                   {[]int{0, 0}, func(s *scene) { s.MayRelease = 1 }, stays{note.HostKeptByMin(), ""}},
		"protection":                 {[]int{3, 1}, func(s *scene) { s.Hosts[1].Keeper = note.IsProtected() }, stays{drains, note.IsProtected()}},
		"a job":                      {[]int{0}, func(s *scene) { s.Hosts[0].Busy = job }, stays{job}},
		"scaleInAfter":               {[]int{0}, func(s *scene) { s.Settings.ScaleInAfter = time.Hour }, stays{note.HostNotDueYet(later)}},
		"paid for":                   {[]int{2, 1}, func(s *scene) { s.Hosts[1].PaidUntil = later }, stays{needed, note.HostIsPaid(later)}},
		"a drain starts early":       {[]int{1, 0, 2}, func(s *scene) { s.Hosts[0].PaidUntil, s.Hosts[1].PaidUntil = soon, soon }, stays{drains, note.HostIsPaid(soon), needed}},
	} {
		s := sceneOf(c.counts)
		c.change(s)
		d, got := Decide(s.Input), stays{}
		for _, h := range s.Hosts {
			if v, ok := d.Verdicts[h.ID]; ok {
				got = append(got, v.Stays)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the hosts stay for %q, want %q", name, got, c.want)
		}
	}
}
