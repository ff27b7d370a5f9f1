package autoscaling

import (
	"slices"
	"time"
)

// OrderWindow is the time for which an order counts against the limit of an account.
const OrderWindow = 3 * time.Hour

// OrderLog has the recent orders of an ACME account. The namespaces share its limit.
type OrderLog struct {
	Limit  int32         `cbor:"1,keyasint,omitempty"` // in OrderWindow
	Placed []PlacedOrder `cbor:"2,keyasint,omitempty"` // the oldest first
}

// PlacedOrder is an order that counts against the limit.
type PlacedOrder struct {
	Namespace string `cbor:"1,keyasint,omitempty"`
	Time      Time   `cbor:"2,keyasint,omitempty" time:"since"`
}

// ShareFactor is how many times the free part of a shared limit one namespace may hold. With f, a single namespace
// gets f/(f+1) of the limit, and the next one as much of the rest.
type ShareFactor int

const (
	UsualShare ShareFactor = 2
	RetryShare ShareFactor = 1 // for names that have failed, so that they leave some to the namespace's new names
)

// Allows reports whether a namespace that holds own of the limit may take one more, if all together hold total.
func (f ShareFactor) Allows(own, total, limit int) bool { return own < int(f)*(limit-total) }

// Recent returns the log without the orders that no longer count.
func (l OrderLog) Recent(now Time) OrderLog {
	for len(l.Placed) > 0 && l.Placed[0].Time.Add(OrderWindow) <= now {
		l.Placed = l.Placed[1:]
	}
	return l
}

// With returns the log with one more order. It does not change l, which may be part of the state.
func (l OrderLog) With(namespace string, now Time) OrderLog {
	l.Placed = append(slices.Clip(l.Placed), PlacedOrder{Namespace: namespace, Time: now})
	return l
}

// NextTurn returns when the namespace may order again, unless others order meanwhile. It is now if it may.
func (l OrderLog) NextTurn(namespace string, share ShareFactor, now Time) Time {
	placed := l.Recent(now).Placed
	own := 0
	for _, o := range placed {
		if o.Namespace == namespace {
			own++
		}
	}
	at := now
	for n, o := range placed {
		if share.Allows(own, len(placed)-n, int(l.Limit)) {
			break
		}
		at = o.Time.Add(OrderWindow)
		if o.Namespace == namespace {
			own--
		}
	}
	return at
}

// OrderShare returns the share within which the next order of a name has to stay. The record is nil for a new name.
// A renewal is not limited until the authority has rejected it: authorities do not count renewals.
func (c *Certificate) OrderShare() (share ShareFactor, limited bool) {
	switch {
	case c == nil:
		return UsualShare, true
	case c.WasIssued():
		return UsualShare, c.Failure.Rejections > 0
	case c.Failure.Message != "":
		return RetryShare, true
	}
	return UsualShare, true
}
