package autoscaling

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
)

// CheckID identifies a command or HTTP check together with the content of the version that answers it.
type CheckID string

// IsAsked reports whether the leader can ask the check, which may be nil. A metric is pushed.
func (c *BusyCheck) IsAsked() bool { return c != nil && c.Metric == "" }

// CheckIDOf returns the id of the version's busy check; "": it has none that can be asked. v may be nil.
func (g *Group) CheckIDOf(v *ConfigurationVersion) CheckID {
	if v == nil {
		return ""
	}
	c := g.busyCheckAt(v.Configuration, v.Version)
	if !c.IsAsked() {
		return ""
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %q %q %d", v.Digest, c.Command, c.HTTPPath, c.Port))
	return CheckID(hex.EncodeToString(sum[:12]))
}

// AnsweredCheck records that an instance of a version has answered its check with busy or idle.
type AnsweredCheck struct {
	ID CheckID `cbor:"1,keyasint,omitempty"`
	// Queues are those that the worker said it reads, sorted. It may have named none.
	Queues []string `cbor:"2,keyasint,omitempty"`
}

// Answered returns the record of the check, or nil if no instance is known to have answered it.
func (g *Group) Answered(id CheckID) *AnsweredCheck {
	for n := range g.AnsweredChecks {
		if g.AnsweredChecks[n].ID == id {
			return &g.AnsweredChecks[n]
		}
	}
	return nil
}

// SilentReplacement is a group's last replacement of a worker that did not answer its check.
type SilentReplacement struct {
	Instance  InstanceID `cbor:"1,keyasint,omitempty"`
	StartTime Time       `cbor:"2,keyasint,omitempty" time:"history"`
	// IsAnswered is set once a successor has answered.
	IsAnswered bool `cbor:"3,keyasint,omitempty"`
}

// Is reports whether the activity is this replacement of the instance. s may be nil.
func (s *SilentReplacement) Is(i *Instance, a *Activity) bool {
	return s != nil && s.Instance == i.ID && s.StartTime == a.StartTime
}

// Awaits reports whether the instance is a successor, and none has answered yet. s may be nil.
func (s *SilentReplacement) Awaits(i *Instance) bool {
	return s != nil && !s.IsAnswered && i.CreateTime >= s.StartTime
}

// Progress is what the leader has seen of a group's load rules and workers. It is never stored.
type Progress struct {
	// Load is the sum of the rules' metrics.
	Load float64
	// KnownSince is from when all of them have had a number; Never: one has none now.
	KnownSince Time
	// StandingSince is from when the load has been above 0 without falling; Never: it is 0, or unknown.
	StandingSince Time
	// BusyTime is when a worker last answered busy.
	BusyTime Time
}

// WithLoad returns the progress after a number of the rules.
func (p Progress) WithLoad(load float64, now Time) Progress {
	switch {
	case load <= 0:
		p.StandingSince = Never
	case load < p.Load, p.StandingSince == Never:
		p.StandingSince = now
	}
	p.Load = load
	p.KnownSince = Earliest(p.KnownSince, now)
	return p
}
