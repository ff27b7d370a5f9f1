package days

import (
	"cmp"
	"slices"
	"time"
)

// The judge knows what each container uses, and what the provider has reported. It uses no estimate of AS, but two bounds:
// a start is wrong if it overfills a host by the lower ones, and a wait is wrong if there is room by the upper ones.

const (
	// reportLag is the time in which a reading has to reach the decisions.
	reportLag = 10 * time.Second
	// slackPercent of a host may stay free for roundings.
	slackPercent = 8
)

// leastNeed returns what AS has reason to expect of a new container, without any margin.
func leastNeed(s *service, r *release) int {
	switch {
	case s.limitMiB > 0:
		return r.busyMiB
	case s.reservationMiB > 0:
		return min(r.busyMiB, s.reservationMiB)
	}
	shown := r.shownMiB(reportLag)
	if r.predecessor != nil && len(r.peaks) == 0 {
		shown = r.predecessor.shownMiB(time.Since(r.deployTime) + reportLag)
	}
	return min(r.busyMiB, shown)
}

// mostNeed returns the most that AS may expect of a new container.
func mostNeed(s *service, r *release) int {
	peak := 0
	for ; r != nil; r = r.predecessor {
		peak = max(peak, r.shownMiB(0))
	}
	return cmp.Or(s.limitMiB, s.reservationMiB, peak*120/100)
}

// leastUse returns what a container has kept using, or is about to use.
func (c *container) leastUse() int {
	if c.hasEnded() {
		return 0
	}
	least := c.useMiB
	for _, past := range slices.Backward(c.recent) {
		if time.Since(past.time) > reportLag {
			break
		}
		least = min(least, past.mib)
	}
	if time.Since(c.machine.CreateTime) < 30*time.Second {
		return max(least, min(c.countedMiB, leastNeed(c.service, c.release)))
	}
	return least
}

// mostUse returns the most that AS may count for a container.
func (c *container) mostUse() int {
	most := 0
	for _, past := range c.recent {
		most = max(most, past.mib*110/100)
	}
	if time.Since(c.machine.CreateTime) < 2*time.Minute {
		return max(most, mostNeed(c.service, c.release))
	}
	return most
}

// floorOf is the size below which a group has precedence.
func (f *fleet) floorOf(s *service) int {
	g := f.groupOf(s)
	if g == nil {
		return 0
	}
	return int(max(g.Min, min(g.Desired, 1)))
}

// surplusOf returns how many instances of a service could give way. Those on a drained host are not yet replaced.
func (f *fleet) surplusOf(s *service) int {
	if s.role != workers {
		return 0
	}
	return max(0, countContainers(f.containersOf(s), (*container).isSettled)-f.floorOf(s))
}

// load is what containers take of a host.
type load struct{ mib, limitsMiB, cpuMillis int }

func (l *load) add(s *service, mib int) {
	l.mib += mib
	l.limitsMiB += s.limitMiB
	l.cpuMillis += s.cpuMillis
}

func (l *load) fitsLimits(memoryMiB int) bool {
	return l.limitsMiB <= memoryMiB && l.cpuMillis <= hostCPUMillis
}

func (l *load) fits(memoryMiB int) bool {
	return l.fitsLimits(memoryMiB) && l.mib <= memoryMiB*(100-slackPercent)/100
}

// usableMiB leaves a rented host the share of its kernel, and what a host group reserves by default.
func (h *smallHost) usableMiB() int {
	if h.isRented {
		return h.memoryMiB*92/100 - 256
	}
	return h.memoryMiB
}

// loadWithout returns the load of a host with one more container of s, after all others have given way that can.
func (f *fleet) loadWithout(h *smallHost, s *service) load {
	l := load{mib: h.ownerMiB * 110 / 100}
	l.add(s, mostNeed(s, s.release))
	gone := map[*service]int{}
	for _, c := range slices.SortedFunc(slices.Values(h.containers), func(a, b *container) int { return a.mostUse() - b.mostUse() }) {
		switch {
		case c.hasEnded():
		case c.stays() && c.service != s && gone[c.service] < f.surplusOf(c.service):
			gone[c.service]++
		default:
			l.add(c.service, c.mostUse())
		}
	}
	return l
}

// wayToRoom says how a container of the service could surely get room, or returns "".
func (f *fleet) wayToRoom(s *service) string {
	rented := 0
	for _, h := range f.hosts {
		l := f.loadWithout(h, s)
		if h.takesLaunches() && l.fits(h.usableMiB()) {
			return "it fits on " + h.id + " if others give way"
		}
		if h.isRented && !h.isGone {
			rented++
		}
	}
	empty := &smallHost{memoryMiB: f.rental.engineMiB, isRented: true}
	alone := f.loadWithout(empty, s)
	if rented < f.rental.maxHosts && alone.fits(empty.usableMiB()) {
		return "a host can be rented"
	}
	return ""
}

// hostWithinLimits says where the limits of a container that may start anyway could fit, or returns "".
func (f *fleet) hostWithinLimits(s *service) string {
	for _, h := range f.hosts {
		l := f.loadWithout(h, s)
		if h.takesLaunches() && l.fitsLimits(h.usableMiB()) {
			return "its limits fit on " + h.id
		}
	}
	return ""
}

// hostToGrowOn says where growth fits beside the needs of all, and a second place for each site, or returns "".
func (f *fleet) hostToGrowOn(s *service) string {
	for _, h := range f.hosts {
		l := load{mib: h.ownerMiB * 110 / 100}
		l.add(s, mostNeed(s, s.release))
		for _, c := range h.containers {
			l.add(c.service, max(c.mostUse(), mostNeed(c.service, c.release), mostNeed(c.service, c.service.release)))
		}
		for _, other := range f.services {
			if other.role == site {
				l.add(other, mostNeed(other, other.release))
			}
		}
		if h.takesLaunches() && l.fits(h.usableMiB()) {
			return "it fits on " + h.id + " beside all needs"
		}
	}
	return ""
}

// overfullHost says on which host that is short of memory the service's needs exceed what the others leave, or returns "".
func (f *fleet) overfullHost(s *service) string {
	for _, h := range f.hosts {
		mib := h.useMiB()
		own := 0
		for _, c := range h.containers {
			if c.service == s && c.stays() {
				mib += max(0, leastNeed(s, c.release)-c.useMiB)
				own++
			}
		}
		if own > 0 && mib > h.memoryMiB && h.useMiB() > h.memoryMiB*92/100 {
			return h.id + " is overfull"
		}
	}
	return ""
}
