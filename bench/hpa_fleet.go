package main

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// fleetScore is what a contender has spent, and what its users have suffered.
type fleetScore struct {
	cost float64 // instance-seconds, from the order of each instance to its end
	harm float64 // the mean wait of the tasks in seconds, or the unserved load in percent
}

// standIns do the work of one contender's pods or instances, in the same way for all contenders, and keep the score.
// A stand-in works from a boot time after its order. After its stop signal it ends its task, and exits.
type standIns struct {
	id   string // of the deployment or group
	load *seededLoad

	mu      sync.Mutex
	members []*standIn // the one that has been free longest is first
	seen    map[string]*standIn
	last    time.Time // of advance
	paid    float64

	arrived, taken, done int // numbers of tasks
	waited               time.Duration
	offered, unserved    float64
}

type standIn struct {
	name        string
	readyTime   time.Time
	isReady     bool
	isSignalled bool
	busyUntil   time.Time // zero: it has no task
	cpu         cpuCounter
	exited      chan struct{}
}

// cpuCounter has the seconds since the last reading.
type cpuCounter struct{ used, passed float64 }

// see takes note of an instance. It returns the stand-in if that is new.
func (s *standIns) see(name string, isLeaving bool) (added *standIn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.seen[name] == nil {
		added = &standIn{name: name, readyTime: time.Now().Add(s.load.boot), exited: make(chan struct{})}
		s.seen[name] = added
		s.members = append(s.members, added)
	}
	if isLeaving {
		s.seen[name].isSignalled = true
	}
	return added
}

// advance lets time pass. The run begins at start; before that nothing is scored, and no task arrives.
func (s *standIns) advance(now, start time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	seconds := now.Sub(s.last).Seconds()
	s.last = now
	scored := 0.0
	if now.After(start) {
		scored = seconds
	}
	s.paid += scored * float64(len(s.members))
	s.moveMembers(now)
	if s.load.isQueue() {
		s.dispatch(now, start)
		return
	}
	demand := s.load.demandAt(max(0, now.Sub(start)))
	serving := slices.DeleteFunc(slices.Clone(s.members), func(m *standIn) bool { return !m.isReady })
	for _, m := range serving {
		m.cpu.used += seconds * min(1, demand/float64(len(serving)))
		m.cpu.passed += seconds
	}
	s.offered += scored * demand
	s.unserved += scored * max(0, demand-float64(len(serving)))
}

// moveMembers ends boots and tasks, and removes the stand-ins that exit.
func (s *standIns) moveMembers(now time.Time) {
	var staying, freed []*standIn
	for _, m := range s.members {
		wasFree := m.isFree()
		m.isReady = now.After(m.readyTime)
		if !m.busyUntil.IsZero() && now.After(m.busyUntil) {
			m.busyUntil = time.Time{}
			s.done++
		}
		switch {
		case m.isSignalled && m.busyUntil.IsZero():
			close(m.exited)
		case m.isFree() && !wasFree:
			freed = append(freed, m)
		default:
			staying = append(staying, m)
		}
	}
	s.members = append(staying, freed...)
}

func (m *standIn) isFree() bool { return m.isReady && m.busyUntil.IsZero() }

// dispatch gives the oldest task to the worker that has been free longest, as Redis does.
func (s *standIns) dispatch(now, start time.Time) {
	tasks := s.load.tasks
	for s.arrived < len(tasks) && tasks[s.arrived].arrival <= now.Sub(start) {
		s.arrived++
	}
	for _, m := range s.members {
		if s.taken < s.arrived && m.isFree() {
			m.busyUntil = now.Add(tasks[s.taken].duration)
			s.waited += now.Sub(start) - tasks[s.taken].arrival
			s.taken++
		}
	}
}

// backlog returns the number of tasks that wait or run.
func (s *standIns) backlog() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.arrived - s.done
}

// readBusy returns 1 for each stand-in that has a task, and 0 for each other one that has booted.
func (s *standIns) readBusy() map[string]float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	answers := map[string]float64{}
	for _, m := range s.members {
		switch {
		case m.isFree():
			answers[m.name] = 0
		case m.isReady:
			answers[m.name] = 1
		}
	}
	return answers
}

func (s *standIns) score() (fleetScore, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.load.isQueue() {
		return fleetScore{s.paid, 100 * s.unserved / s.offered}, nil
	}
	score := fleetScore{s.paid, s.waited.Seconds() / float64(max(1, s.taken))}
	if s.done < len(s.load.tasks) {
		return score, fmt.Errorf("%s has ended only %d of %d tasks", s.id, s.done, len(s.load.tasks))
	}
	return score, nil
}

// readCPU returns the utilization of each working stand-in since the previous call, as a share of 1.
func (s *standIns) readCPU() map[string]float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	shares := map[string]float64{}
	for _, m := range s.members {
		if m.cpu.passed > 0 {
			shares[m.name] = m.cpu.used / m.cpu.passed
		}
		m.cpu = cpuCounter{}
	}
	return shares
}
