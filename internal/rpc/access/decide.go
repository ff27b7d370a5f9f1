package access

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Decision is how far a caller's grants permit a call.
type Decision uint8

const (
	Denied  Decision = iota
	Own              // only for what the caller itself has started, or for the instance that it is
	Part             // only for what the caller may see
	Allowed          // in full
)

// Decide returns how far grants permit a call. The resource is the full name that the request has; it is empty for the
// cluster itself.
func Decide(grants []autoscaling.Grant, p pb.Permission, resource string) Decision {
	if p == pb.Permission_IDENTIFY {
		return Allowed
	}
	if p == pb.Permission_ADMINISTER { // whatever the request names
		resource = ""
	}
	r, best := parse(resource), Denied
	for _, g := range grants {
		if slices.Contains(permissions[g.Role], p) {
			best = max(best, decide(g, p, r))
		}
	}
	return best
}

// OutOfScope returns the grants whose role has the permission. For a call that was denied, their scope is the cause.
func OutOfScope(grants []autoscaling.Grant, p pb.Permission) []string {
	var found []string
	for _, g := range grants {
		if slices.Contains(permissions[g.Role], p) {
			found = append(found, g.String())
		}
	}
	return found
}

// EditsGroupsIn reports whether the grants allow editing any group of the namespace.
func EditsGroupsIn(grants []autoscaling.Grant, namespace string) bool {
	return slices.ContainsFunc(grants, func(g autoscaling.Grant) bool {
		g.Groups = nil
		return slices.Contains(permissions[g.Role], pb.Permission_EDIT) && covers(g, scope{namespace: namespace})
	})
}

// DecideInstance returns how far the instance with the full name self may make a call.
func DecideInstance(self string, p pb.Permission, resource string) Decision {
	group, _, _ := strings.Cut(self, "/instances/")
	switch {
	case p == pb.Permission_IDENTIFY, slices.Contains(instance, p) && resource == self:
		return Allowed
	case slices.Contains(instance, p) && resource == group:
		return Own
	}
	return Denied
}

func decide(g autoscaling.Grant, p pb.Permission, r scope) Decision {
	switch {
	case p == pb.Permission_STATUS:
		return Allowed
	case p == pb.Permission_VIEW_ACTIVITY && g.Role == autoscaling.RoleExecutor:
		if g.Rules = nil; covers(g, r) {
			return Own
		}
	case covers(g, r):
		return Allowed
	case p == pb.Permission_LIST && overlaps(g, r):
		return Part
	}
	return Denied
}

// scope is the part of a resource's name that grants are about.
type scope struct{ namespace, group, rule string }

// everyNamespace stands for all namespaces in the parent of a list.
const everyNamespace = "-"

// parse reads "namespaces/{namespace}/groups/{group}/rules/{rule}", as far as the name has it. Whatever belongs to no
// namespace is the cluster's.
func parse(resource string) (r scope) {
	parts := strings.Split(resource, "/")
	if len(parts) < 2 || parts[0] != "namespaces" {
		return r
	}
	if r.namespace = parts[1]; len(parts) < 4 || parts[2] != "groups" {
		return r
	}
	if r.group = parts[3]; len(parts) == 6 && parts[4] == "rules" {
		r.rule = parts[5]
	}
	return r
}

// covers reports whether the whole scope r is within the grant.
func covers(g autoscaling.Grant, r scope) bool {
	return (g.Namespace == "*" || g.Namespace == r.namespace) &&
		(len(g.Groups) == 0 || slices.Contains(g.Groups, r.group)) &&
		(len(g.Rules) == 0 || slices.Contains(g.Rules, r.rule))
}

// overlaps reports whether something of a list's scope may be within the grant.
func overlaps(g autoscaling.Grant, r scope) bool {
	return r.group == "" && (r.namespace == everyNamespace || g.Namespace == "*" || g.Namespace == r.namespace)
}
