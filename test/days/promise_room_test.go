package days

import (
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

const room promise = "G10 Room"

const (
	// longestWait allows for two turns of workers that finish their tasks. It is below the launchTimeout that ends a job's wait.
	longestWait = 2*longestWork + time.Minute
	// killBackoff is how long a group may wait after the kernel has killed one of its instances.
	killBackoff = 10 * time.Minute
	// proofWait is how long a group that launches first waits for a new instance that lasts.
	proofWait = 30 * time.Minute
	// loopTurns is how often something may leave and return between two steps. Once more is a loop.
	loopTurns   = 2
	rentedHosts = "a rented host"
)

// roomHistory is what the promise of room remembers.
type roomHistory struct {
	waits      map[string]*wait  // by what waits
	turns      map[string]*turns // by service, since the last step
	kills      []loss
	places     []loss      // that a host's return or a deploy has left empty
	departures []departure // since the last tick
	checkTime  time.Time
}

// wait is a time without progress in which there has always been a way to room.
type wait struct {
	service    *service
	since      time.Time
	isReported bool
}

type turns struct {
	hasLeft bool
	returns int
}

type departure struct {
	container *container
	wasCalm   bool
}

// loss is an instance that its group has lost.
type loss struct {
	container *container
	time      time.Time
}

func (f *fleet) breakf(format string, args ...any) {
	f.recordBreach(room, fmt.Sprintf(format, args...), f.describeHosts())
}

func (f *fleet) noteKill(c *container) {
	f.tally.kills++
	if c.service.role == database {
		f.breakf("the kernel kills the database")
	}
	if c.release.leakMiB > 0 { // a leak makes its own loop: it grows, is killed, and grows again
		clear(f.turns)
	}
	if !c.isJob() {
		f.kills = append(f.kills, loss{c, time.Now()})
	}
}

// wasKilled reports whether the kernel has lately killed an instance that matches.
func (f *fleet) wasKilled(matches func(*container) bool) bool {
	return hasRecent(f.kills, matches)
}

func hasRecent(losses []loss, matches func(*container) bool) bool {
	return slices.ContainsFunc(losses, func(l loss) bool { return time.Since(l.time) < killBackoff && matches(l.container) })
}

// checkStart judges a container that is not yet on its host's list.
func (f *fleet) checkStart(c *container) {
	f.noteProgress(c.service)
	if !c.isJob() {
		f.noteReturn(c.service.String())
	}
	c.host.noteLoad(c.host.useMiB() + mostNeed(c.service, c.release))
	c.countedMiB = leastNeed(c.service, c.release)
	if f.isAboveFloor(c) {
		f.checkGrowthFits(c)
		return
	}
	mib := c.host.ownerMiB + c.countedMiB
	for _, other := range f.neighboursOf(c) {
		mib += other.leastUse()
	}
	if mib <= c.host.memoryMiB {
		return
	}
	f.tally.startsAnyway++
	isAllowed, isLastResort := f.mayStartAnyway(c)
	way := f.wayToRoom(c.service)
	switch {
	case !isAllowed:
		f.breakf("%s overfills its host, with %d of %d MiB", c, mib, c.host.memoryMiB)
	case isLastResort && way != "":
		f.breakf("%s overfills its host, although %s", c, way)
	case !f.isWarned(c):
		f.breakf("%s overfills its host without a warning", c)
	}
}

// neighboursOf returns the containers of the host that AS had placed before. An instance gets its host with its id, which is
// counted, and may then wait for a backoff. A job gets its host when it starts.
func (f *fleet) neighboursOf(c *container) []*container {
	return slices.DeleteFunc(slices.Clone(c.host.containers), func(other *container) bool {
		isLater := other.machine.Instance > c.machine.Instance
		if other.isJob() && !c.isJob() {
			isLater = !other.machine.CreateTime.Before(f.recordOf(c).CreateTime.Std())
		}
		return other.hasEnded() || isLater
	})
}

func (f *fleet) recordOf(c *container) *autoscaling.Instance {
	return f.state().Instance(f.groupOf(c.service).UID, autoscaling.InstanceID(c.machine.Instance))
}

// elders returns how many instances of its group were launched before the container, and stay on hosts that match.
func (f *fleet) elders(c *container, matches func(*smallHost) bool) int {
	return countContainers(f.containersOf(c.service), func(other *container) bool {
		return other.stays() && other.machine.Instance < c.machine.Instance && matches(other.host)
	})
}

// isAboveFloor reports whether the container is a worker that neither its group's floor nor a deploy asks for.
func (f *fleet) isAboveFloor(c *container) bool {
	if c.service.role != workers || c.isJob() || f.isDeployed(c) {
		return false
	}
	return f.elders(c, (*smallHost).takesLaunches) >= max(1, f.floorOf(c.service))
}

// isDeployed reports whether the container is the extra instance of a deploy, or follows one that a wave has removed first.
func (f *fleet) isDeployed(c *container) bool {
	i := f.recordOf(c)
	followsWave := hasRecent(f.places, func(old *container) bool { return old.service == c.service && old.release != c.release })
	return f.groupOf(c.service).Refresh.Runs() && i != nil && (i.Canary || i.Replaces != "" || followsWave)
}

// checkGrowthFits counts each container with its peak. The first version of a group counts with what it uses when it is
// busy, even if nobody has seen that yet: AS has to look before it lets the group grow.
func (f *fleet) checkGrowthFits(c *container) {
	s := c.service
	need := func(other *container) int {
		isUnsized := other.service == s && other.release.number == 0 && s.reservationMiB == 0
		if isUnsized && s.backlog > s.minSize && !other.isJob() {
			return other.release.busyMiB * 97 / 100
		}
		return leastNeed(other.service, other.release)
	}
	mib := c.host.ownerMiB + need(c)
	for _, other := range f.neighboursOf(c) {
		if other.stays() {
			mib += max(other.leastUse(), need(other))
		} else {
			mib += other.leastUse()
		}
	}
	if mib > c.host.memoryMiB {
		f.breakf("%s is above its group's floor, and overfills its host, with %d of %d MiB", c, mib, c.host.memoryMiB)
	}
}

// mayStartAnyway reports whether the container is one of the four starts, and whether that must be the last resort.
func (f *fleet) mayStartAnyway(c *container) (isAllowed, isLastResort bool) {
	s := c.service
	wasThere := func(old *container) bool { return old.service == s && old.host == c.host && old.hasEnded() }
	isRepair := f.wasKilled(wasThere) || hasRecent(f.places, wasThere)
	isFinishing := func(old *container) bool { return old.isSignaled && !old.isJob() && old.host == c.host }
	staying := f.elders(c, func(*smallHost) bool { return true })
	switch {
	case c.isJob():
		return true, true
	case isRepair:
		return true, false
	case s.role == workers && f.isDeployed(c) && slices.ContainsFunc(f.containersOf(s), isFinishing):
		return false, false
	case staying == 0:
		return true, false
	}
	return f.isDeployed(c) && (s.role == site || s.launchesFirst || f.recordOf(c).Canary), true
}

func (f *fleet) isWarned(c *container) bool {
	i := f.recordOf(c)
	if i == nil {
		return false
	}
	notes := []note.Note{i.StatusReason}
	if a := f.state().Activity(i.Activity); a != nil {
		notes = append(notes, a.Notes...)
	}
	return slices.ContainsFunc(notes, note.StartsAnyway("", 0).SameCode)
}

// noteDeparture counts an instance that leaves although its group wants it, and has no successor.
func (f *fleet) noteDeparture(c *container) {
	if i := f.recordOf(c); i != nil {
		f.logf("%s is told to stop: %s", c, i.StatusReason)
	}
	f.noteProgress(c.service)
	g := f.groupOf(c.service)
	isWanted := countContainers(f.containersOf(c.service), (*container).stays) <= int(g.Desired)
	isDeployed := g.Refresh.Runs() || g.Refresh != nil && time.Since(g.Refresh.EndTime.Std()) < reportLag
	if isDeployed && c.service.role == workers {
		f.places = append(f.places, loss{c, time.Now()})
	}
	if !isWanted || isDeployed {
		return
	}
	f.tally.departures++
	f.turnsOf(c.service.String()).hasLeft = true
	if c.host.isDrained {
		return
	}
	f.departures = append(f.departures, departure{c, f.isCalm()})
}

// checkDepartures runs at the next tick, since the launches of a departure's instant come in any order.
func (f *fleet) checkDepartures() {
	mayBeUnnoticed := func(h *smallHost) bool { return time.Since(h.lossTime) < 2*reportLag }
	for _, d := range f.departures {
		c := d.container
		if d.wasCalm && time.Since(c.host.tightTime) > 2*time.Minute {
			f.breakf("%s leaves, although nothing lacks room", c)
		}
		isShort := countContainers(f.containersOf(c.service), (*container).isSettled) < f.floorOf(c.service)
		if isShort && !slices.ContainsFunc(f.hosts, mayBeUnnoticed) {
			f.breakf("%s leaves, although its group is at its floor", c)
		}
	}
	f.departures = nil
}

func (f *fleet) turnsOf(subject string) *turns {
	if f.turns[subject] == nil {
		f.turns[subject] = &turns{}
	}
	return f.turns[subject]
}

// noteReturn finds loops.
func (f *fleet) noteReturn(subject string) {
	t := f.turnsOf(subject)
	if !t.hasLeft {
		return
	}
	t.hasLeft = false
	t.returns++
	if t.returns > loopTurns {
		f.breakf("%s leaves and returns in a loop", subject)
	}
}
