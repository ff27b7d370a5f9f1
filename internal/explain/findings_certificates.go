package explain

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// UncoveredHostnames returns the host names of an entry for which its pool serves HTTPS without a valid certificate.
type UncoveredHostnames func(autoscaling.BalancerRef) []string

// Problems returns a sentence for each entry that has such names. A nil function finds none.
func (uncovered UncoveredHostnames) Problems(entries []autoscaling.BalancerRef) (problems []string) {
	if uncovered == nil {
		return nil
	}
	for _, b := range entries {
		if names := uncovered(b); len(names) > 0 {
			listed := strings.Join(names[:min(len(names), maxListed)], ", ")
			problems = append(problems, fmt.Sprintf("pool %s/%s has no valid certificate for %s", b.Provider, b.Pool, listed))
		}
	}
	return problems
}

// CertificateFindings returns the groups that have a host name without a certificate.
func CertificateFindings(groups iter.Seq[*autoscaling.Group], uncovered UncoveredHostnames) []Finding {
	f := &finder{}
	for g := range groups {
		for _, problem := range uncovered.Problems(g.Balancers) {
			name := autoscaling.GroupResource(g.Namespace, g.ID)
			f.add(Finding{
				Kind: "HOSTNAME_WITHOUT_CERTIFICATE", Severity: Warning, Resource: name, Group: name,
				Problem: problem, Command: asctl(g.Namespace, "group", "get", g.ID),
				Next: "clients refuse to connect: add a certificate with asctl certificate set, or correct the name",
			})
		}
	}
	return f.sorted()
}

// OrderFindings returns the host names that wait for a certificate from ACME, or whose renewal fails.
func OrderFindings(r fsm.Reader, groups iter.Seq[*autoscaling.Group], awaited UncoveredHostnames, now autoscaling.Time) []Finding {
	if awaited == nil {
		return nil
	}
	f := &finder{}
	for g := range groups {
		for _, b := range g.Balancers {
			missing := awaited(b)
			for _, name := range b.Hosts() {
				if found := orderFinding(r, name, slices.Contains(missing, name), now); found.Kind != "" {
					addWaitForShare(&found, r, g.Namespace, r.Certificate(name), now)
					found.Group = autoscaling.GroupResource(g.Namespace, g.ID)
					found.Resource = found.Group
					f.add(found)
				}
			}
		}
	}
	return f.sorted()
}

// spreadTime is for followers to serve a new certificate. It is pending that long, so that a request can follow "apply --wait".
const spreadTime = time.Second

func orderFinding(r fsm.Reader, name string, missing bool, now autoscaling.Time) Finding {
	found := Finding{Severity: Warning, Problem: "no certificate yet for " + name, Command: "asctl certificate list"}
	switch c := r.Certificate(name); {
	case c != nil && c.IsFailing():
		found.Kind, found.Cause, found.Deadline = "CERTIFICATE_ORDER_FAILING", c.Failure.Message, c.Failure.RetryTime()
		found.Next = "the next try is at " + formatTime(found.Deadline)
		awaitsDNS := c.Failure.Rejections > 0 && c.Order.URL == ""
		if c.Failure.Errors == 0 || awaitsDNS { // other errors are not about the name
			found.Next += "; the name must lead to the nodes' port 80"
		}
		if !missing {
			found.Kind, found.Problem = "CERTIFICATE_RENEWAL_FAILING", "the certificate of "+name+" could not be renewed"
		}
	case c != nil && now < c.IssueTime.Add(spreadTime):
		found.Kind, found.Severity = "CERTIFICATE_PENDING", Notice
		found.Problem = "the new certificate of " + name + " is on its way to the nodes"
	case !missing:
	default:
		found.Kind, found.Next = "CERTIFICATE_PENDING", "the leader orders one"
	}
	return found
}

// addWaitForShare corrects what comes next if the order of a name has to wait for its namespace's share of the orders.
// c is the name's record, or nil.
func addWaitForShare(found *Finding, r fsm.Reader, namespace string, c *autoscaling.Certificate, now autoscaling.Time) {
	share, limited := c.OrderShare()
	hasOrder := c != nil && c.Order.URL != ""
	if !limited || hasOrder {
		return
	}
	for account := range r.ACMEAccounts() {
		if account.Orders == nil {
			continue
		}
		if turn := account.Orders.NextTurn(namespace, share, now); turn > max(now, found.Deadline) {
			found.Deadline = turn
			found.Next = fmt.Sprintf("namespace %s has used its share of the %d orders in 3 hours; its orders continue at %s",
				namespace, account.Orders.Limit, formatTime(turn))
		}
	}
}

// StoredCertificateFindings returns the certificates of the state that are in their last sixth and their last 14 days.
func StoredCertificateFindings(r fsm.Reader, now autoscaling.Time) (all []Finding) {
	for c := range r.Certificates() {
		inUse := len(c.Chain) > 0 && c.UnusedTime == autoscaling.Never
		if inUse && c.NotAfter.Sub(now) < min(14*24*time.Hour, c.Lifetime()/6) {
			all = append(all, Finding{
				Kind: "STORED_CERTIFICATE_EXPIRES", Severity: Warning, Resource: c.Resource(), Deadline: c.NotAfter,
				Problem: "certificate " + c.ID + " is not valid after " + formatTime(c.NotAfter), Command: "asctl certificate list",
				Next: "clients reject it from then on: set or delete one of your own, or correct what its order reports",
			})
		}
	}
	return all
}
