package autoscaling

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// DefaultCapabilities are those that Docker gives each container. A configuration can get no other.
var DefaultCapabilities = []string{
	"AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "NET_RAW",
	"SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
}

// TmpfsSyntax describes what ValidTmpfs accepts.
const TmpfsSyntax = "PATH or PATH:OPTIONS, with an absolute path outside /.as, " +
	"and options such as size=64m,mode=1777,uid=1000,exec"

// tmpfsOption leaves out the flags of mount, such as bind, that could reach beyond the container.
var tmpfsOption = regexp.MustCompile(
	`^(r[ow]|(no)?(exec|suid)|nodev|(no|rel|strict)atime|(size|mode|uid|gid|nr_inodes|nr_blocks)=\d+[kKmMgG%]?)$`)

// ValidTmpfs reports whether a container may have the file system in memory that the entry describes.
func ValidTmpfs(entry string) bool {
	target, options, _ := strings.Cut(entry, ":")
	isUnknown := func(option string) bool { return option != "" && !tmpfsOption.MatchString(option) }
	if !path.IsAbs(target) || slices.ContainsFunc(strings.Split(options, ","), isUnknown) {
		return false
	}
	return path.Clean(target) != "/" && !PathsOverlap(path.Clean(target), "/.as")
}
