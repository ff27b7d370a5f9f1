package volumes_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/volumes"
)

func TestOnlyAPersonChoosesBetweenClusters(t *testing.T) {
	for _, c := range []struct{ saves, named, want string }{ // CLUSTER/VOLUME, the oldest first
		{"a/data a/other", "", "a <nil>"},
		{"a/data drill/data", "", "--from-cluster: drill (from"},
		{"a/data drill/other", "", "--from-cluster: drill (from"},
		{"a/data drill/data", "a", "a <nil>"},
		{"a/data b/other", "b", "a <nil>"},
		{"a/other drill/data", "a", "cluster a has no backup of volume data"},
		{"a/data b/other a/data b/other", "b", "cluster b has no backup of volume data"},
		{"a/data drill/data b/other", "b", "cluster b has no backup of volume data"},
		{"a/data", "typo", "cluster typo has no backup of volume data"},
	} {
		var ofVolume, ofNamespace volumes.Backups
		for n, save := range strings.Fields(c.saves) {
			cluster, volume, _ := strings.Cut(save, "/")
			b := volumes.Backup{Cluster: cluster, Time: autoscaling.Time(n + 1)}
			ofNamespace = append(ofNamespace, b)
			if volume == "data" {
				ofVolume = append(ofVolume, b)
			}
		}
		cluster, err := volumes.ChooseCluster(autoscaling.BackupKey{Volume: "data"}, ofVolume, ofNamespace, c.named)
		if got := fmt.Sprint(cluster, " ", err); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestANearlyEmptyBackupIsComparedWithTheLastSoundOne(t *testing.T) {
	full := volumes.Backup{SizeBytes: 900 << 10}
	empty := volumes.Backup{SizeBytes: 90}
	shrunk := volumes.Backup{SizeBytes: 90, Shrank: true}
	for name, c := range map[string]struct {
		all  volumes.Backups
		want bool
	}{
		"the first":           {volumes.Backups{empty}, false},
		"one that may shrink": {volumes.Backups{full, empty}, true},
		"for several nights":  {volumes.Backups{full, shrunk, shrunk}, true},
		"without a tag":       {volumes.Backups{full, empty, {SizeBytes: 200}, empty}, true},
		"filled again":        {volumes.Backups{full, empty, {SizeBytes: 300 << 10}}, false},
		"little by little":    {volumes.Backups{full, {SizeBytes: 300 << 10}, {SizeBytes: 80 << 10}}, false},
		"accepted since":      {volumes.Backups{full, shrunk, empty}, false},
		"a third":             {volumes.Backups{full, {SizeBytes: 300 << 10}}, false},
		"a short queue":       {volumes.Backups{{SizeBytes: 20 << 10}, empty}, false},
		"another method":      {volumes.Backups{full, {SizeBytes: 90, Method: autoscaling.BackupDump}}, false},
	} {
		before, got := c.all.BeforeEmptied()
		if got != c.want || got && before != full {
			t.Errorf("%s: got %t and %+v", name, got, before)
		}
	}
}
