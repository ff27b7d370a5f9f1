package renewal

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// MaxCalls is how many names talk to authorities concurrently.
const MaxCalls = 16

// Exempt is the share of a call that does not count against the account's orders.
const Exempt autoscaling.ShareFactor = 0

// Call is the next thing that a name wants of its authority.
type Call struct {
	Name, Namespace, Directory string

	Time    autoscaling.Time        // from which on it is due
	Orders  bool                    // otherwise it asks for advice
	Share   autoscaling.ShareFactor // of the account's orders
	Resumes bool                    // it continues an order that is counted already
	First   bool                    // it goes before all new names, as a renewal does
	Failing bool
}

// NextCall returns the next call of a name. c is its record, or nil.
func NextCall(name, namespace string, c *autoscaling.Certificate, need Need, now autoscaling.Time) Call {
	call := Call{Name: name, Namespace: namespace, Directory: need.Directory, Time: now, Orders: true}
	if share, limited := c.OrderShare(); limited {
		call.Share = share
	}
	if c != nil {
		call.Time, call.Orders = Next(c, need, now)
		call.Resumes = CanResume(c.Order, need.Directory, now)
		call.First = c.WasIssued()
		call.Failing = c.IsFailing()
	}
	return call
}

// rank orders the calls of one namespace.
func (c Call) rank() int {
	switch {
	case c.First && c.Orders:
		return 0
	case c.First:
		return 1
	case !c.Failing:
		return 2
	}
	return 3
}

func (c Call) needsOrder() bool { return c.Share != Exempt && !c.Resumes }

// shared is a limit, and what the namespaces hold of it.
type shared struct {
	limit, total int
	held         map[string]int
}

func newShared(limit int) *shared { return &shared{limit: limit, held: map[string]int{}} }

func (s *shared) allows(namespace string, share autoscaling.ShareFactor) bool {
	return share.Allows(s.held[namespace], s.total, s.limit)
}

func (s *shared) take(namespace string) {
	s.held[namespace]++
	s.total++
}

// Admit chooses the due calls that start now, so that no namespace keeps another from its certificates. Renewals go
// first, and the namespaces take turns. Each stays within its share of MaxCalls, and of the orders of the account.
// logs has the recent orders of each directory, without those of the running calls.
func Admit(due, running []Call, logs map[string]autoscaling.OrderLog) (admitted []Call) {
	slots := newShared(MaxCalls)
	orders := map[string]*shared{}
	for directory, log := range logs {
		orders[directory] = newShared(int(log.Limit))
		for _, o := range log.Placed {
			orders[directory].take(o.Namespace)
		}
	}
	take := func(c Call) {
		slots.take(c.Namespace)
		if c.needsOrder() {
			orders[c.Directory].take(c.Namespace)
		}
	}
	for _, c := range running {
		take(c)
	}
	for _, c := range inTurns(due, orders) {
		slotShare := autoscaling.UsualShare
		if c.Failing {
			slotShare = autoscaling.RetryShare
		}
		hasOrder := !c.needsOrder() || orders[c.Directory].allows(c.Namespace, c.Share)
		if hasOrder && slots.allows(c.Namespace, slotShare) {
			take(c)
			admitted = append(admitted, c)
		}
	}
	return admitted
}

// inTurns sorts calls: renewals first, then one of each namespace in turn, starting with those that have ordered least.
func inTurns(due []Call, orders map[string]*shared) []Call {
	due = slices.SortedFunc(slices.Values(due), func(a, b Call) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.Time, b.Time), cmp.Compare(a.Name, b.Name))
	})
	turn := map[string]int{} // by name
	queued := map[string]int{}
	for _, c := range due {
		turn[c.Name] = queued[c.Namespace]
		queued[c.Namespace]++
	}
	ordered := func(c Call) int { return orders[c.Directory].held[c.Namespace] }
	slices.SortStableFunc(due, func(a, b Call) int {
		if a.First != b.First {
			return cmp.Compare(a.rank(), b.rank())
		}
		return cmp.Or(cmp.Compare(turn[a.Name], turn[b.Name]), cmp.Compare(ordered(a), ordered(b)))
	})
	return due
}
