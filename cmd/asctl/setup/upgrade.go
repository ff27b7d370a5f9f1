package setup

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/asctl/as/cmd/asctl/client"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// This file has the checks and messages of "asctl cluster up" for an upgrade, which restarts the nodes named on the command
// line with a newer asserver. A state level is a version of the format of the cluster's state. A node of the older release
// leads until the last older voter stops, and only then does the cluster migrate its state to the new level. So the command
// moves no leadership, and changes nothing through the API before the restarts have ended: an older leader could ignore part of
// a change.

// levelIn parses the state level that an asserver binary has printed on a host. It is 0 for the first releases, which print
// none.
func levelIn(fact string) int {
	level, _ := strconv.Atoi(fact)
	return level
}

// checkLevel refuses an asserver that cannot read the cluster's state, or may not know the settings that asctl writes. fact is
// the level that it has printed. It may be older than asctl if it is the build that the nodes already have (keepsBuild).
func (u *up) checkLevel(b binary, fact string) error {
	switch level, needed := levelIn(fact), int(u.status.GetStateLevel()); {
	case level < needed:
		return fmt.Errorf("%s lacks state level %d, which the cluster needs: give a newer one with --asserver", b.path, needed)
	case level < client.StateLevel && !u.keepsBuild:
		return fmt.Errorf("%s is of an earlier release than this asctl: give a newer one with --asserver, "+
			"or run the asctl of that release", b.path)
	}
	return nil
}

// hasOlderState reports whether the state is below this release's level. If no node has responded, the installed binaries tell.
func (u *up) hasOlderState() bool {
	if u.status != nil {
		return !client.IsMigrated(u.status)
	}
	return slices.ContainsFunc(u.nodes, func(n *node) bool {
		return n.facts.has("data") && levelIn(n.facts["installed-level"]) < client.StateLevel
	})
}

func (u *up) announceMigration() {
	if u.migrates {
		u.Print("warning: this run upgrades the cluster, and %s", client.WayBack())
	}
}

// checkRepositoryIsKnown refuses to give the cluster its first backup repository (--backup-to) if an older voter is not on the
// command line. An older node would then go on leading, and may ignore the repository.
func (u *up) checkRepositoryIsKnown() error {
	isAdded := u.repository.location != "" && u.repository.saved.Location == ""
	stays := first(u.status.GetNodes(), func(m *pb.ClusterStatus_Node) bool {
		return m.Voter && isHealthy(m) && !client.IsUpgraded(m) && !u.isOnLine(m.Id)
	})
	if isAdded && stays != nil {
		return fmt.Errorf("--backup-to needs node %s to be upgraded, too: add it to the command line", stays.Id)
	}
	return nil
}

// checkMigrated returns an error while an upgraded leader has yet to migrate the state. An older leader is no error: it was not
// on the command line, and the summary names it.
func checkMigrated(status *pb.ClusterStatus) error {
	if client.AwaitsMigration(status) {
		return errors.New(client.WhyNotMigrated(status))
	}
	return nil
}

// describeUpgrade names the nodes that the run has left behind.
func (u *up) describeUpgrade(status *pb.ClusterStatus) {
	if older := client.OlderNodes(status); older != "" {
		u.Print("Upgrade  is not complete: run this again with %s on the command line", older)
	}
}
