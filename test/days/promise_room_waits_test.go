package days

import (
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

func (f *fleet) noteProgress(s *service) {
	for _, w := range f.waits {
		if w.service == s {
			w.since = time.Now()
		}
	}
}

func (f *fleet) checkWaits() {
	if time.Since(f.checkTime) < tick {
		return
	}
	f.checkTime = time.Now()
	f.followRentedHosts()
	f.uncordonReturnedHosts()
	for _, s := range f.services[1:] {
		if f.groupOf(s) != nil {
			f.checkWaitsOf(s)
		}
	}
}

// followRentedHosts notes which of them AS drains, and which it has given back.
func (f *fleet) followRentedHosts() {
	for _, h := range f.hosts {
		if !h.isRented || h.isGone {
			continue
		}
		record := f.state().Host("cloud", h.id)
		h.isDrained = record == nil || record.Drain != nil
		if record != nil {
			continue
		}
		f.logf("host %s is given back", h.id)
		h.isGone = true
		f.turnsOf(rentedHosts).hasLeft = true
		for _, c := range h.containers {
			f.sendKill(c)
		}
	}
}

// uncordonReturnedHosts does what the owner has to do for a host that was lost twice within an hour.
func (f *fleet) uncordonReturnedHosts() {
	for _, h := range f.hosts {
		if record := f.state().Host("cloud", h.id); h.takesLaunches() && !h.isRented && record != nil && record.Cordoned {
			f.mustRun("", "host", "uncordon", "cloud/"+h.id)
		}
	}
}

func (f *fleet) checkWaitsOf(s *service) {
	g := f.groupOf(s)
	all := f.containersOf(s)
	staying := countContainers(all, (*container).stays)
	drained := countContainers(all, func(c *container) bool { return c.stays() && c.host.isDrained && !c.host.isRented })
	hasNoContainer := func(j *autoscaling.Instance) bool { return f.container(string(j.ID)) == nil }
	jobWaits := slices.ContainsFunc(slices.Collect(f.state().Jobs(g.UID)), hasNoContainer)
	mustMove := !f.awaitsProof(s) && (s.role == site || staying-drained < f.floorOf(s))
	isSurplusDrained := !f.awaitsProof(s) && s.role == workers && drained > 0 && staying > f.floorOf(s)
	mayStartAnyway := s.role == site || s.launchesFirst
	isReplacing := g.Refresh.Runs() && !g.Refresh.Is(autoscaling.RefreshBaking)
	always := func(*service) string { return "an old worker can leave first" }

	f.checkWait(s, "stays below its floor", staying < f.floorOf(s), f.wayToRoom)
	f.checkWait(s, "has no instance", staying == 0 && f.floorOf(s) > 0, f.hostWithinLimits)
	f.checkWait(s, "has a job that waits", jobWaits, f.hostWithinLimits)
	f.checkWait(s, "holds up a drain", drained > 0 && mustMove, f.wayToRoom)
	f.checkWait(s, "holds up a drain above its floor", isSurplusDrained, always)
	f.checkWait(s, "has a deploy that waits", isReplacing && mayStartAnyway, f.hostWithinLimits)
	f.checkWait(s, "has a deploy of workers that waits", isReplacing && !mayStartAnyway, f.wayToReplace)
	f.checkWait(s, "does not give way", f.surplusOf(s) > 0, f.overfullHost)
	f.checkWait(s, "does not grow", staying < int(g.Desired) && f.isCalm(), f.hostToGrowOn)
}

// awaitsProof reports whether a group that launches first may keep its instances, since a new one has failed at once.
func (f *fleet) awaitsProof(s *service) bool {
	return s.launchesFirst && slices.ContainsFunc(f.kills, func(k loss) bool {
		return k.container.service == s && k.time.Sub(k.container.started) < time.Minute && time.Since(k.time) < proofWait
	})
}

// wayToReplace says how the deploy of workers could go on, or returns "".
func (f *fleet) wayToReplace(s *service) string {
	for _, old := range f.containersOf(s) {
		l := f.loadWithout(old.host, s)
		l.mib -= old.mostUse()
		l.limitsMiB -= s.limitMiB
		l.cpuMillis -= s.cpuMillis
		if old.stays() && old.release != s.release && old.host.takesLaunches() && l.fits(old.host.usableMiB()) {
			return "it fits in the place of an old worker"
		}
	}
	return f.wayToRoom(s)
}

// isCalm reports whether nothing is under way for which AS may keep room from growth.
func (f *fleet) isCalm() bool {
	isAway := func(h *smallHost) bool { return !h.isGone && !h.takesLaunches() }
	isUnsettled := func(s *service) bool {
		g := f.groupOf(s)
		if g == nil {
			return true
		}
		hasJobs := len(slices.Collect(f.state().Jobs(g.UID))) > 0
		return hasJobs || g.Refresh.Runs() || countContainers(f.containersOf(s), (*container).stays) < f.floorOf(s)
	}
	return !slices.ContainsFunc(f.hosts, isAway) && !slices.ContainsFunc(f.services, isUnsettled)
}

// checkWait reports a wait that has lasted too long, although there has been a way all the time.
func (f *fleet) checkWait(s *service, what string, waits bool, findWay func(*service) string) {
	key := fmt.Sprint(s, " ", what)
	way := ""
	if waits && !f.wasKilled(func(c *container) bool { return c.service == s }) {
		way = findWay(s)
	}
	w := f.waits[key]
	switch {
	case way == "":
		delete(f.waits, key)
	case w == nil:
		f.waits[key] = &wait{service: s, since: time.Now()}
	case time.Since(w.since) > longestWait && !w.isReported:
		w.isReported = true
		f.breakf("%s for %s, although %s", key, longestWait, way)
	}
}
