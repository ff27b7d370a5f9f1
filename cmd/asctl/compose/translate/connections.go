package translate

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The defaults of the servers. MySQL and MariaDB keep the administrator's connection on top of theirs.
const (
	mysqlConnections    = 151
	postgresConnections = 100
	postgresReserve     = 3 // for superusers
)

var (
	// settingsFile matches the paths of a server's configuration, and the options that name one.
	settingsFile = regexp.MustCompile(`postgresql[^/]*\.conf|^/etc/(mysql|my\.cnf)|config[-_]file|^--defaults-`)

	limitOption            = numberOption(`(?:--|-c ?)(?i:max[-_]connections)[ =]|-N ?`)
	superuserReserveOption = numberOption(`(?:--|-c ?)superuser[-_]reserved[-_]connections=`)
	roleReserveOption      = numberOption(`(?:--|-c ?)reserved[-_]connections=`)
)

// numberOption returns a function that finds the last value of an option in a command. One that is no number is 0.
func numberOption(spellings string) func(command string, otherwise int32) int32 {
	pattern := regexp.MustCompile(`^(?s:.*\s)?(?:` + spellings + `)(\S+)`)
	return func(command string, otherwise int32) int32 {
		match := pattern.FindStringSubmatch(command)
		if match == nil {
			return otherwise
		}
		n, err := strconv.ParseUint(match[1], 10, 19) // no server takes more
		if err != nil {
			return 0
		}
		return int32(n)
	}
}

// connectionLimit returns how many connections the official image of a database takes from any user; 0: unknown.
func (s *service) connectionLimit() int32 {
	name := imageName(s.Configuration.Image)
	image, isKnown := databaseImages[name]
	hasDefaultLimit := isKnown && strings.HasPrefix(name, "library/") && name != "library/redis"
	if !hasDefaultLimit || !s.runsServer(image) || len(s.Group.ServiceNames) == 0 {
		return 0
	}
	initArgs := s.variable("POSTGRES_INITDB_ARGS")
	command := strings.Join(s.compose.Command, " ")
	var limit, reserve int32
	if name == "library/postgres" {
		limit = postgresConnections
		reserve = superuserReserveOption(command, postgresReserve) + roleReserveOption(command, 0)
	} else {
		limit = mysqlConnections
	}
	if s.hasOwnSettings() || strings.Contains(initArgs, "max_connections") {
		limit = 0
	}
	return max(limitOption(command, limit)-reserve, 0)
}

// hasOwnSettings reports whether a configuration file or an init script may change the server's limit.
func (s *service) hasOwnSettings() bool {
	isSettings := func(f *pb.File) bool {
		return settingsFile.MatchString(f.Path) || strings.Contains(f.Content, "max_connections")
	}
	mountsSettings := slices.ContainsFunc(s.mounts, func(m mount) bool { return settingsFile.MatchString(m.target) })
	namesSettings := slices.ContainsFunc(s.compose.Command, settingsFile.MatchString)
	return mountsSettings || namesSettings || slices.ContainsFunc(s.Configuration.Files, isSettings)
}
