package ownership

import (
	"iter"
	"slices"
	"strings"

	"golang.org/x/net/publicsuffix"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// Route is the requests of a pool for one host name, wildcard or prefix. Without a name, it is all other requests. The
// groups that have a route share it by weight.
type Route struct {
	Pool     Name
	Hostname string
}

func (r Route) String() string {
	if r.Hostname == "" {
		return "the requests of pool " + r.Pool.String()
	}
	return "the requests for " + r.Hostname + " in pool " + r.Pool.String()
}

// Routes yields the routes of a group with their weights, once for each port.
func Routes(g *autoscaling.Group) iter.Seq2[Route, int32] {
	return func(yield func(Route, int32) bool) {
		for _, b := range g.Balancers {
			names := b.ClaimedNames()
			if len(names) == 0 {
				names = []string{""}
			}
			for _, name := range names {
				if !yield(Route{Name{b.Provider, b.Pool}, name}, b.Weight) {
					return
				}
			}
		}
	}
}

// share is a group's weight in a route. It has two sums, because some balancers take the weight 0 for 1.
type share struct{ exact, roundedUp int32 }

func shares(g *autoscaling.Group) map[Route]share {
	all := map[Route]share{}
	for route, weight := range Routes(g) {
		all[route] = share{all[route].exact + weight, all[route].roundedUp + max(weight, 1)}
	}
	return all
}

// checkRoutes judges the routes that the group joins, or in which its weight grows.
func (p Policy) checkRoutes(tx *fsm.Tx, g, was *autoscaling.Group) error {
	if slices.EqualFunc(g.Balancers, was.Balancers, autoscaling.BalancerRef.Equal) {
		return nil
	}
	before, after, grown := shares(was), shares(g), map[Route]bool{}
	for route := range Routes(g) {
		switch old, had := before[route]; {
		case after[route].exact <= old.exact && after[route].roundedUp <= old.roundedUp:
		case !Admits(p.Pools[route.Pool], g.Namespace):
			return notAdmitted("balancers", "pool", route.Pool, g.Namespace)
		case !had && IsPublicWildcard(route.Hostname):
			return autoscaling.FieldErrorf("balancers",
				"%s is a wildcard over a public suffix; name a domain of your own, as in *.example.com", route.Hostname)
		default:
			grown[route] = true
		}
	}
	if len(grown) == 0 || editsAll(tx) {
		return nil
	}
	for other := range tx.Groups("") {
		for route := range Routes(other) {
			if grown[route] && !tx.Rights.Edits(other) {
				return denied(tx, "take a share of %s from a group outside the scope of its grants; "+
					"use another pool or host name, or ask an editor of both groups", route)
			}
		}
	}
	return nil
}

// ForeignHostname returns a name of b that overlaps one of another namespace in the same pool, or "". Groups that
// rights edits do not count; it may be nil. A group keeps its names until it is deleted.
func ForeignHostname(r fsm.Reader, namespace string, b autoscaling.BalancerRef, rights fsm.Rights) string {
	names := b.ClaimedNames()
	if len(names) == 0 {
		return ""
	}
	counts := func(g *autoscaling.Group) bool { return rights == nil || !rights.Edits(g) }
	for g := range r.Groups("") {
		for _, other := range g.Balancers {
			if g.Namespace == namespace || !b.SamePool(other) {
				continue
			}
			for _, taken := range other.ClaimedNames() {
				overlaps := func(name string) bool { return autoscaling.HostnamesOverlap(name, taken) }
				if at := slices.IndexFunc(names, overlaps); at >= 0 && counts(g) {
					return names[at]
				}
			}
		}
	}
	return ""
}

// IsPublicWildcard reports whether the name is a wildcard over an ICANN suffix, such as *.com or *.co.uk.
func IsPublicWildcard(name string) bool {
	domain, isWildcard := strings.CutPrefix(autoscaling.HostOf(name), "*.")
	if !isWildcard || domain == "home.arpa" { // it is listed, but each network has its own (RFC 8375)
		return false
	}
	// The label also finds domains of which only subdomains are listed, such as za and ck.
	suffix, icann := publicsuffix.PublicSuffix("co." + domain)
	if icann && len(suffix) >= len(domain) {
		return true
	}
	suffix, icann = publicsuffix.PublicSuffix(domain)
	return icann && suffix == domain
}
