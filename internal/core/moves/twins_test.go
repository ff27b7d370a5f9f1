package moves_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/fsm"
)

// savedTwins returns a repository with the twins of cron and web, and the same as an earlier release writes it.
func savedTwins(t *testing.T) (present, withoutIDs *saving) {
	present = newSaving(t)
	for _, group := range []string{"cron", "web"} {
		present.group(group, exclusively(nil, "site"), "site:/site")
		present.keep("of-"+group, "h1", autoscaling.VolumeMount{Namespace: "default", Group: group, Path: "/site/rows"}, in("site"))
	}
	present.save("site")
	present.save("of-web")
	withoutIDs = newSaving(t)
	for _, s := range present.catalog {
		tags := "good cluster=c namespace=default volume=" + s.Volume + " group=" + s.Group + " path=" + s.Path
		withoutIDs.catalog = append(withoutIDs.catalog, backups.ParseSnapshot(s.ID, s.Time, 1, strings.Fields(tags)))
	}
	return present, withoutIDs
}

func TestEachSharerGetsItsOwnKeptVolumeBack(t *testing.T) {
	present, withoutIDs := savedTwins(t)
	for _, earlier := range []*saving{present, withoutIDs} {
		for _, names := range [][]string{nil, {"site"}} {
			w := earlier.nextCluster()
			w.group("cron", idle("site"), "site:/site")
			w.group("web", idle("site"), "site:/site")
			w.expect(w.restore(plainly, names...), "[/site=site0 /site/rows=of-cron1 /site/rows=of-web2] <nil>")
		}
		w := earlier.nextCluster()
		w.group("cron", idle("site"), "site:/site")
		w.expect(w.restore(plainly), "[/site=site0 /site/rows=of-cron1")
		w.finishRestore()
		w.group("web", idle("site"), "site:/site")
		w.expect(w.restore(plainly), "[/site/rows=of-web2] <nil>")
		w.finishRestore()
		w.expect(w.restore(plainly), "[] <nil>")
	}
}

func (w *saving) waitsAmongTwins(group string) bool {
	r := w.View().Reader
	g := w.Group(group)
	declares := func(string) bool { return true }
	return backups.ObstacleAmongTwins(r, g, backups.Needs(r, g, assess.ConfigurationOf(r, g)), false, declares) != ""
}

func TestARenamedSharerGetsNoTwinOfAnEarlierRelease(t *testing.T) {
	_, earlier := savedTwins(t)
	for name, remedy := range map[string]func(*saving){
		"its old name": func(w *saving) {
			w.deleteGroupNamed("app")
			w.group("web", idle("site"), "site:/site")
			w.expect(w.restore(plainly), "[/site/rows=of-web2] <nil>")
		},
		"a release": func(w *saving) {
			w.Write(func(tx *fsm.Tx) { backups.ReleaseGroup(tx, "default", "web") })
			w.expect(w.waitsAmongTwins("app"), "false")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newSaving(t, earlier.catalog...)
			w.group("cron", idle("site"), "site:/site")
			w.group("app", idle("site"), "site:/site")
			w.expect(w.restore(plainly), "[/site=site0 /site/rows=of-cron1] <nil>")
			w.finishRestore()
			w.expect(w.waitsAmongTwins("cron"), "false")
			w.expect(w.waitsAmongTwins("app"), "true")
			for _, v := range backups.Volumes(w.View().Reader, "default") {
				w.save(v.Name)
			}
			w.expect(w.waitsAmongTwins("app"), "true")
			remedy(w)
		})
	}
}

func TestTheLastSharerGetsNoTwinOfAnEarlierReleaseAfterARename(t *testing.T) {
	_, earlier := savedTwins(t)
	w := &model{saving: earlier.nextCluster(), declared: []string{rowsPath}}
	w.group("app", idle(), "site:/site")
	w.expect(w.restore(plainly), "[/site=site0] <nil>")
	w.finishRestore()
	w.disk = disk{host: "h2", volumes: map[string]content{site: {}}}
	w.expect(w.launch("app"), "may belong in volume site")
	w.stop("app")
	w.Write(func(tx *fsm.Tx) { backups.ReleaseGroup(tx, "default", "web") })
	w.expect(w.restore(plainly), "[/site/rows=of-cron1] <nil>")
}
