package days

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
)

const (
	hostCPUMillis = 4000
	// startMiB is what a program uses until it has loaded, which takes loadTime.
	startMiB = 8
	loadTime = 2 * time.Second
	// The scores of what is no database, in thousandths of the host's memory.
	unlimitedScore = 900
	limitedScore   = 700
	// tightPercent of a host's memory is a use below which it is surely not overfull.
	tightPercent = 85
)

// smallHost is a host whose kernel kills when its containers exceed its memory.
type smallHost struct {
	id         string
	memoryMiB  int
	ownerMiB   int          // what the owner's own containers use
	containers []*container // until they are removed
	isRented   bool
	isGone     bool // given back
	isOff      bool
	isDrained  bool
	changed    func()    // of the leader's watch
	lossTime   time.Time // when it last lost its power, or a container to the kernel
	killTime   time.Time // of the last kill for the host's memory
	tightTime  time.Time // when its use last came near its memory
}

func (h *smallHost) takesLaunches() bool { return !h.isGone && !h.isOff && !h.isDrained }

func (h *smallHost) noteLoad(mib int) {
	if mib > h.usableMiB()*tightPercent/100 {
		h.tightTime = time.Now()
	}
}

// container is an instance or a job.
type container struct {
	machine providers.Machine
	host    *smallHost
	service *service
	release *release
	jobMiB  int // 0: an instance

	started    time.Time
	taskEnd    time.Time // zero: it is idle
	isSignaled bool
	exited     chan struct{}
	useMiB     int
	recent     []sample // the uses of the last two minutes
	// countedMiB is the least that AS had reason to expect of it at its launch.
	countedMiB int
}

type sample struct {
	time time.Time
	mib  int
}

func (c *container) isJob() bool    { return c.jobMiB > 0 }
func (c *container) isBusy() bool   { return !c.taskEnd.IsZero() }
func (c *container) runs() bool     { return c.machine.State == providers.MachineRunning }
func (c *container) hasEnded() bool { return c.machine.State == providers.MachineStopped }

// stays reports whether it is an instance that has not begun to leave.
func (c *container) stays() bool { return !c.isJob() && !c.hasEnded() && !c.isSignaled }

// isSettled reports whether its group can count on the instance.
func (c *container) isSettled() bool { return c.stays() && c.host.takesLaunches() }

func (c *container) String() string {
	kind := "instance"
	if c.isJob() {
		kind = "job"
	}
	return fmt.Sprintf("%s %s of %s (v%d) on %s", kind, c.machine.Instance, c.service, c.release.number, c.host.id)
}

// containersOf returns those of a service that have not ended.
func (f *fleet) containersOf(s *service) (all []*container) {
	for _, h := range f.hosts {
		for _, c := range h.containers {
			if c.service == s && !c.hasEnded() {
				all = append(all, c)
			}
		}
	}
	return all
}

func countContainers(all []*container, matches func(*container) bool) (n int) {
	for _, c := range all {
		if matches(c) {
			n++
		}
	}
	return n
}

func (f *fleet) runContainers() {
	for _, h := range f.hosts {
		for _, c := range h.containers {
			if c.runs() {
				f.runContainer(c)
			}
		}
		h.noteLoad(h.useMiB())
		for h.useMiB() > h.memoryMiB {
			h.killTime = time.Now()
			f.killForMemory(slices.MaxFunc(h.containers, func(a, b *container) int { return cmp.Compare(a.badness(), b.badness()) }), 0)
		}
	}
}

func (f *fleet) runContainer(c *container) {
	if c.isBusy() && !isAhead(c.taskEnd) {
		c.taskEnd = time.Time{}
		f.tally.tasks++
	}
	if !c.isBusy() && (c.isSignaled || c.isJob()) {
		f.end(c, 0)
		return
	}
	hasLoaded := time.Since(c.started) >= loadTime
	if hasLoaded && !c.isBusy() && f.hasTask(c.service) {
		c.taskEnd = time.Now().Add(pick(f.workDice, 10*time.Second, 40*time.Second, longestWork))
	}
	c.useMiB = startMiB
	if hasLoaded {
		c.useMiB = c.wantedMiB() * (100 - f.workDice.IntN(3)) / 100
	}
	c.recent = append(c.recent, sample{time.Now(), c.useMiB})
	for time.Since(c.recent[0].time) > 2*time.Minute {
		c.recent = c.recent[1:]
	}
	if limit := c.service.limitMiB; limit > 0 && c.useMiB > limit {
		f.killForMemory(c, limit)
	}
}

func (f *fleet) hasTask(s *service) bool {
	isAtWork := func(c *container) bool { return c.isBusy() && !c.isJob() }
	return s.backlog > 0 && countContainers(f.containersOf(s), isAtWork) < s.backlog
}

func (c *container) wantedMiB() int {
	leaked := int(time.Since(c.started).Minutes() * float64(c.release.leakMiB))
	switch {
	case c.isJob():
		return c.jobMiB
	case c.service.role == workers && !c.isBusy():
		return c.service.idleMiB + leaked
	}
	return c.release.busyMiB + leaked
}

func (h *smallHost) useMiB() int {
	mib := h.ownerMiB
	for _, c := range h.containers {
		mib += c.useMiB
	}
	return mib
}

// badness is that of Linux: the use, and the score as a share of the host's memory.
func (c *container) badness() int {
	switch {
	case c.service.role == database, !c.runs():
		return c.useMiB
	case c.service.limitMiB > 0 && !c.isJob():
		return c.useMiB + c.host.memoryMiB*limitedScore/1000
	}
	return c.useMiB + c.host.memoryMiB*unlimitedScore/1000
}

// killForMemory has a limit of 0 if the host has run out of memory.
func (f *fleet) killForMemory(c *container, limitMiB int) {
	f.logf("the kernel kills %s at %d MiB; the host has %d of %d", c, c.useMiB, c.host.useMiB(), c.host.memoryMiB)
	f.noteKill(c)
	c.host.lossTime = time.Now()
	c.machine.MemoryKills = &providers.MemoryKills{Marks: []int64{time.Now().UnixNano()}, LimitMiB: int32(limitMiB)}
	f.end(c, exitKilled)
}

func (f *fleet) end(c *container, code int32) {
	if c.hasEnded() {
		return
	}
	f.logf("%s ends with %d", c, code)
	c.machine.State = providers.MachineStopped
	c.machine.Exit = providers.Exit{Known: true, Code: code}
	c.machine.Message = fmt.Sprint("exit status ", code)
	c.taskEnd = time.Time{}
	c.useMiB = 0
	close(c.exited)
	if c.host.changed != nil {
		c.host.changed()
	}
}

func (f *fleet) describeHosts() string {
	var text strings.Builder
	for _, h := range f.hosts {
		if h.isGone {
			continue
		}
		fmt.Fprintf(&text, "%s (takes launches: %t) has %d of %d MiB:", h.id, h.takesLaunches(), h.useMiB(), h.memoryMiB)
		for _, c := range h.containers {
			fmt.Fprintf(&text, " %s=%d", c.service, c.useMiB)
		}
		text.WriteString("\n")
	}
	return text.String()
}
