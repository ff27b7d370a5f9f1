package backups

import (
	"slices"

	"github.com/asctl/as/internal/fsm"
)

// HasLine reports whether the clusters that have saved a namespace form a line: each saved nothing, in any namespace,
// after its successor's first backup. This cluster still runs, so it has no successor. In a line, the newest backup of a
// volume has its latest data. Otherwise that may be from a drill. c is the whole listing.
func (c Catalog) HasLine(r fsm.Reader, namespace string) bool {
	saved := c.In(namespace)
	isMember := map[string]bool{}
	for _, s := range saved {
		isMember[s.Cluster] = true
	}
	var line []string
	for _, s := range c.Backups() {
		if isMember[s.Cluster] {
			line = append(line, s.Cluster)
		}
	}
	if own := r.Cluster(); own != nil && isMember[string(own.ID)] {
		line = append(line, string(own.ID))
	}
	return len(slices.Compact(line)) == len(isMember) && !saved.hasDroppedVolume()
}

// hasDroppedVolume reports whether a cluster has saved a volume without a kept one that its predecessor had in it. The
// backup of that one would hide newer files.
func (c Catalog) hasDroppedVolume() bool {
	return slices.ContainsFunc(c.newestOfEach(), func(kept Snapshot) bool {
		outer := c.where(func(s Snapshot) bool { return s.Volume == kept.Below }).Newest()
		return !kept.Left && kept.hasLeft(outer)
	})
}
