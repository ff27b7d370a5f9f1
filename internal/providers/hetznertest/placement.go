package hetznertest

import (
	"slices"

	"github.com/hetznercloud/hcloud-go/v2/hcloud/schema"
)

// MaxPlaced is the number of servers that a placement group takes.
const MaxPlaced = 10

// isFull counts the servers that a test has listed in the placement group, and those that were created in it.
func (a *API) isFull(group int64) bool {
	n := slices.IndexFunc(a.project.PlacementGroups, func(g schema.PlacementGroup) bool { return g.ID == group })
	if n < 0 {
		return false
	}
	placed := len(a.project.PlacementGroups[n].Servers)
	for _, s := range a.project.Servers {
		if s.Request.PlacementGroup == group {
			placed++
		}
	}
	return placed >= MaxPlaced
}
