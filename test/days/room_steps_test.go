package days

import (
	"slices"
	"time"
)

// roomSteps are what people do and what goes wrong. Some are listed twice, to come more often.
var roomSteps = []func(*fleet, dice){
	(*fleet).changeBacklog, (*fleet).changeBacklog, (*fleet).changeBacklog,
	(*fleet).deployRelease, (*fleet).deployRelease, (*fleet).deployLeak,
	(*fleet).drainHost, (*fleet).drainHost, (*fleet).loseHost,
	(*fleet).runJob, (*fleet).visitSleeper, (*fleet).changeMinimum, (*fleet).changeLeader,
}

// live takes steps. A short gap lets two of them overlap, and a long one lets the promises fall due.
func (f *fleet) live(r dice, length time.Duration) {
	end := time.Now().Add(length)
	f.setBacklog(f.pickService(r, workers), 8)
	for isAhead(end) {
		f.takeStep(r)
	}
}

func (f *fleet) takeStep(r dice) {
	f.pass(pick(r, 4*time.Second, 30*time.Second, 3*time.Minute, 10*time.Minute, 12*time.Minute), roomTick)
	clear(f.turns)
	pick(r, roomSteps...)(f, r)
}

// meanwhile lets time pass during a step that lasts, and sometimes takes a brief step in it.
func (f *fleet) meanwhile(r dice, length time.Duration) {
	before := pick(r, 4*time.Second, time.Minute, length/2)
	f.pass(before, roomTick)
	clear(f.turns)
	if r.oneIn(2) {
		pick(r, (*fleet).changeBacklog, (*fleet).deployRelease, (*fleet).runJob, (*fleet).visitSleeper, (*fleet).changeLeader)(f, r)
	}
	f.pass(length-before, roomTick)
	clear(f.turns)
}

func (f *fleet) pickService(r dice, roles ...role) *service {
	return pick(r, slices.DeleteFunc(slices.Clone(f.services), func(s *service) bool { return !slices.Contains(roles, s.role) })...)
}

func (f *fleet) changeBacklog(r dice) {
	f.setBacklog(f.pickService(r, workers), pick(r, 0, 0, 2, 4, 8, 8))
}

func (f *fleet) setBacklog(s *service, backlog int) {
	f.logf("== %s has work for %d", s, backlog)
	s.backlog = backlog
}

func (f *fleet) changeMinimum(r dice) {
	s := f.pickService(r, workers)
	s.minSize = pick(r, 0, 1, 1, 2, 6)
	f.logf("== %s gets the minimum %d", s, s.minSize)
	f.applyService(s)
}

func (f *fleet) deployRelease(r dice) {
	s := f.pickService(r, site, workers)
	if s.release.leakMiB == 0 {
		f.deploy(s, s.releases[0].busyMiB*pick(r, 90, 100, 100, 110)/100, 0)
	}
}

func (f *fleet) deploy(s *service, busyMiB, leakMiB int) {
	s.release = &release{number: len(s.releases), predecessor: s.release, deployTime: time.Now(), busyMiB: busyMiB, leakMiB: leakMiB}
	s.releases = append(s.releases, s.release)
	s.jobMiB = busyMiB
	f.logf("== %s gets v%d, which uses %d MiB and leaks %d a minute", s, s.release.number, busyMiB, leakMiB)
	f.applyService(s)
}

func (f *fleet) deployLeak(r dice) {
	s := f.pickService(r, site, workers)
	good := s.release
	f.deploy(s, good.busyMiB, f.hosts[0].memoryMiB*pick(r, 2, 8)/100)
	f.meanwhile(r, r.minutes(4, 12))
	f.logf("== %s goes back to v%d", s, good.number)
	s.release = good
	f.applyService(s)
}

// spareHost returns an own host without the database, or nil.
func (f *fleet) spareHost(r dice) *smallHost {
	spare := slices.DeleteFunc(slices.Clone(f.hosts[1:]), func(h *smallHost) bool { return h.isRented })
	if len(spare) == 0 {
		return nil
	}
	return pick(r, spare...)
}

func (f *fleet) drainHost(r dice) {
	h := f.spareHost(r)
	if h == nil {
		return
	}
	f.logf("== %s is drained", h.id)
	h.isDrained = true
	f.mustRun("", "host", "drain", "cloud/"+h.id)
	f.meanwhile(r, r.minutes(12, 20))
	h.isDrained = false
	f.mustRun("", "host", "uncordon", "cloud/"+h.id)
}

func (f *fleet) loseHost(r dice) {
	h := f.spareHost(r)
	if h == nil {
		return
	}
	f.logf("== %s loses its power", h.id)
	h.isOff = true
	h.lossTime = time.Now()
	interrupted := slices.Clone(h.containers)
	for _, c := range interrupted {
		f.end(c, exitKilled)
		c.machine.Interrupted = true
	}
	f.meanwhile(r, r.minutes(3, 15))
	f.logf("== %s is back", h.id)
	h.isOff = false
	for _, c := range interrupted {
		f.places = append(f.places, loss{c, time.Now()})
	}
}

// runJob may be refused, as for a group that is being deployed.
func (f *fleet) runJob(r dice) {
	s := f.pickService(r, site, workers)
	s.jobMiB = s.release.busyMiB * pick(r, 50, 100, 250) / 100
	f.logf("== a job of %s uses %d MiB", s, s.jobMiB)
	f.command("", "job", "run", s.name, "-n", s.namespace, "--detach", "--", "report")
}

func (f *fleet) visitSleeper(r dice) {
	for _, s := range f.services {
		if s.sleeps {
			f.logf("== %s has a visitor", s)
			s.requests++
			s.visitEnd = time.Now().Add(r.minutes(1, 10))
		}
	}
}

func (f *fleet) changeLeader(dice) {
	f.logf("== the leader is killed")
	f.dropLeader(0)
	f.keepCluster()
}
