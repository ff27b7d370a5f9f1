package moves_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// afterEarlierRelease is a new cluster whose host has site. saver has saved that, and each keeper a kept volume in it.
func afterEarlierRelease(t *testing.T, saver string, keepers ...string) *model {
	m := &model{saving: newSaving(t), declared: []string{rowsPath}}
	add := func(volume, group, path string) {
		tags := "good cluster=c namespace=default method=files volume=" + volume + " group=" + group + " path=" + path
		m.catalog = append(m.catalog, backups.ParseSnapshot(volume, m.Now, 1, strings.Fields(tags)))
	}
	add(site, saver, "")
	for _, group := range keepers {
		add("of-"+group, group, rowsPath)
	}
	m.list()
	m.disk = disk{host: "h1", volumes: map[string]content{site: {}}}
	return m
}

func (m *model) expectStart(group string) {
	m.t.Helper()
	if why := m.launch(group); why != "" {
		m.t.Fatal(group, "is held:", why)
	}
}

func TestNoSharerStartsEmptyBesideAKeptVolumeOfAnEarlierRelease(t *testing.T) {
	for _, saver := range []string{"cron", "web"} {
		for _, isExclusive := range []bool{true, false} {
			t.Run(fmt.Sprint(saver, isExclusive), func(t *testing.T) {
				m := afterEarlierRelease(t, saver, "web")
				for _, group := range []string{"cron", "app"} {
					m.group(group, func(s *autoscaling.GroupSpec) {
						idle(site)(s)
						s.Exclusive = isExclusive
					}, "site:/site")
					m.expect(m.launch(group), "release-volume web")
					m.stop(group)
				}
				m.Write(func(tx *fsm.Tx) { backups.ReleaseGroup(tx, "default", "web") })
				m.expectStart("app")
			})
		}
	}
}

func TestASharerGetsTheKeptVolumeThatIsRestoredUnderItsOldName(t *testing.T) {
	m := afterEarlierRelease(t, "cron", "web")
	m.create("web")
	m.create("cron")
	m.expect(m.launch("cron"), "release-volume web")
	m.stop("cron")
	m.expect(m.restore(plainly), "/site/rows=of-web] <nil>")
	sources := m.move().Sources
	kept := sources[len(sources)-1].Volume
	m.finishRestore()
	m.disk.volumes[kept] = content{}
	m.disk.record("web", kept)
	m.remove("web")
	m.create("app")
	m.expectStart("app")
	m.expectStart("cron")
}

func TestASharerThatCreatesNoKeptVolumeWaitsForNoneOfAnEarlierRelease(t *testing.T) {
	for _, keepers := range [][]string{{"web"}, {"web", "cron"}} {
		t.Run(fmt.Sprint(keepers), func(t *testing.T) {
			m := afterEarlierRelease(t, "web", keepers...)
			m.declared = nil
			m.create("proxy")
			m.expectStart("proxy")
		})
	}
	m := afterEarlierRelease(t, "web", "web")
	m.disk.volumes["of-web"] = content{}
	m.disk.record("web", "of-web")
	m.create("app")
	m.expectStart("app")
}

func TestARenamedWriterGoesOnWaitingForAKeptVolumeOfAnEarlierRelease(t *testing.T) {
	restoreToNamesake := func(m *model) {
		m.group("web", idle())
		m.fill()
	}
	for name, test := range map[string]struct {
		meanwhile func(*model)
		released  string
	}{
		"its backup of the outer volume": {func(m *model) { m.save(site) }, "web"},
		"a namesake":                     {func(m *model) { m.group("web", sharing()) }, "app"},
		"an exclusive namesake":          {func(m *model) { m.group("web", idle()) }, "app"},
		"a namesake's restore":           {restoreToNamesake, "app"},
		"a namesake's backup": {func(m *model) {
			restoreToNamesake(m)
			m.save(m.disk.names()[0])
		}, "app"},
		"a namesake's release": {func(m *model) {
			m.group("web", idle())
			m.releaseGroup("web")
		}, "app"},
	} {
		t.Run(name, func(t *testing.T) {
			m := afterEarlierRelease(t, "web", "web")
			m.create("app")
			m.group("proxy", idle(site), "site:/site:ro")
			m.restoreInPlace()
			m.expect(m.launch("app"), "release-volume web")
			m.stop("app")
			test.meanwhile(m)
			m.expect(m.launch("app"), "release-volume "+test.released)
			m.stop("app")
			m.releaseGroup(test.released)
			m.expectStart("app")
		})
	}
}

func (m *model) releaseGroup(id string) {
	m.MustDo(func(tx *fsm.Tx) error {
		_, err := m.Ops.ReleaseVolume(tx, control.GroupRequest{Name: control.GroupName{Namespace: "default", ID: id}})
		return err
	})
}

func TestAWriterWithAnotherNameAndPathGetsItsOldBackupInANamedVolume(t *testing.T) {
	m := afterEarlierRelease(t, "web", "web")
	m.declared = []string{"/srv/rows"}
	m.group("app", idle(site), "site:/srv")
	m.group("web", idle())
	m.expect(m.launch("app"), "volume restore of-web --to default/NAME")
	m.stop("app")
	m.configureHostname("app", "", "site:/srv", "rows:/srv/rows")
	m.expect(m.restore(control.RestoreVolumesRequest{To: "default/rows"}, "of-web"), "/srv/rows=of-web")
}

func TestANamesakesReleaseGivesUpNothingOfARenamedWriter(t *testing.T) {
	m := afterEarlierRelease(t, "web", "web")
	m.group("app", idle(), "site:/site")
	m.group("web", idle())
	m.releaseGroup("web")
	m.expect(m.awaited("app"), "[/site]")
	m.expect(m.launch("app"), "release-volume app")
	m.releaseGroup("app")
	m.expectStart("app")
}

func TestOnlyAPersonEndsTheClaimOfAKeptVolumeThatAnOutsiderHas(t *testing.T) {
	m := afterEarlierRelease(t, "web", "web", "other")
	m.create("web")
	m.create("cron")
	m.fill()
	m.group("other", idle())
	m.fill()
	m.expect(m.launch("cron"), "none is known to be that of cron")
	m.stop("cron")
	m.save(m.disk.names()[0])
	m.releaseGroup("other")
	m.expect(m.launch("cron"), "release-volume cron")
	m.stop("cron")
	m.releaseGroup("cron")
	m.expectStart("cron")
}

func TestAnUnsavedVolumeWaitsForNoKeptOneOfAnEarlierRelease(t *testing.T) {
	m := afterEarlierRelease(t, "web", "web")
	unsaved := func(shared ...string) func(*autoscaling.GroupSpec) {
		return func(s *autoscaling.GroupSpec) {
			idle(shared...)(s)
			s.Backup = &autoscaling.BackupPolicy{Method: autoscaling.BackupNone}
		}
	}
	m.group("test-db", unsaved(), "scratch:/site")
	m.expectStart("test-db")
	m.group("sharer", unsaved(site), "site:/site")
	m.expect(m.launch("sharer"), "release-volume web")
}
