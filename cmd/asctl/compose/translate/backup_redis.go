package translate

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/volumes/dumps"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const redisData = "/data"

var (
	redisServer = regexp.MustCompile(`^(\S*/)?(redis|valkey)-server$`)
	valkeyImage = regexp.MustCompile(`(^|/)valkey/valkey([:@]|$)`)
	// redisObstacle matches the options that may keep the scripts from logging in, or from replicating.
	redisObstacle = regexp.MustCompile(`^--(include|aclfile|user|rename-command|tls-port|(replica|slave)of|cluster-enabled|sentinel)$`)
)

// redisOptions has the words that follow each option of a server's command.
type redisOptions map[string][]string

// translateRedisBackup completes x-as.group.backup for Redis and Valkey, so that no backup stops them.
func (s *service) translateRedisBackup() {
	policy := proto.CloneOf(cmp.Or(s.givenBackup, &pb.BackupPolicy{}))
	wantsDump := policy.Method == string(autoscaling.BackupDump)
	hasOtherMethod := policy.Method != "" && !wantsDump
	if hasOtherMethod || len(policy.Dump)+len(policy.Restore) > 0 || s.Once {
		return
	}
	options, obstacle := s.readRedisOptions()
	directory := cmp.Or(strings.Join(options["--dir"], " "), s.compose.WorkingDir, redisData)
	policy.DumpPath = cmp.Or(policy.DumpPath, s.dumpPath(redisData, directory))
	if policy.DumpPath == "" {
		obstacle = cmp.Or(obstacle, "no single volume has its directory")
	}
	writesElsewhere := func(m mount) bool { return !m.readOnly && path.Clean(m.target) != policy.DumpPath }
	switch {
	case wantsDump:
	case obstacle != "":
		s.DumpObstacle = obstacle
		return
	case options.savesNothing() && !slices.ContainsFunc(s.mounts, writesElsewhere):
		policy.Method = string(autoscaling.BackupNone)
		policy.DumpPath = ""
		s.useDumpPolicy(policy)
		return
	}
	policy.Method = string(autoscaling.BackupDump)
	policy.Dump = dumps.Redis.PolicyDump()
	policy.Restore = dumps.Redis.Restore()
	s.useDumpPolicy(policy)
}

// readRedisOptions returns the server's options, or why the file does not show how the scripts can log in.
func (s *service) readRedisOptions() (_ redisOptions, obstacle string) {
	image := s.Configuration.Image
	if libraryName(image) != "redis" && !valkeyImage.MatchString(image) {
		return nil, "its image is not the official one"
	}
	if s.compose.Environment["VALKEY_EXTRA_FLAGS"] != nil {
		return nil, "it has VALKEY_EXTRA_FLAGS"
	}
	words, isPlain := redisArguments(s.Configuration)
	if !isPlain {
		return nil, "a script starts it"
	}
	options := redisOptions{}
	var name string
	for _, word := range words {
		switch {
		case strings.HasPrefix(word, "--"): // the server also takes an option and its value in one word
			fields := strings.Fields(word)
			name = fields[0]
			options[name] = append(options[name], fields[1:]...)
		case name == "":
			return nil, "it has a configuration file"
		default:
			options[name] = append(options[name], word)
		}
		if redisObstacle.MatchString(name) {
			return nil, "it has the option " + name
		}
	}
	return options, ""
}

// redisArguments returns the words behind the server's name. It reports false unless the dump's script reads the same.
func redisArguments(c *pb.Configuration) (_ []string, isPlain bool) {
	words := slices.Concat(c.Command, c.Args)
	if len(words) == 3 && words[1] == "-c" {
		lines := commandLines(c)
		oneLine := strings.TrimRight(strings.ReplaceAll(words[2], "\\\n", ""), "\n")
		if len(lines) != 1 || strings.ContainsAny(oneLine, ";&|<>\n") {
			return nil, false
		}
		words = slices.DeleteFunc(slices.Clone(lines[0].words), func(word string) bool { return word == "exec" })
	}
	if len(words) == 0 || strings.HasPrefix(words[0], "-") {
		return words, true
	}
	return words[1:], redisServer.MatchString(words[0])
}

// savesNothing reports whether the server writes no file. A variable of its shell may have further options.
func (o redisOptions) savesNothing() bool {
	hasVariable := strings.Count(fmt.Sprint(o), "$") > strings.Count(fmt.Sprint(o["--requirepass"]), "$")
	appends := slices.ContainsFunc(o["--appendonly"], func(value string) bool { return value != "no" })
	return slices.Equal(o["--save"], []string{""}) && !appends && !hasVariable
}
