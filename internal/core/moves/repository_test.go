package moves_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
)

// saving is a world with a repository, whose snapshots pass through their tags.
type saving struct {
	*world
	catalog backups.Catalog
	expired int // how many snapshots have left the catalog
}

func newSaving(t *testing.T, catalog ...backups.Snapshot) *saving {
	w := &saving{world: newWorld(t), catalog: catalog}
	w.Now = max(w.Now, w.catalog.Newest().Time)
	w.Write(func(tx *fsm.Tx) { backups.SetRepository(tx, "bucket") })
	w.list()
	return w
}

// list also gives the volumes their ids and schedules.
func (w *saving) list() {
	w.Write(func(tx *fsm.Tx) {
		backups.RecordListing(tx, w.catalog, nil)
		if follow := backups.ScheduleDue(tx.Reader, 0); follow != nil {
			follow(tx)
		}
	})
}

// save backs up a volume with its companions, an hour later. The word hunter2 is a secret.
func (w *saving) save(name string) {
	w.list()
	w.Now = w.Now.Add(time.Hour)
	r := w.View().Reader
	all := w.volume(name).WithCompanions(r)
	for _, v := range all {
		if r.Host(v.Provider, v.Home.Host).IsSilent() {
			w.t.Log(v.Name, "is not saved:", v.Obstacle(r))
			continue
		}
		s := v.NewSnapshot(r, all, func(command []string) bool { return slices.Contains(command, "hunter2") })
		id := fmt.Sprint(v.Name, len(w.catalog)+w.expired)
		w.catalog = append(w.catalog, backups.ParseSnapshot(id, w.Now, 1, slices.Concat(s.Tags(), s.GoodTags())))
	}
	w.list()
}

func (w *saving) volume(name string) backups.Volume {
	w.t.Helper()
	v, err := backups.Find(w.View().Reader, "default", name)
	w.expect(err, "<nil>")
	return v
}

// restore returns the snapshots that the volumes get, and the warnings; or the error. By default, the hosts have
// the recorded volumes. It declines at a warning about a host name.
func (w *saving) restore(req control.RestoreVolumesRequest, names ...string) string {
	req.Namespace = "default"
	req.All = len(names) == 0
	if !req.All {
		req.Volume = names[0]
		req.More = names[1:]
	}
	req.Catalog = w.catalog
	if req.Listings == nil {
		req.Listings = w.listings()
	}
	var got []string
	err := w.Do(func(tx *fsm.Tx) error {
		begun, err := w.Ops.RestoreVolumes(tx, req)
		for _, set := range begun {
			w.id = set.Activity
			for _, restore := range set.Restores {
				got = append(got, restore.Path+"="+restore.Backup.ID)
			}
			got = append(got, set.Warnings...)
		}
		if strings.Contains(fmt.Sprint(got), asksForHostname) {
			return errors.New("declined")
		}
		return err
	})
	return fmt.Sprint(got, err)
}

var plainly control.RestoreVolumesRequest

func (w *saving) listings() backups.Listings {
	listings := backups.Listings{{Provider: "sim", Host: "h1"}, {Provider: "sim", Host: "h2"}}
	for home := range w.View().VolumeHomes() {
		for n, listing := range listings {
			if home.Store == "store-"+listing.Host {
				listings[n].Volumes = append(listings[n].Volumes, home.Name)
			}
		}
	}
	return listings
}

// awaited returns the volumes that the group does not create empty.
func (w *saving) awaited(group string) (paths []string) {
	r := w.View().Reader
	for _, n := range backups.Needs(r, w.Group(group), assess.ConfigurationOf(r, w.Group(group))) {
		if n.IsAwaited() {
			paths = append(paths, n.Path)
		}
	}
	return paths
}

func (w *saving) findings() (all []string) {
	for _, f := range explain.Findings(w.View().Reader, "", w.Now) {
		if strings.HasPrefix(f.Kind, "BACKUP") {
			all = append(all, f.Kind)
		}
	}
	return all
}

func (w *saving) setPolicy(policy *autoscaling.BackupPolicy) {
	w.editGroup(func(g *autoscaling.Group) { g.Backup = policy })
}
