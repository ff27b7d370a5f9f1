package volumes

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// Mount is a volume in the machines of one group. The leader chooses backup methods from those that groups have, and
// asctl from those that they will have.
type Mount struct {
	Group  string
	Path   string
	Writes bool // between deploys, so not as a task

	// These are of the group.
	Exclusive    bool
	Policy       *autoscaling.BackupPolicy
	WrittenPaths []string // of all its volumes
}

// BackupChoice says who saves a volume, and how.
type BackupChoice struct {
	Saver          int // the index of a mount
	Method         autoscaling.BackupMethod
	HasOtherWriter bool
}

// ChooseBackup takes all mounts of one volume, of which there is at least one. The writers decide, if there are any.
func ChooseBackup(mounts []Mount) BackupChoice {
	var c BackupChoice
	for n, m := range mounts {
		if m.rank() < mounts[c.Saver].rank() {
			c.Saver = n
		}
	}
	saver := mounts[c.Saver]
	c.Method = saver.method()
	c.HasOtherWriter = slices.ContainsFunc(mounts, func(m Mount) bool { return m.Writes && m.Group != saver.Group })
	if c.HasOtherWriter && c.Method == autoscaling.BackupStop {
		c.Method = autoscaling.BackupFiles
	}
	return c
}

// rank is lowest for the mount that saves the volume. A group that saves nothing does not decide that for the others.
func (m Mount) rank() int {
	const afterWriters = 4
	rank := 2
	switch {
	case m.method() == autoscaling.BackupDump:
		rank = 0
	case m.method() == autoscaling.BackupNone:
		rank = 3
	case m.hasOwnSettings():
		rank = 1
	}
	if !m.Writes {
		rank += afterWriters
	}
	return rank
}

func (m Mount) hasOwnSettings() bool {
	p := cmp.Or(m.Policy, &autoscaling.BackupPolicy{})
	return p.Method != "" || p.Cron != "" || p.TimeZone != "" || p.Keep != nil || len(p.Dump) > 0
}

// method returns the one that the volume would have without other groups. A dump stands for one volume of its group.
func (m Mount) method() autoscaling.BackupMethod {
	policy := cmp.Or(m.Policy, &autoscaling.BackupPolicy{})
	switch method := policy.MethodOrDefault(); {
	case method == autoscaling.BackupNone:
		return method
	case !m.Exclusive, !m.Writes:
		return autoscaling.BackupFiles
	case method != autoscaling.BackupDump:
		return method
	}
	switch dumpedPath(m.WrittenPaths, policy.DumpPath) {
	case "":
		return autoscaling.BackupStop
	case m.Path:
		return autoscaling.BackupDump
	}
	return autoscaling.BackupFiles
}

// dumpedPath returns the innermost path with the directory, or without a directory the only path; else "".
func dumpedPath(written []string, directory string) (innermost string) {
	if directory == "" && len(written) == 1 {
		return written[0]
	}
	for _, target := range written {
		hasDirectory := strings.HasPrefix(path.Clean(directory)+"/", target+"/")
		if hasDirectory && len(target) > len(innermost) {
			innermost = target
		}
	}
	return innermost
}
