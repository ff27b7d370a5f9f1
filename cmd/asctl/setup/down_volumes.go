package setup

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/cmd/asctl/client"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

var (
	keptVolume = regexp.MustCompile(`^([0-9a-f]{64}|kept-.+-[0-9a-f]{16})$`)
	// lastingRecord matches the records that say whose data a volume has, and whether it is an outdated copy.
	lastingRecord = regexp.MustCompile(`^as-(mount|mark|ended)-`)
)

// mountRecord says where an exclusive group has had a volume.
type mountRecord struct {
	heldVolume
	cluster, below, path string
}

// mountRecords reads the fact "mounts" of inspect-containers. A record that only orders the others has no volume there.
func mountRecords(found facts) (records []mountRecord) {
	for _, row := range rows(found["mounts"], 5) {
		volume := heldVolume{name: row[0], group: row[1]}
		records = append(records, mountRecord{heldVolume: volume, cluster: row[2], below: row[3], path: row[4]})
	}
	return records
}

// describe follows the name of a volume. That of a kept one may not tell whose it is.
func (r mountRecord) describe() string {
	if keptVolume.MatchString(r.name) {
		return "; it was mounted at " + r.path + " of group " + shortGroup(r.group)
	}
	return "; it was mounted at " + r.path
}

func (v heldVolume) moveCommand() string {
	return "asctl volume move " + v.name + " --host HOST" + v.namespaceFlag()
}

func (v heldVolume) namespaceFlag() string {
	if namespace, _, ok := strings.Cut(shortGroup(v.group), "/"); ok {
		return " -n " + namespace
	}
	return ""
}

// checkLeavesNoData returns an error if a group needs a volume of a host that leaves a running cluster.
func (d *down) checkLeavesNoData(l *leaver, groups []*pb.Group) error {
	isCurrent := client.IsMigrated(d.status) // an older cluster may not know its kept volumes
	refuse := func(v heldVolume, giveUp string) error {
		move := strconv.Quote(v.moveCommand())
		if !isCurrent {
			move += " once the cluster is upgraded"
		}
		return fmt.Errorf("%s keeps that group on this host: move it with %s, or leave it behind with %q", v, move, giveUp)
	}
	if held := volumesHeldOn(hostID(l.record), groups); held != nil {
		return refuse(held[0], "asctl group release-volume")
	}
	for _, kept := range l.engine.kept {
		group := first(groups, func(g *pb.Group) bool { return g.Name == kept.group })
		isInUse := group.GetExclusive() && slices.Contains(l.engine.groups, kept.group)
		if isInUse && !isCurrent && kept.below == "" { // one in a named volume was released with that
			return refuse(kept.heldVolume, "asctl host drain --force "+shortHost(l.record))
		}
	}
	return nil
}

// warnOfKeptVolumes precedes the question. These volumes hold no group, for example because it is deleted.
func (d *down) warnOfKeptVolumes(groups []*pb.Group) {
	for _, l := range d.leavers {
		for _, kept := range l.engine.kept {
			hasMoved := slices.ContainsFunc(groups, func(g *pb.Group) bool { return g.VolumeHosts[kept.name] != "" })
			if l.record != nil && !hasMoved {
				d.Print("warning: %s stays on %s, out of the cluster's reach; it was mounted at %s",
					kept.heldVolume, l.label, kept.path)
			}
		}
	}
}
