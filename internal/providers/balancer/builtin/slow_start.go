package builtin

import (
	"sync/atomic"
	"time"
)

// Shares of a target's turns, in percent.
const firstShare, fullShare = 10, 100

// slowStart lets a new target pass some of its turns. The rotation stays as it is, so weights and ranks hold, and a
// target without an alternative gets the request in a later round.
type slowStart struct {
	window atomic.Int64 // nanoseconds; 0: off
	since  atomic.Int64 // see providers.Target.ServingSince
	credit atomic.Int64 // the sum of the shares of all turns
}

func (s *slowStart) isUnderWay() bool {
	window := s.window.Load()
	if window == 0 {
		return false
	}
	since := s.since.Load()
	return since == 0 || time.Now().UnixNano()-since < window
}

// takesTurn is true at least once in fullShare/firstShare calls.
func (s *slowStart) takesTurn() bool {
	share := s.share()
	return share == fullShare || s.credit.Add(share)%fullShare < share
}

func (s *slowStart) share() int64 {
	window := s.window.Load()
	if window == 0 {
		return fullShare
	}
	since := s.since.Load()
	if since == 0 {
		return firstShare
	}
	return firstShare + (fullShare-firstShare)*min(max(time.Now().UnixNano()-since, 0), window)/window
}
