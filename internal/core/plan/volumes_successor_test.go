package plan_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/storage"
)

func (w *volumeWorld) lastServed(group string) *autoscaling.Instance {
	return storage.LastServed(w.view().Reader, w.view().GroupByID("default", group))
}

func (w *volumeWorld) hostnameOf(group string) string {
	i := w.lastServed(group)
	return cmp.Or(w.disks.specs[string(i.ID)].Hostname, fmt.Sprintf("%.12s", i.MachineID))
}

func TestTheHostnameGoesWithTheData(t *testing.T) {
	const withOther = "CACHE mount=data exclusive on=h0; 30s; CACHE delete; DB mount=logs exclusive on=h0"
	names := strings.NewReplacer("DB", "default/db", "CACHE", "default/cache")
	for name, test := range map[string]struct {
		start, change, successor string
		stays                    bool
	}{
		"a kept volume":    {"DB image=pg1 exclusive", "DB image=pg2", "db", true},
		"a rename":         {"DB mount=data exclusive", "DB delete; 30s; CACHE mount=data exclusive", "cache", true},
		"a new volume":     {"DB mount=logs exclusive", "DB mount=data+logs; 1m; DB mount=data", "db", true},
		"another's volume": {withOther, "DB mount=data+logs; 1m; DB image=v2", "db", true},
		"a second writer":  {"DB mount=data share=data exclusive", "CACHE mount=data share=data exclusive", "cache", false},
		"the first writer leaves": {
			"CACHE mount=data share=data exclusive on=h0; 30s; DB mount=data+logs share=data exclusive",
			"CACHE delete; 30s; DB image=v2", "db", true,
		},
		"no volume":        {"DB exclusive", "DB image=v2", "db", false},
		"is not exclusive": {"DB mount=data share=data", "DB image=v2", "db", false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newVolumeWorld(t, 1, map[string]int{})
			w.play(names.Replace("label h0 h0;" + test.start + "; 30s"))
			first := w.lastServed("db")
			was := w.hostnameOf("db")
			w.play(names.Replace(test.change + "; 1m"))
			i := w.lastServed(test.successor)
			if got := w.disks.specs[string(i.ID)].Hostname; i.ID == first.ID || (got == was) != test.stays {
				t.Errorf("%s had the host name %q, and %s has got %q", first.ID, was, i.ID, got)
			}
		})
	}
}

func TestGroupsDoNotTakeAHostnameFromEachOther(t *testing.T) {
	const dbLeaves = "1m; DB n=0; 1m; DB at=own; 1m; "
	const cacheLeaves = "1m; ? cache serves 1; CACHE n=0; 1m; CACHE mount=logs"
	const alone = "DB mount=data exclusive on=h0; " + dbLeaves + "CACHE mount=data exclusive on=h0; "
	const shared = "DB mount=data share=data exclusive on=h0; " + dbLeaves + "CACHE mount=data share=data exclusive on=h0; "
	names := strings.NewReplacer("DB", "default/db", "CACHE", "default/cache")
	for name, script := range map[string]string{
		"the successor starts":   alone + "1m; ? cache serves 1",
		"both have left":         alone + cacheLeaves,
		"both sharers have left": shared + cacheLeaves,
		"the first one returns":  alone + "1m; DB rollback; DB n=1; 1m; ? db serves 0",
	} {
		t.Run(name, func(t *testing.T) {
			w := newVolumeWorld(t, 1, map[string]int{})
			w.play(names.Replace("label h0 h0;" + script + "; 1m"))
			w.checkHostnamesSettle()
			want := "cache/" + w.hostnameOf("db")
			if got := w.view().VolumeHome("sim", "data").Hostnames; string(got) != want {
				t.Errorf("the record has the host names %q, want %q", got, want)
			}
		})
	}
}

func TestALaunchLeavesTheHostnameOfARivalsVolume(t *testing.T) {
	w := newVolumeWorld(t, 1, map[string]int{})
	w.play("label h0 h0; default/db mount=data exclusive on=h0; 1m; default/db n=0; 1m; default/db at=own; 1m")
	w.play("default/cache mount=data exclusive on=h0; 1m; ? cache serves 1")
	launch := *w.lastServed("db")
	launch.State = autoscaling.Pending
	launch.Served = false
	for _, home := range storage.RenamedHomes(w.view().Reader, w.view().Group(launch.Group), &launch) {
		t.Errorf("volume %s gets the host names %q", home.Name, home.Hostnames)
	}
}

func TestARemovedVolumeIsMissedBeforeItsLastInstanceHasEnded(t *testing.T) {
	playVolumes(t, "DB mount=data share=data on=h1; 1m", map[string]string{
		"a deploy": "rm h1; DB image=v2; 1m; ? was removed from host h1",
	})
}

func TestAnUndoneRenameReturnsToTheKeptVolume(t *testing.T) {
	for name, undo := range map[string]string{
		"on its host":              "default/cache delete; 1m; default/db image=pg1 exclusive on=h0",
		"another host is favoured": "default/cache delete; 1m; cordon h0; default/db image=pg1 exclusive anywhere",
		"the other group is empty": "default/cache n=0; 1m; cordon h0; default/db image=pg1 exclusive anywhere; 2m; " +
			"? starts [db@h0 cache@h0], group cache has taken over volume kept-1; default/cache delete",
	} {
		t.Run(name, func(t *testing.T) {
			w := newVolumeWorld(t, 1, map[string]int{})
			w.play("label h0 h0; default/db image=pg1 exclusive on=h0; 1m; ? db has kept-1")
			want := w.hostnameOf("db")
			volume := hostVolume{"h0", "kept-1"}
			w.disks.kept.keptFor[volume] = w.disks.kept.last[volume]
			w.play("default/db delete; 1m; default/cache image=pg1 exclusive at=kept-1; 2m; ? cache has kept-1")
			w.play(undo + "; 2m; ? db has kept-1")
			if got := w.hostnameOf("db"); got != want {
				t.Errorf("db has the host name %q, but its data was written under %q", got, want)
			}
		})
	}
}
