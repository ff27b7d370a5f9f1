// Package renewal decides when certificates are ordered, renewed and forgotten. It is pure.
package renewal

import (
	"cmp"
	"iter"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	// stuckAge is the time that an authority has to finish an order which is urgent. With a last job and the longest
	// backoff, the next order follows within an hour.
	stuckAge = 15 * time.Minute
	// failureMemory is the time for which authorities count failed validations.
	failureMemory = time.Hour
	// MaxUnused is how many certificates a namespace keeps for names that it no longer has.
	MaxUnused = 1000

	week           = 7 * 24 * time.Hour
	adviceInterval = 6 * time.Hour
	// minAge is the time between two certificates of a name with which no week has five.
	minAge = week/4 + 2*time.Hour
	// One firstBackoff and three of usualBackoff exceed an hour, so no hour has five failed validations.
	firstBackoff = time.Minute
	usualBackoff = 19*time.Minute + 45*time.Second
	// Let's Encrypt blocks a name after 1,152 failed validations in a row, and forgives one each day.
	manyRejections = 1000
	errorsPerDay   = 82
)

// CanOrder reports whether a host name is neither a wildcard, nor an address, nor without a domain.
func CanOrder(name string) bool {
	_, err := netip.ParseAddr(name)
	return err != nil && strings.Contains(name, ".") && !strings.HasPrefix(name, "*")
}

// Need is where a certificate has to come from. Zero: no group needs it.
type Need struct {
	Directory string
	KeyLost   bool   // no master key opens the key of the present certificate
	Namespace string // for the record
}

func (n Need) isMet(c *autoscaling.Certificate, now autoscaling.Time) bool {
	return c.Directory == n.Directory && now < c.RenewTime && !n.KeyLost
}

// Next returns when to call the authority: for an order, or else for advice on the renewal.
func Next(c *autoscaling.Certificate, need Need, now autoscaling.Time) (at autoscaling.Time, orders bool) {
	switch {
	case need.isMet(c, now):
		return min(c.AdviceTime.Add(min(adviceInterval, c.Lifetime()/4)), c.RenewTime), false
	case c.Failure.Directory == need.Directory:
		return c.Failure.RetryTime(), true
	}
	return now, true
}

// WaitsForDNS reports whether a name has failed so often that only new addresses justify another order today.
func WaitsForDNS(c *autoscaling.Certificate, directory string) bool {
	f := c.Failure
	return c.Order.URL == "" && f.Directory == directory && f.Rejections >= manyRejections && f.Errors < errorsPerDay
}

// CanResume reports whether the open order is to be continued. An old one is given up, whatever the authority says.
func CanResume(o autoscaling.CertificateOrder, directory string, now autoscaling.Time) bool {
	return o.Directory == directory && now < o.CreateTime.Add(minAge)
}

// IsStuck reports whether to give up an order that the authority does not finish. While the present certificate lasts,
// the order is left to CanResume: it may yet be issued, and then counts against the certificates of a week.
func IsStuck(c *autoscaling.Certificate, need Need, now autoscaling.Time) bool {
	canWait := !need.KeyLost && c.NotAfter > c.Order.CreateTime.Add(2*minAge)
	return !canWait && now >= c.Order.CreateTime.Add(stuckAge)
}

// Maintain returns the record of a host name as it should be, or nil to delete it. A name without a record gets one
// only when it is its turn to order.
func Maintain(record *autoscaling.Certificate, need Need, now autoscaling.Time) *autoscaling.Certificate {
	if record == nil {
		return nil
	}
	c := *autoscaling.ClampSince(record, now) // the time may have been set back
	if need != (Need{}) {
		c.UnusedTime = autoscaling.Never
		c.Namespace = need.Namespace
		if need.isMet(&c, now) { // as when a wrong directory was taken back
			c.Order = autoscaling.CertificateOrder{}
			c.Failure = autoscaling.OrderFailure{}
		}
		return &c
	}
	if c.UnusedTime == autoscaling.Never {
		c.UnusedTime = now
	}
	if now >= keptUntil(&c) {
		return nil
	}
	return &c
}

// keptUntil returns when an unused record is deleted. That of a name which never had a certificate stays only while
// the authority counts its failures, so that a group which comes and goes does not reset the backoff.
func keptUntil(c *autoscaling.Certificate) autoscaling.Time {
	switch {
	case c.WasIssued():
		return max(c.NotAfter, c.UnusedTime.Add(week))
	case c.Order.URL != "" || c.Failure.Rejections > 0:
		return c.UnusedTime.Add(failureMemory)
	}
	return c.UnusedTime
}

// Surplus returns the unused certificates that their namespaces have beyond MaxUnused: those that are unused longest.
func Surplus(records iter.Seq[*autoscaling.Certificate]) (surplus []*autoscaling.Certificate) {
	var unused []*autoscaling.Certificate
	for c := range records {
		if c.WasIssued() && c.UnusedTime != autoscaling.Never && c.Namespace != "" {
			unused = append(unused, c)
		}
	}
	slices.SortStableFunc(unused, func(a, b *autoscaling.Certificate) int { return cmp.Compare(b.UnusedTime, a.UnusedTime) })
	seen := map[string]int{}
	for _, c := range unused {
		seen[c.Namespace]++
		if seen[c.Namespace] > MaxUnused {
			surplus = append(surplus, c)
		}
	}
	return surplus
}

// Issued closes the order of a record that has its new chain and times.
func Issued(c *autoscaling.Certificate, now autoscaling.Time) {
	c.Key, c.Directory, c.IssueTime, c.AdviceTime = c.Order.Key, c.Order.Directory, now, autoscaling.Never
	c.Order, c.Failure = autoscaling.CertificateOrder{}, autoscaling.OrderFailure{}
	Schedule(c, c.NotAfter.Add(-c.Lifetime()/3))
}

// Schedule sets the time of the renewal. Neither advice nor a wrong clock can make renewals late or frequent.
func Schedule(c *autoscaling.Certificate, at autoscaling.Time) {
	c.RenewTime = max(min(at, c.NotAfter.Add(-c.Lifetime()/4)), c.IssueTime.Add(min(minAge, c.Lifetime()/3)))
}

// Failed sets the backoff. A rejected order is over. The failing names of a namespace place about one order a minute.
func Failed(c *autoscaling.Certificate, directory string, rejected bool, failingNames int, now autoscaling.Time) {
	f := &c.Failure
	if f.Directory != directory {
		*f = autoscaling.OrderFailure{Directory: directory}
	}
	f.Time = now
	if !rejected {
		f.Backoff = min(5*time.Second<<min(f.Errors, 10), usualBackoff)
		f.Errors++
		return
	}
	c.Order = autoscaling.CertificateOrder{}
	f.Errors = 0
	f.Backoff = firstBackoff
	f.Rejections++
	if f.Rejections > 1 {
		f.Backoff = usualBackoff
	}
	f.Backoff = max(f.Backoff, time.Duration(failingNames)*time.Minute)
}

// Limited extends the backoff after the authority has refused a request for one of its limits.
func Limited(c *autoscaling.Certificate) { c.Failure.Backoff = max(c.Failure.Backoff, usualBackoff) }
