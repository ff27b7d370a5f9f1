package backups

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

var (
	data      = NameKey("shop", "data")
	newYear   = autoscaling.TimeOf(time.Date(2026, 1, 1, 3, 0, 0, 0, time.UTC))
	byDefault = autoscaling.BackupPolicy{}.KeepOrDefault()
)

func snapshotOf(cluster string, day int, sizeMiB int64) Snapshot {
	at := newYear.Add(time.Duration(day) * 24 * time.Hour)
	summary := autoscaling.BackupSummary{Time: at, SizeBytes: sizeMiB << 20, Method: autoscaling.BackupDump, Volume: "data", Group: "db"}
	return Snapshot{BackupSummary: summary, ID: cluster + at.Std().UTC().Format("0102"), Key: data, Cluster: cluster}
}

// with returns the catalog after a backup and the removals that follow it.
func (c Catalog) with(s Snapshot) Catalog {
	backup := c.Approve(s)
	c = append(c, backup)
	expired := c.Expired(backup, byDefault)
	return c.where(func(s Snapshot) bool { return !slices.Contains(expired, s.ID) })
}

func (c Catalog) withNights(cluster string, from, to int, size int64) Catalog {
	for day := from; day < to; day++ {
		c = c.with(snapshotOf(cluster, day, size))
	}
	return c
}

func TestAYearOfBackupsLeavesDaysWeeksAndMonths(t *testing.T) {
	const want = "[a0731 a0831 a0930 a1031 a1130 a1213 a1220 a1225 a1226 a1227 a1228 a1229 a1230 a1231]"
	if got := fmt.Sprint(Catalog{}.withNights("a", 0, 365, 100).ids()); got != want {
		t.Errorf("got %s", got)
	}
}

func TestNothingPushesOutTheGoodBackupsUntilAPersonAcceptsOne(t *testing.T) {
	good := Catalog{}.withNights("a", 0, 7, 100)
	for name, later := range map[string]Catalog{
		"an empty database":       slices.Clone(good).withNights("a", 7, 300, 49),
		"one that fills up again": slices.Clone(good).withNights("a", 7, 8, 1).withNights("a", 8, 300, 100),
		"another cluster":         slices.Clone(good).withNights("b", 7, 300, 100),
	} {
		if !slices.Equal(later[:7].ids(), good.ids()) {
			t.Errorf("%s leaves %v", name, later.ids())
		}
	}
	accepted := snapshotOf("a", 30, 1)
	accepted.Accepted = true
	c := good.withNights("a", 7, 30, 1).with(accepted).withNights("a", 31, 33, 1)
	if got := fmt.Sprint(c.ids(), c.shrunk().Shrank); got != "[a0104 a0105 a0106 a0107 a0131 a0201 a0202] false" {
		t.Errorf("after the acceptance: %s", got)
	}
}

func TestSizesAreComparedWithinAMethod(t *testing.T) {
	files := snapshotOf("a", 0, 1000)
	files.Method = autoscaling.BackupStop
	c := Catalog{}.with(files).with(snapshotOf("a", 1, 100)).with(snapshotOf("a", 2, 50))
	if c.shrunk().Shrank {
		t.Errorf("%s counts as shrunk", c.shrunk().ID)
	}
	if !c.Approve(snapshotOf("new", 3, 24)).Shrank {
		t.Error("a new cluster's empty database is accepted")
	}
}

func TestASmallBackupCannotShrink(t *testing.T) {
	queue := snapshotOf("a", 0, 0)
	queue.SizeBytes = 321
	if (Catalog{}).with(queue).Approve(snapshotOf("a", 1, 0)).Shrank {
		t.Error("an empty queue counts as shrunk")
	}
}

func TestTagsAreReadAsTheyWereWritten(t *testing.T) {
	kept := snapshotOf("a", 0, 5)
	kept.Key = PathKey("shop", "db", "/var/a, b=100%")
	kept.Path = kept.Key.Path
	kept.Shrank = true
	identified := kept
	identified.Key = NameKey("shop", "random")
	identified.hasID = true
	identified.since = newYear
	identified.with = []string{IDOf(kept.Key), IDOf(data)}
	identified.WayBack = WayBack{Image: "a/b:1", Hostnames: "a/h b/i", dumpedBy: "x", command: []string{"sh", "-c", "a, \"b\"\n", ""}}
	for _, s := range []Snapshot{snapshotOf("a", 0, 5), kept, identified, {ID: "state", Cluster: "a"}} {
		tags := strings.Split(strings.Join(slices.Concat(s.Tags(), s.GoodTags()), ","), ",")
		s.Good = true
		if got := ParseSnapshot(s.ID, s.Time, s.SizeBytes, tags); !reflect.DeepEqual(got, s) {
			t.Errorf("%q is read as %+v", tags, got)
		}
	}
	for _, tags := range []string{"", "good", "good state", "cluster=a", "good cluster=a namespace=shop"} {
		c := Catalog{ParseSnapshot("id", newYear, 1, strings.Fields(tags))}
		if len(c.Backups())+len(c.Unfinished("a")) > 0 {
			t.Errorf("a stranger's snapshot with the tags %q is listed or removed", tags)
		}
	}
}

func TestARestoreTakesTheNewestBackupOfOneCluster(t *testing.T) {
	c := append(Catalog{}.withNights("a", 0, 3, 1).withNights("b", 3, 5, 1), snapshotOf("b", 5, 1))
	for choice, want := range map[Choice]string{
		{}:                           "several clusters have a backup of volume data: b (from",
		{Cluster: "a"}:               "a0103",
		{Cluster: "b"}:               "b0105",
		{Cluster: "c"}:               "no such backup",
		{NotAfter: c[1].Time}:        "a0102",
		{NotAfter: c[0].Time - 1000}: "no such backup",
	} {
		if s, err := c.Choose(data, choice); !strings.Contains(fmt.Sprint(s.ID, err), want) {
			t.Errorf("%+v: got %q and %v, want %s", choice, s.ID, err, want)
		}
	}
	if _, err := c.In("other").Choose(data, Choice{Cluster: "a"}); err == nil {
		t.Error("another namespace gets the backup")
	}
}
