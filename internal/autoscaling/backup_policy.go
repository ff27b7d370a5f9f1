package autoscaling

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

// BackupMethod is how a volume is saved.
type BackupMethod string

// The methods of a backup.
const (
	BackupDump  BackupMethod = "dump"  // the output of a command in the instance
	BackupStop  BackupMethod = "stop"  // the files, while their writer is stopped
	BackupFiles BackupMethod = "files" // the files, while they are in use
	BackupNone  BackupMethod = "none"
)

// BackupPolicy says how a group's volumes are saved. Each zero field has a default.
type BackupPolicy struct {
	Method   BackupMethod `cbor:"1,keyasint,omitempty"`
	Cron     string       `cbor:"2,keyasint,omitempty"`
	TimeZone string       `cbor:"3,keyasint,omitempty"`
	Keep     *BackupKeep  `cbor:"4,keyasint,omitempty"`
	Dump     []string     `cbor:"5,keyasint,omitempty" text:"verbatim"`
	Restore  []string     `cbor:"6,keyasint,omitempty" text:"verbatim"`
	// DumpPath lies in the volume whose data the dump has.
	DumpPath string `cbor:"7,keyasint,omitempty"`
	// Try says whether dumps get trial restores; nil: they do.
	Try *bool `cbor:"8,keyasint,omitempty"`
	// MayShrink says whether each size is accepted; nil: it is not.
	MayShrink *bool `cbor:"9,keyasint,omitempty"`
}

// BackupKeep says which backups stay: all of some hours, and the last ones of some days, weeks and months.
type BackupKeep struct {
	Hours   int32 `cbor:"1,keyasint,omitempty"`
	Daily   int32 `cbor:"2,keyasint,omitempty"`
	Weekly  int32 `cbor:"3,keyasint,omitempty"`
	Monthly int32 `cbor:"4,keyasint,omitempty"`
}

const maxBackupsKept = 10000

// BackupOrDefault returns the group's policy, or the zero one.
func (g *GroupSpec) BackupOrDefault() BackupPolicy { return *cmp.Or(g.Backup, &BackupPolicy{}) }

// KeepOrDefault returns which backups stay.
func (p BackupPolicy) KeepOrDefault() BackupKeep {
	return *cmp.Or(p.Keep, &BackupKeep{Hours: 48, Daily: 7, Weekly: 4, Monthly: 6})
}

// HasTrials reports whether dumps are restored for a test without a request.
func (p BackupPolicy) HasTrials() bool { return p.Try == nil || *p.Try }

// AcceptsAnySize reports whether no backup counts as shrunk.
func (p BackupPolicy) AcceptsAnySize() bool { return p.MayShrink != nil && *p.MayShrink }

// MethodOrDefault returns the method of a volume's only writer, if that is exclusive.
func (p BackupPolicy) MethodOrDefault() BackupMethod {
	if len(p.Dump) > 0 {
		return cmp.Or(p.Method, BackupDump)
	}
	return cmp.Or(p.Method, BackupStop)
}

func checkBackup(g *GroupSpec) error {
	p := g.Backup
	if p == nil {
		return nil
	}
	switch {
	case !slices.Contains([]BackupMethod{"", BackupDump, BackupStop, BackupFiles, BackupNone}, p.Method):
		return FieldErrorf("backup.method", "is %q, and must be dump, stop, files or none", p.Method)
	case p.Method == BackupDump && len(p.Dump) == 0:
		return FieldErrorf("backup.dump", "is required with the method dump")
	case len(p.Dump) > 0 && len(p.Restore) == 0:
		return FieldErrorf("backup.restore", "is required with dump: it is the command that reads the dump back")
	case p.DumpPath != "" && !path.IsAbs(p.DumpPath):
		return FieldErrorf("backup.dump_path", "is %q, and must be an absolute path", p.DumpPath)
	case p.KeepOrDefault() == BackupKeep{}:
		return FieldErrorf("backup.keep", "would keep only the newest backup: set hours, daily, weekly or monthly")
	}
	keep := p.KeepOrDefault()
	return first(
		checkBackupSchedule(p),
		checkLength("backup.dump_path", p.DumpPath, 0, 4096),
		checkBackupCommand("backup.dump", p.Dump),
		checkBackupCommand("backup.restore", p.Restore),
		checkRange("backup.keep.hours", keep.Hours, 0, maxBackupsKept),
		checkRange("backup.keep.daily", keep.Daily, 0, maxBackupsKept),
		checkRange("backup.keep.weekly", keep.Weekly, 0, maxBackupsKept),
		checkRange("backup.keep.monthly", keep.Monthly, 0, maxBackupsKept),
	)
}

func checkBackupCommand(field string, command []string) error {
	if len(command) > 0 && command[0] == "" {
		return FieldErrorf(field, "must start with the name of a program")
	}
	return first(checkArguments(field, command), checkLength(field, strings.Join(command, " "), 0, maxCommandBytes))
}

func checkBackupSchedule(p *BackupPolicy) error {
	if _, err := ParseZone(p.TimeZone); err != nil {
		return FieldErrorf("backup.time_zone", "%v", err)
	}
	if _, err := ParseCron(p.Cron, p.TimeZone); err != nil && p.Cron != "" {
		return FieldErrorf("backup.cron", "%v", err)
	}
	return nil
}
