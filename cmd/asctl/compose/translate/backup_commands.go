package translate

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/distribution/reference"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/volumes/dumps"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// databaseImage describes the official image of a database.
type databaseImage struct {
	database dumps.Database
	// servers are the commands for which its entry point initializes an empty volume.
	servers []string
	// logins are variables of which it needs one to do so. With one of obstacles, the scripts cannot work.
	logins, obstacles []string
	// dataPath lies in the image's VOLUME. The variable dataVariable moves the data.
	dataPath, dataVariable string
}

var databaseImages = map[string]databaseImage{
	"postgres": {
		database:  dumps.Postgres,
		servers:   []string{"postgres"},
		logins:    []string{"POSTGRES_PASSWORD", "POSTGRES_HOST_AUTH_METHOD"},
		obstacles: []string{"POSTGRES_INITDB_WALDIR"},
		dataPath:  "/var/lib/postgresql/data", dataVariable: "PGDATA",
	},
	"mysql": {
		database:  dumps.MySQL,
		servers:   []string{"mysqld"},
		logins:    []string{"MYSQL_ROOT_PASSWORD", "MYSQL_ALLOW_EMPTY_PASSWORD"},
		obstacles: []string{"MYSQL_RANDOM_ROOT_PASSWORD", "MYSQL_ONETIME_PASSWORD"},
		dataPath:  "/var/lib/mysql",
	},
	"mariadb": {
		database: dumps.MySQL,
		servers:  []string{"mariadbd", "mysqld"},
		logins: []string{
			"MARIADB_ROOT_PASSWORD", "MARIADB_ALLOW_EMPTY_ROOT_PASSWORD", "MYSQL_ROOT_PASSWORD", "MYSQL_ALLOW_EMPTY_PASSWORD",
		},
		obstacles: []string{"MARIADB_RANDOM_ROOT_PASSWORD", "MYSQL_RANDOM_ROOT_PASSWORD", "MARIADB_MASTER_HOST"},
		dataPath:  "/var/lib/mysql",
	},
}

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

// translateBackup completes x-as.group.backup for the official image of a database.
func (s *service) translateBackup() {
	const dump = string(autoscaling.BackupDump)
	s.givenBackup = s.Group.Backup
	if s.isRedis() {
		s.translateRedisBackup()
		return
	}
	policy := proto.CloneOf(cmp.Or(s.givenBackup, &pb.BackupPolicy{}))
	policy.Method = cmp.Or(policy.Method, dump)
	image, isKnown := databaseImages[libraryName(s.Configuration.Image)]
	if !isKnown || policy.Method != dump || !s.runsServer(image) || !s.allowsLogin(image) {
		return
	}
	policy.DumpPath = cmp.Or(policy.DumpPath, s.dumpPath(image.dataPath, s.variable(image.dataVariable)))
	if policy.DumpPath == "" {
		return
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
	s.useDumpPolicy(policy)
}

func (s *service) useDumpPolicy(policy *pb.BackupPolicy) {
	s.dumpBackup = policy
	s.UseDefaultDump(s.Group.Exclusive)
}

// libraryName returns the short name of an official image, also in a mirror, or "".
func libraryName(image string) string {
	named, err := reference.ParseNormalizedNamed(image)
	if err != nil || strings.HasPrefix(image, autoscaling.PushedImageDomain) {
		return ""
	}
	_, name, _ := strings.Cut(named.Name(), "/library/")
	return name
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
