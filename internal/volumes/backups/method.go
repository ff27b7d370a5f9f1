package backups

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// methodAmong returns the method that the group asks for. A dump stands for one of its volumes.
func (v Volume) methodAmong(mounts []Volume) autoscaling.BackupMethod {
	policy := v.Group.BackupOrDefault()
	switch method := policy.MethodOrDefault(); {
	case method == autoscaling.BackupNone, method == autoscaling.BackupFiles:
		return method
	case !v.Group.Exclusive, !v.writes, isTask(v.Group):
		return autoscaling.BackupFiles
	case method == autoscaling.BackupStop:
		return method
	}
	switch dumpedAmong(mounts, policy.DumpPath).Path {
	case "":
		return autoscaling.BackupStop
	case v.Path:
		return autoscaling.BackupDump
	}
	return autoscaling.BackupFiles
}

// dumpedAmong returns the innermost volume with the directory, or without one the only volume; else the zero value.
func dumpedAmong(mounts []Volume, directory string) (dumped Volume) {
	written := slices.DeleteFunc(slices.Clone(mounts), func(v Volume) bool { return !v.writes })
	if directory == "" && len(written) == 1 {
		return written[0]
	}
	for _, v := range written {
		hasDirectory := strings.HasPrefix(path.Clean(directory)+"/", v.Path+"/")
		if hasDirectory && len(v.Path) > len(dumped.Path) {
			dumped = v
		}
	}
	return dumped
}

// isTask reports whether the group runs only during deploys.
func isTask(g *autoscaling.Group) bool {
	return g.Desired == 0 && g.PreDeploy() != nil && g.PreDeploy().OwnCommand
}

// chooseSaver returns the mount of one volume whose group saves it. The writers decide, if there are any.
func chooseSaver(mounts []Volume) Volume {
	writers := slices.DeleteFunc(slices.Clone(mounts), func(v Volume) bool { return !v.writes || isTask(v.Group) })
	if len(writers) > 0 {
		mounts = writers
	}
	saver := slices.MinFunc(mounts, func(a, b Volume) int { return cmp.Compare(a.rank(), b.rank()) })
	saver.HasOtherWriter = slices.ContainsFunc(writers, func(v Volume) bool { return v.Group != saver.Group })
	if saver.HasOtherWriter && saver.Method == autoscaling.BackupStop {
		saver.Method = autoscaling.BackupFiles
	}
	return saver
}

// rank orders the mounts of a volume. A group that saves nothing does not decide that for the others. After a release,
// a path may have two volumes for a while.
func (v Volume) rank() int {
	switch {
	case v.Key.Path != "" && v.Home.Released:
		return 4
	case v.Method == autoscaling.BackupNone:
		return 3
	case v.Method == autoscaling.BackupDump:
		return 0
	case v.Group.Backup != nil:
		return 1
	}
	return 2
}
