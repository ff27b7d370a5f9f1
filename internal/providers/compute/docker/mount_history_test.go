package docker

import (
	"strings"
	"testing"
	"time"
)

const (
	keptOne = "kept-db-0000000000000001"
	keptTwo = "kept-db-0000000000000002"
)

// historyOf returns the records of /data after events such as "db ran a". The group may have a prefix: "other/" for a
// cluster that runs, and "ended/" for one that has left. "had" is the record of an earlier release.
func historyOf(events string) (records mountRecords) {
	volumes := strings.NewReplacer("K1", keptOne, "K2", keptTwo)
	for n, event := range strings.Split(volumes.Replace(events), ", ") {
		words := strings.Fields(event)
		r := mountRecord{writer: writer{"test", words[0]}, volume: words[2], path: "/data", time: time.Unix(int64(n), 0)}
		if cluster, group, ok := strings.Cut(words[0], "/"); ok {
			r.writer = writer{cluster, group}
			r.ended = cluster == "ended"
		}
		first := r
		first.unstarted = words[1] != "had"
		if records.latest(func(other mountRecord) bool { return other.name() == first.name() }) == nil {
			records = append(records, mountRecordOf(first.labels()))
			records[len(records)-1].ended = r.ended
		}
		if words[1] == "ran" {
			r.use = true
			records = append(records, r)
		}
	}
	return records.sorted()
}

func TestAPathHasTheVolumeThatItsGroupLastRanWith(t *testing.T) {
	for events, want := range map[string]string{
		"db created K1":                       keptOne,
		"db ran K1, db ran a":                 "a",
		"db ran a, db ran b, db ran a":        "a",
		"db ran a, db created b":              "a",
		"db had K1, db created K2":            keptOne,
		"db had a, db created b":              "a",
		"db had K1, db had a, db had K1":      keptOne,
		"db had K1, db had a, db ran a":       "a",
		"db ran a, db had K1":                 keptOne,
		"db ran a, web created a":             "a",
		"db ran K1, db ran a, web ran a":      "",
		"db ran a, web ran a, db created K1":  keptOne,
		"db ran a, web ran a, db ran a":       "a",
		"db ran K1, web ran K1":               keptOne,
		"web ran K1, db ran K1":               keptOne,
		"other/db ran K1":                     "",
		"db ran a, other/db ran a":            "",
		"ended/db had K1":                     keptOne,
		"ended/web ran K1":                    "",
		"ended/db ran K1, other/db ran K1":    "",
		"db ran K1, ended/db ran K2":          keptOne,
		"ended/db ran K1, ended/db ran a":     "a",
		"ended/db ran K1, db created another": keptOne,
	} {
		got := ""
		if last := historyOf(events).lastAt(writer{"test", "db"}, "/data"); last != nil {
			got = last.volume
		}
		if got != want {
			t.Errorf("%s: db gets %q, want %q", events, got, want)
		}
	}
}
