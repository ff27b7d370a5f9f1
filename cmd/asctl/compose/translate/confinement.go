package translate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/dumps"
)

// ConfinementKeys are the keys of providerConfig that translateConfinement sets.
var ConfinementKeys = []string{"readOnly", "tmpfs", "capDrop", "capAdd", "noNewPrivileges"}

// translateConfinement translates the Compose keys that restrict a container: cap_drop, cap_add, security_opt, read_only and
// tmpfs. It must run after the service's mounts and files have been translated.
func (s *service) translateConfinement() {
	s.translateCapabilities()
	s.translateSecurityOptions()
	s.translateReadOnly()
}

// translateCapabilities never gives a container more than Docker's defaults.
func (s *service) translateCapabilities() {
	added := capabilities(s.compose.CapAdd)
	var drops, exceptions []string
	for _, name := range capabilities(s.compose.CapDrop) {
		switch {
		case name == "ALL" && slices.Contains(added, "ALL"): // Docker lets cap_add win
		case name == "ALL", slices.Contains(autoscaling.DefaultCapabilities, name):
			drops = append(drops, name)
		default:
			s.warn(at("cap_drop"), "cap_drop of %s changes nothing: no container of AS has it", name)
		}
	}
	for _, name := range added {
		if slices.Contains(autoscaling.DefaultCapabilities, name) {
			exceptions = append(exceptions, name)
		} else {
			s.warn(at("cap_add"), "cap_add of %s is ignored: a container gets at most Docker's default capabilities", name)
		}
	}
	if slices.Contains(added, "NET_RAW") {
		s.warn(at("cap_add"), "cap_add of NET_RAW is ignored on hosts with private ports, where no container has it")
	}
	if drops != nil {
		s.settings["capDrop"] = anyList(drops)
	}
	if drops != nil && exceptions != nil {
		s.settings["capAdd"] = anyList(exceptions)
	}
}

// allowRedisDump exempts DAC_OVERRIDE from cap_drop for a Redis that starts as root and is backed up by a dump. The dump and the
// restore run as root, and need that capability for the files of the server, which has switched to its own user.
func (s *service) allowRedisDump() {
	const needed = "DAC_OVERRIDE"
	policy := cmp.Or(s.AsRedis, &s.Database).dumpBackup
	isDumped := dumps.Of(policy.GetDump()) == dumps.Redis && !s.scales() && s.Overlap != AnyOverlap
	user, _, _ := strings.Cut(s.compose.User, ":")
	settings := s.Configuration.GetProviderConfig().GetFields()
	drops := settings["capDrop"].GetListValue().AsSlice()
	added := settings["capAdd"].GetListValue()
	isDropped := (slices.Contains(drops, "ALL") || slices.Contains(drops, needed)) && !slices.Contains(added.AsSlice(), needed)
	if !isDumped || !isDropped || !slices.Contains([]string{"", "root", "0"}, user) {
		return
	}
	names := slices.Concat([]*structpb.Value{structpb.NewStringValue(needed)}, added.GetValues())
	settings["capAdd"] = structpb.NewListValue(&structpb.ListValue{Values: names})
	s.warn(at("cap_drop"), "root keeps %s, since backups and restores run as root, and use the server's files: "+
		"to do without it, set user to the server's, such as redis or valkey", needed)
}

// capabilities returns the names in one of the spellings that Docker accepts.
func capabilities(written []string) (names []string) {
	for _, name := range written {
		names = append(names, strings.TrimPrefix(strings.ToUpper(name), "CAP_"))
	}
	return sortedSet(names)
}

func (s *service) translateSecurityOptions() {
	for _, option := range s.compose.SecurityOpt {
		switch strings.Replace(option, "=", ":", 1) {
		case "no-new-privileges", "no-new-privileges:true":
			s.settings["noNewPrivileges"] = true
		case "no-new-privileges:false":
		default:
			s.warn(at("security_opt"), "security_opt is ignored, apart from no-new-privileges: the container has Docker's defaults")
		}
	}
}

// translateReadOnly gives a tmpfs only to a read-only container. In another, it could hide the files that AS copies.
func (s *service) translateReadOnly() {
	entries := slices.Clone(s.compose.Tmpfs)
	tmpfsAt := at("tmpfs")
	for _, v := range s.compose.Volumes {
		if v.Type == types.VolumeTypeTmpfs {
			entries = append(entries, tmpfsEntry(v))
			tmpfsAt = at("volumes", v.Target)
		}
	}
	for _, entry := range entries {
		target, _, _ := strings.Cut(entry, ":")
		s.tmpfsPaths = append(s.tmpfsPaths, target)
	}
	obstacle := s.obstacleToReadOnly(entries)
	if s.compose.ReadOnly && obstacle == "" {
		s.settings["readOnly"] = true
		if len(entries) > 0 {
			s.settings["tmpfs"] = anyList(entries)
		}
		return
	}
	if s.compose.ReadOnly {
		s.warn(at("read_only"), "read_only is ignored, so the container can write its own files: %s", obstacle)
	}
	if len(entries) > 0 {
		s.warn(tmpfsAt, "tmpfs is ignored unless read_only is in effect: the files go to the container's disk")
	}
}

// obstacleToReadOnly returns why a read-only container would lack a file, or a path that it may write, or "".
func (s *service) obstacleToReadOnly(tmpfs []string) string {
	invalid := slices.IndexFunc(tmpfs, func(entry string) bool { return !autoscaling.ValidTmpfs(entry) })
	switch {
	case len(s.Configuration.Files) > 0:
		return "Docker copies no configs, secrets or bound files into a read-only container"
	case len(s.AnonymousPaths) > 0:
		return "add " + s.AnonymousPaths[0] + " to x-as.disposablePaths"
	case invalid >= 0:
		return fmt.Sprintf("tmpfs %q must be %s", tmpfs[invalid], autoscaling.TmpfsSyntax)
	}
	return ""
}

// tmpfsEntry returns a mount of type tmpfs in the syntax of the key tmpfs.
func tmpfsEntry(v types.ServiceVolumeConfig) string {
	var options []string
	if v.ReadOnly {
		options = append(options, "ro")
	}
	if v.Tmpfs != nil && v.Tmpfs.Size > 0 {
		options = append(options, fmt.Sprintf("size=%d", v.Tmpfs.Size))
	}
	if v.Tmpfs != nil && v.Tmpfs.Mode > 0 {
		options = append(options, fmt.Sprintf("mode=%o", v.Tmpfs.Mode))
	}
	return strings.TrimSuffix(v.Target+":"+strings.Join(options, ","), ":")
}
