package backups_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/control/controltest"
	"github.com/asctl/as/internal/volumes/backups"
)

func TestClustersFormALineIfNoneHasOutlivedItsSuccessor(t *testing.T) {
	r := controltest.New().View().Reader
	for saves, want := range map[string]bool{ // CLUSTER/NAMESPACE, the oldest first
		"a/shop a/shop b/shop":            true,
		"a/shop b/shop own/shop":          true,
		"a/shop own/blog b/shop":          true,
		"a/shop c/blog b/shop c/blog":     true,
		"a/shop b/shop a/shop":            false,
		"a/shop b/shop a/blog":            false,
		"b/blog a/shop b/shop":            false,
		"a/shop b/shop a/shop c/shop":     false,
		"own/shop b/shop":                 false,
		"a/shop own/shop own/shop b/shop": false,
	} {
		var c backups.Catalog
		for n, save := range strings.Fields(strings.ReplaceAll(saves, "own", string(r.Cluster().ID))) {
			cluster, namespace, _ := strings.Cut(save, "/")
			tags := []string{"good", "cluster=" + cluster, "namespace=" + namespace, "volume=data", "group=db", "method=stop"}
			c = append(c, backups.ParseSnapshot(save, autoscaling.Time(n+1), 1, tags))
		}
		if got := c.HasLine(r, "shop"); got != want {
			t.Errorf("%s: got %t", saves, got)
		}
	}
}
