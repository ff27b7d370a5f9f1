package control

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/ownership"
	"github.com/asctl/as/internal/fsm"
)

// checkPrefixOwners refuses a new prefix of another namespace's host, whoever asks. n is the index of the entry.
func checkPrefixOwners(r fsm.Reader, g *autoscaling.Group, n int, old *autoscaling.GroupSpec) error {
	b := g.Balancers[n]
	for _, name := range b.Hostnames {
		hasName := func(had autoscaling.BalancerRef) bool { return b.SamePool(had) && slices.Contains(had.Hostnames, name) }
		if !autoscaling.HasPathPrefix(name) || slices.ContainsFunc(old.Balancers, hasName) {
			continue
		}
		if ownership.IsForeignPrefix(r, g.Namespace, b, name) {
			return autoscaling.FieldErrorf(hostnameField(n, b, name),
				"%s is a path of %s, which another namespace has in pool %s of %s: all paths of a host name belong to one "+
					"namespace", name, autoscaling.HostOf(name), b.Pool, b.Provider)
		}
	}
	return nil
}

// checkRedirectConflicts refuses a host that the entry with the index n serves and another group redirects, or the
// reverse.
func checkRedirectConflicts(r fsm.Reader, g *autoscaling.Group, n int) error {
	b := g.Balancers[n]
	for other := range r.Groups("") {
		for _, theirs := range other.Balancers {
			if other.UID == g.UID || !b.SamePool(theirs) {
				continue
			}
			name, use := findRedirectConflict(b, theirs)
			if name == "" {
				continue
			}
			who := "another namespace" // whose groups the caller may have no right to know
			if other.Namespace == g.Namespace {
				who = "group " + other.ID
			}
			return autoscaling.FieldErrorf(hostnameField(n, b, name),
				"%s %s %s in pool %s of %s: a name is either served or redirected, so remove it there first",
				who, use, autoscaling.HostOf(name), b.Pool, b.Provider)
		}
	}
	return nil
}

// findRedirectConflict returns a name of b, and what the other entry does with its host. Both are "" without a conflict.
func findRedirectConflict(b, other autoscaling.BalancerRef) (name, use string) {
	if at := slices.IndexFunc(b.RedirectHostnames, other.Serves); at >= 0 {
		return b.RedirectHostnames[at], "serves"
	}
	for _, name := range b.Hostnames {
		if slices.Contains(other.RedirectHostnames, autoscaling.HostOf(name)) {
			return name, "redirects"
		}
	}
	return "", ""
}

// hostnameField returns the field in which the entry with the index n has the name.
func hostnameField(n int, b autoscaling.BalancerRef, name string) string {
	if at := slices.Index(b.RedirectHostnames, name); at >= 0 {
		return fmt.Sprintf("balancers[%d].redirect_hostnames[%d]", n, at)
	}
	return fmt.Sprintf("balancers[%d].hostnames[%d]", n, slices.Index(b.Hostnames, name))
}
