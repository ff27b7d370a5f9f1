package apply

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/internal/autoscaling"
)

// The server chooses the methods in package backups. This file foretells them for groups that it has not seen.

var methodTexts = map[autoscaling.BackupMethod]string{
	autoscaling.BackupDump:  "is backed up with the method dump, while it is in use",
	autoscaling.BackupStop:  "is backed up with the method stop: its writer is down for a moment each time",
	autoscaling.BackupFiles: "is backed up with the method files, as a live copy: a database in it may not restore",
	autoscaling.BackupNone:  "is not backed up: its method is none",
}

// noteMethods names the method of each volume that has none yet, or another.
func (c BackupCheck) noteMethods(p *BackupPlan) {
	for _, v := range c.usedVolumes() {
		method := c.methodOf(v)
		if text := methodTexts[method]; text != "" && string(method) != v.among(c.Volumes).GetBackupMethod() {
			p.note("%s %s", v, text)
		}
	}
}

// saver is a group that mounts a volume, with the method that it would have alone.
type saver struct {
	method    autoscaling.BackupMethod
	hasPolicy bool
}

func (s saver) rank() int {
	switch {
	case s.method == autoscaling.BackupDump:
		return 0
	case s.method == autoscaling.BackupNone:
		return 3
	case s.hasPolicy:
		return 1
	}
	return 2
}

// methodOf returns the method of a volume that some user has. Its writers decide, if there are any.
func (c BackupCheck) methodOf(v dataVolume) autoscaling.BackupMethod {
	var savers, writers []saver
	for _, u := range slices.Concat(c.Users, c.Others) {
		if !slices.Contains(u.volumes(), v) {
			continue
		}
		s := saver{u.methodFor(v), u.Group.Backup != nil}
		savers = append(savers, s)
		if u.writes(v) {
			writers = append(writers, s)
		}
	}
	if len(writers) > 0 {
		savers = writers
	}
	method := slices.MinFunc(savers, func(a, b saver) int { return cmp.Compare(a.rank(), b.rank()) }).method
	if len(writers) > 1 && method == autoscaling.BackupStop {
		return autoscaling.BackupFiles
	}
	return method
}

// writes reports whether the group writes one of its volumes between deploys.
func (u VolumeUser) writes(v dataVolume) bool {
	isTask := u.Group.GetRollout().GetPreDeploy().GetOwnCommand() && u.Group.GetMinSize() == 0
	isWritable := v.name == "" || slices.Contains(data.Written(u.Configuration), v.name)
	return isWritable && !isTask
}

func (u VolumeUser) methodFor(v dataVolume) autoscaling.BackupMethod {
	given := u.Group.Backup
	policy := autoscaling.BackupPolicy{Method: autoscaling.BackupMethod(given.GetMethod()), Dump: given.GetDump()}
	switch method := policy.MethodOrDefault(); {
	case method == autoscaling.BackupNone:
		return method
	case !u.Group.Exclusive, !u.writes(v):
		return autoscaling.BackupFiles
	case method != autoscaling.BackupDump:
		return method
	}
	switch dumped := u.dumpedMount(); {
	case dumped.Path == "":
		return autoscaling.BackupStop
	case u.volumeAt(dumped) == v:
		return autoscaling.BackupDump
	}
	return autoscaling.BackupFiles
}

// dumpedMount returns the mount whose data the group's dump has, or the zero value.
func (u VolumeUser) dumpedMount() (innermost data.Mount) {
	directory := u.Group.Backup.DumpPath
	written := slices.DeleteFunc(u.mounts(), func(m data.Mount) bool { return !u.writes(u.volumeAt(m)) })
	if directory == "" && len(written) == 1 {
		return written[0]
	}
	for _, m := range written {
		if strings.HasPrefix(path.Clean(directory)+"/", m.Path+"/") && len(m.Path) > len(innermost.Path) {
			innermost = m
		}
	}
	return innermost
}
