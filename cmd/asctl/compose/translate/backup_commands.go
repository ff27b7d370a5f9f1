package translate

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

var (
	// obstacleOption matches the options that move a server's files or its socket, or keep the scripts from logging in.
	obstacleOption = regexp.MustCompile(`^-[DX]|data[-_]?dir|waldir|home[-_]dir|^--socket|^--defaults-|` +
		`skip[-_](networking|grant)|listen[-_]addresses='*$|(^|=)(peer|ident)$`)
	// versionedData matches the data directory of PostgreSQL 18 and later, and the directory above it.
	versionedData = regexp.MustCompile(`^/var/lib/postgresql/\d+(/docker)?$`)
)

// UseDefaultDump says whether the group gets the default commands of its image, if that has any. They need an exclusive
// group. What x-as sets stays in either case.
func (s *Service) UseDefaultDump(use bool) {
	s.Group.Backup = s.givenBackup
	if use {
		s.Group.Backup = cmp.Or(s.dumpBackup, s.givenBackup)
	}
}

// sqlDump completes x-as.group.backup for the image of PostgreSQL or MySQL. It returns nil if the scripts cannot work.
func (s *service) sqlDump(image databaseImage) *pb.BackupPolicy {
	const dump = string(autoscaling.BackupDump)
	policy := proto.CloneOf(cmp.Or(s.givenBackup, &pb.BackupPolicy{}))
	policy.Method = cmp.Or(policy.Method, dump)
	policy.DumpPath = cmp.Or(policy.DumpPath, s.dumpPath(image.dataPath, s.variable(image.dataVariable)))
	if policy.Method != dump || policy.DumpPath == "" || !s.allowsLogin(image) {
		return nil
	}
	if len(policy.Dump) > 0 && len(policy.Restore) == 0 {
		s.warn(at("x-as", "group", "backup"), "backup has its own dump, and the default restore reads only SQL that "+
			"creates its databases: set restore too, or test it with `asctl volume restore --to`")
	}
	if len(policy.Dump) == 0 {
		policy.Dump = image.database.PolicyDump()
	}
	if len(policy.Restore) == 0 {
		policy.Restore = image.database.Restore()
	}
	return policy
}

// runsServer reports whether the image's entry point starts the server.
func (s *service) runsServer(image databaseImage) bool {
	if s.Once || s.compose.Entrypoint != nil {
		return false
	}
	args := s.compose.Command
	return len(args) == 0 || strings.HasPrefix(args[0], "-") || slices.Contains(image.servers, args[0])
}

// allowsLogin reports whether the scripts can use the server as its administrator, also after a start without data.
func (s *service) allowsLogin(image databaseImage) bool {
	isSet := func(name string) bool { return s.variable(name) != "" || s.variable(name+"_FILE") != "" }
	options := append(strings.Fields(s.variable("POSTGRES_INITDB_ARGS")), s.compose.Command...)
	hasObstacle := slices.ContainsFunc(image.obstacles, isSet) || slices.ContainsFunc(options, obstacleOption.MatchString)
	return slices.ContainsFunc(image.logins, isSet) && !hasObstacle
}

func (s *service) variable(name string) string { return valueOf(s.compose.Environment[name]) }

// dumpPath returns a path in the volume with the server's data, or "" unless one volume has all of it. It is never the
// value of a variable, which may be a secret. usual is the image's directory, and moved another one or "".
func (s *service) dumpPath(usual, moved string) string {
	data := usual
	targets := []string{usual}
	for _, m := range s.mounts {
		target := path.Clean(m.target)
		targets = append(targets, target)
		if versionedData.MatchString(target) {
			data = target
		}
	}
	data = path.Clean(cmp.Or(moved, data))
	var deepest string
	for _, target := range sortedSet(targets) {
		switch {
		case strings.HasPrefix(target, data+"/"):
			return ""
		case strings.HasPrefix(data+"/", target+"/"):
			deepest = target
		}
	}
	if s.isDisposable(deepest) {
		return ""
	}
	return deepest
}
