package explain

import (
	"fmt"
	"iter"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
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
				Next: "clients refuse to connect: give the pool a certificate with the name on each node, or correct the name",
			})
		}
	}
	return f.sorted()
}
