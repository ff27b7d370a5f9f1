package autoscaling

import (
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// GrowthPhase is what a group does about a scale-out whose instances have failed.
//
//	REMOVING ── the errors end, or good responses fall ──▶ HOLDING ── Hold has passed ──▶ RETRYING
//	    ▲                                                                                    │
//	    └────────────────────────── the next instance fails, too ────────────────────────────┘
type GrowthPhase string

// The phases of a GrowthLimit.
const (
	GrowthRemoving GrowthPhase = "REMOVING"
	GrowthHolding  GrowthPhase = "HOLDING"
	GrowthRetrying GrowthPhase = "RETRYING" // one more instance is allowed, and the limit ends if that passes
)

// Growth is the state of the canary of a group's scale-outs. The leader stores its decisions, and not its counts.
type Growth struct {
	// Proven is the capacity above which instances have yet to be judged. The oldest instances have it. 0: all have.
	Proven  int32       `cbor:"1,keyasint,omitempty"`
	Version string      `cbor:"2,keyasint,omitempty"` // the digest of what the group launched then
	Limit   GrowthLimit `cbor:"3,keyasint,omitempty"`
}

// GrowthLimit is the most that tracking and latency rules get after a failed scale-out. It is zero otherwise.
type GrowthLimit struct {
	Size  int32         `cbor:"1,keyasint,omitempty"`
	Phase GrowthPhase   `cbor:"2,keyasint,omitempty"`
	Time  Time          `cbor:"3,keyasint,omitempty" time:"since"` // of the last change of Size
	Hold  time.Duration `cbor:"4,keyasint,omitempty"`
	Why   note.Note     `cbor:"5,keyasint,omitempty"`

	// Before is the capacity before the last removal, and Best the most that visitors have got since the scale-out.
	Before int32   `cbor:"6,keyasint,omitempty"`
	Best   Goodput `cbor:"7,keyasint,omitempty"`
}

// Goodput counts the requests that came in a span of time, and the responses with a status below 500.
type Goodput struct {
	Span     time.Duration `cbor:"1,keyasint,omitempty"`
	Arrivals float64       `cbor:"2,keyasint,omitempty"`
	Good     float64       `cbor:"3,keyasint,omitempty"`
}

// IsHeld reports whether the rules may not grow the group. g may be nil.
func (g *Growth) IsHeld() bool {
	return g != nil && g.Limit.Size > 0 && g.Limit.Phase != GrowthRetrying
}
