package moves_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/volumes/backups"
)

func TestEachSharerGetsItsOwnKeptVolumeBack(t *testing.T) {
	present := newSaving(t)
	for _, group := range []string{"cron", "web"} {
		present.group(group, exclusively(nil, "site"), "site:/site")
		present.keep("of-"+group, "h1", autoscaling.VolumeMount{Namespace: "default", Group: group, Path: "/site/rows"}, in("site"))
	}
	present.save("site")
	present.save("of-web")
	withoutIDs := newSaving(t)
	for _, s := range present.catalog {
		tags := "good cluster=c namespace=default volume=" + s.Volume + " group=" + s.Group + " path=" + s.Path
		withoutIDs.catalog = append(withoutIDs.catalog, backups.ParseSnapshot(s.ID, s.Time, 1, strings.Fields(tags)))
	}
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
