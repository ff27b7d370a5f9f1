package autoscaling

import "time"

// MaxOrderDuration is the longest that an override or a timed pause lasts.
const MaxOrderDuration = 31 * 24 * time.Hour

// Order says who has given an override or a pause, and when it ends by itself. A restore does not postpone its end.
type Order struct {
	Principal string `cbor:"1,keyasint,omitempty"`
	Reason    string `cbor:"2,keyasint,omitempty"`
	StartTime Time   `cbor:"3,keyasint,omitempty" time:"since"`
	EndTime   Time   `cbor:"4,keyasint,omitempty" time:"expiry"`
}

// NextOrderEnd returns when the first of the group's orders ends, or Never.
func (g *Group) NextOrderEnd() Time {
	end := Never
	if g.State != GroupActive && g.State != GroupPaused {
		return end
	}
	if g.Override != nil {
		end = g.Override.Order.EndTime
	}
	if g.TimedPause != nil {
		end = Earliest(end, g.TimedPause.EndTime)
	}
	return end
}
