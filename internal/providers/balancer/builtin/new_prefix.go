package builtin

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// A new prefix takes requests from a group that has served them, before its own group has a target that this node has
// checked. So they are held as in a gap.

// followPrefixes starts to hold for the groups that gain a prefix. p.mu is held.
func (p *pool) followPrefixes(next []Group) {
	if len(p.groups) == 0 {
		return // nobody has served the requests, or the node starts
	}
	had := map[groupPrefix]bool{}
	for _, prefix := range prefixesOf(p.groups) {
		had[prefix] = true
	}
	isGained := false
	for _, prefix := range prefixesOf(next) {
		if !had[prefix] {
			p.newPrefixes[prefix.group] = time.Now()
			isGained = true
		}
	}
	if isGained {
		time.AfterFunc(maxGap, p.endLongGaps)
	}
}

// groupPrefix is a host name with a prefix, and a group that has it.
type groupPrefix struct{ group, name string }

func prefixesOf(groups []Group) (prefixes []groupPrefix) {
	for _, g := range groups {
		for _, port := range g.Ports {
			for _, name := range port.Hostnames {
				if autoscaling.HasPathPrefix(name) {
					prefixes = append(prefixes, groupPrefix{g.UID, name})
				}
			}
		}
	}
	return prefixes
}
