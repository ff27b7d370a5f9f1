package hostplan

import (
	"slices"
	"testing"

	"github.com/asctl/as/internal/autoscaling/note"
)

// measuredScene has the group web without limits. A host holds the needs of four instances.
func measuredScene(counts []int) *scene {
	s := sceneOf(make([]int, len(counts)))
	s.web.Size = size(0, 0)
	s.web.NeedMiB = 2048
	for n, count := range counts {
		for range count {
			s.Hosts[n].admit(s.web)
		}
	}
	return s
}

func TestALaunchRentsForWhatItMustFitBeside(t *testing.T) {
	sized := func(s *scene) *Workload {
		s.Workloads = append(s.Workloads, &Workload{Group: "api", Size: size(1, 1)})
		return s.Workloads[1]
	}
	for name, c := range map[string]struct {
		counts []int
		change func(*scene)
		want   []string
	}{
		"growth that fits":       {[]int{2}, func(s *scene) { s.web.Growth = 2 }, nil},
		"refused growth":         {[]int{2}, func(s *scene) { s.web.Growth = 7 }, []string{"a4", "a4"}},
		"a larger type":          {nil, func(s *scene) { s.web.Growth, s.web.NeedMiB = 1, 9000 }, []string{"a8"}},
		"a need above all types": {nil, func(s *scene) { s.web.Growth, s.web.NeedMiB = 1, 99000 }, nil},
		"a repair":               {[]int{6}, func(s *scene) { s.web.Repairs = 3 }, nil},
		"a repair without hosts": {nil, func(s *scene) { s.web.Repairs = 1 }, []string{"a4"}},
		"a floor beyond the use": {[]int{4}, func(s *scene) { s.web.Pending = 1 }, []string{"a4"}},
		"a floor beside the use": {[]int{4}, func(s *scene) { s.web.Pending, s.Hosts[0].Load.UseMiB = 2, 4096 }, nil},
		"growth beside the use":  {[]int{4}, func(s *scene) { s.web.Growth, s.Hosts[0].Load.UseMiB = 1, 4096 }, []string{"a4"}},
		"a deploy beside growth": {[]int{3}, func(s *scene) { s.web.Pending, s.web.Growth = 1, 1 }, []string{"a4"}},
		"expected growth":        {[]int{4}, func(s *scene) { s.web.Expected, s.web.ExpectsGrowth = 1, true }, []string{"a4"}},
		"an expected wake":       {[]int{4}, func(s *scene) { s.web.Expected = 1 }, []string{"a4"}},
		"growth with limits":     {[]int{4}, func(s *scene) { sized(s).Growth = 1 }, []string{"a4"}},
		"a repair with limits":   {[]int{4}, func(s *scene) { sized(s).Repairs = 1 }, nil},
		"a second place":         {[]int{3}, func(s *scene) { s.web.Growth, s.Hosts[0].Load.SecondPlace.Limits = 1, size(0, 1) }, []string{"a4"}},
		"spare":                  {[]int{4}, func(s *scene) { s.Settings.Spare.MemoryMiB = 1024 }, nil},
	} {
		s := measuredScene(c.counts)
		c.change(s)
		var got []string
		for _, p := range Decide(s.Input).Buy {
			got = append(got, p.Type)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: rented %q, want %q", name, got, c.want)
		}
	}
}

func TestNeedsKeepAHost(t *testing.T) {
	needed, drains := note.HostNeededBy("web"), note.HostEmpties()
	secondPlace := func(host int, hasGrown bool) func(*scene) {
		return func(s *scene) {
			s.Hosts[host].Load.SecondPlace.Limits = size(0, 1)
			s.web.HasGrown = hasGrown
		}
	}
	for name, c := range map[string]struct {
		counts []int // of a fixed host, and of a rented one
		change func(*scene)
		want   note.Note
	}{
		"the needs fit":                {[]int{3, 1}, func(*scene) {}, drains},
		"the needs do not fit":         {[]int{3, 2}, func(*scene) {}, needed},
		"kept room":                    {[]int{3, 1}, func(s *scene) { s.Hosts[0].Load.Kept.NeedMiB++ }, needed},
		"a repair that fits elsewhere": {[]int{3, 0}, func(s *scene) { s.web.Pending = 1 }, ""},
		"a repair that needs it":       {[]int{4, 0}, func(s *scene) { s.web.Pending = 1 }, needed},
		"growth leaves a second place": {[]int{3, 1}, secondPlace(0, true), needed},
		"also one that has to move":    {[]int{3, 1}, secondPlace(1, true), needed},
		"a minimum may take it":        {[]int{3, 1}, secondPlace(0, false), drains},
		"it alone keeps no host":       {[]int{4, 0}, secondPlace(1, true), ""},
	} {
		s := measuredScene(c.counts)
		s.Hosts[0].Kind = Fixed
		c.change(s)
		if got := Decide(s.Input).Verdicts["1"].Stays; got != c.want {
			t.Errorf("%s: the host stays for %q, want %q", name, got, c.want)
		}
	}
}

func (h *Host) admit(w *Workload) {
	h.Movable = append(h.Movable, w)
	h.Taken = h.Taken.Plus(w.Size, 1)
	h.Load = h.Load.With(w.NeedMiB)
}
