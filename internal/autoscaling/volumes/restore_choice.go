package volumes

import (
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// A restore normally takes a volume's newest backup. This file finds the two cases in which that may be the wrong data, so that
// a person has to choose. First, several clusters have saved the namespace: one may have been a drill, a copy that was restored
// only as a test, and its backups look like those of the cluster that replaced a lost one. Second, the newest backup is nearly
// empty: it may have been taken after the data was lost.

// Backup has the facts about one backup that these rules read. The leader applies the rules, and asctl predicts the result
// before an apply.
type Backup struct {
	Cluster   string
	Time      autoscaling.Time
	Method    autoscaling.BackupMethod
	SizeBytes int64
	Shrank    bool // it was marked as less than half the size of the last accepted backup
}

// Backups is a list with the oldest first.
type Backups []Backup

func (all Backups) by(cluster string) Backups {
	return slices.DeleteFunc(slices.Clone(all), func(b Backup) bool { return b.Cluster != cluster })
}

func (all Backups) isOfOneCluster() bool { return len(all.by(all[0].Cluster)) == len(all) }

// DescribeClusters names the cluster with the newest backup first.
func (all Backups) DescribeClusters() string {
	var described []string
	seen := map[string]bool{}
	for _, b := range slices.Backward(all) {
		if !seen[b.Cluster] {
			seen[b.Cluster] = true
			described = append(described, fmt.Sprintf("%s (from %s to %s)", b.Cluster, all.by(b.Cluster)[0].Time, b.Time))
		}
	}
	return strings.Join(described, ", ")
}

// ChooseCluster returns the cluster from whose backups a volume is restored. ofVolume is not empty, and ofNamespace includes
// its last backup. named is the value of --from-cluster, which is required if several clusters have saved the namespace.
//
// The named cluster may have been lost before it saved this volume. The volume then comes from that cluster's predecessor, if
// all backups of the volume are of one cluster, and are older than the named cluster's first backup.
func ChooseCluster(volume fmt.Stringer, ofVolume, ofNamespace Backups, named string) (string, error) {
	newest := ofVolume[len(ofVolume)-1]
	ofNamed := ofNamespace.by(named)
	switch {
	case named == "" && ofNamespace.isOfOneCluster():
		return newest.Cluster, nil
	case named == "":
		return "", autoscaling.Errorf(autoscaling.WrongState, "several clusters have saved the namespace, and one may "+
			"have been a drill; choose one with --from-cluster: %s", ofNamespace.DescribeClusters())
	case len(ofVolume.by(named)) > 0:
		return named, nil
	case len(ofNamed) > 0 && ofVolume.isOfOneCluster() && newest.Time < ofNamed[0].Time:
		return newest.Cluster, nil
	}
	return "", autoscaling.Errorf(autoscaling.NotFound, "cluster %s has no backup of %s; choose one that has with "+
		"--from-cluster: %s", named, volume, ofVolume.DescribeClusters())
}

// The newest backup is nearly empty if an earlier one has at least minEmptiedSize bytes, and is at least emptiedRatio times as
// large as each comparable backup after it.
const (
	emptiedRatio   = 10
	minEmptiedSize = 64 << 10
)

// BeforeEmptied returns that earlier backup if the volume's newest one is nearly empty. It does so even for a volume that is
// allowed to shrink, since a Redis that has lost its data looks like a queue that has been worked off.
func (all Backups) BeforeEmptied() (before Backup, isEmptied bool) {
	newest := all[len(all)-1]
	largest := newest.SizeBytes
	for _, b := range slices.Backward(all[:len(all)-1]) {
		switch {
		case b.Method != newest.Method, b.Shrank && newest.Shrank: // not comparable, or possibly emptied as well
		case b.SizeBytes >= max(minEmptiedSize, emptiedRatio*largest):
			return b, true
		case b.Shrank: // the newest one is not marked, so a person has accepted the smaller size
			return Backup{}, false
		default:
			largest = max(largest, b.SizeBytes)
		}
	}
	return Backup{}, false
}
