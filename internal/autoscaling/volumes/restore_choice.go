package volumes

import (
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// Backup is what a restore chooses by. The leader makes the choice, and asctl predicts it before an apply.
type Backup struct {
	Cluster   string
	Time      autoscaling.Time
	Method    autoscaling.BackupMethod
	SizeBytes int64
	Shrank    bool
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

// ChooseCluster returns the cluster from whose backups a volume is restored. ofVolume is not empty, and ofNamespace
// includes its last backup. If several clusters have saved the namespace, a person has to name one, because the backups of
// a restore drill look like those of a real successor. The named cluster may have been lost before it saved this volume.
// The volume then comes from its predecessor, if all its backups are of one cluster and precede those of the named one.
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

// A backup is nearly empty if an earlier one is emptiedRatio times as large as each since, and has at least minEmptiedSize.
const (
	emptiedRatio   = 10
	minEmptiedSize = 64 << 10
)

// BeforeEmptied returns the last sound backup of a volume if the newest one is nearly empty. It ignores whether the
// volume may shrink: an emptied Redis looks like a queue that has been worked off.
func (all Backups) BeforeEmptied() (before Backup, isEmptied bool) {
	newest := all[len(all)-1]
	largest := newest.SizeBytes
	for _, b := range slices.Backward(all[:len(all)-1]) {
		switch {
		case b.Method != newest.Method, b.Shrank && newest.Shrank: // not comparable, or possibly emptied as well
		case b.SizeBytes >= max(minEmptiedSize, emptiedRatio*largest):
			return b, true
		case b.Shrank: // a person has accepted that since
			return Backup{}, false
		default:
			largest = max(largest, b.SizeBytes)
		}
	}
	return Backup{}, false
}
