package translate

import (
	"cmp"
	"net/url"
	"path"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/dumps"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// redisDefaults returns the defaults for an image that works like the official ones. obstacle rules a dump out, or is "".
func (s *service) redisDefaults(obstacle string) (d Database) {
	options, unreadable := readRedisOptions(s.Configuration, s.Secrets)
	if s.compose.Environment["VALKEY_EXTRA_FLAGS"] != nil {
		options = nil
		unreadable = "it has VALKEY_EXTRA_FLAGS"
	}
	if !options.savesNothing() {
		d = s.databaseIn(redisImage.dataPath, s.redisDirectory(options))
	}
	d.dumpBackup, d.DumpObstacle = s.redisDump(options, cmp.Or(unreadable, obstacle))
	return d
}

func (s *service) redisDirectory(options redisOptions) string {
	directory := options.last("--dir")
	if path.IsAbs(directory) {
		return directory
	}
	return path.Join(cmp.Or(s.compose.WorkingDir, redisImage.dataPath), directory)
}

// redisDump completes x-as.group.backup for Redis and Valkey, so that no backup stops them, or says why it cannot.
func (s *service) redisDump(options redisOptions, obstacle string) (*pb.BackupPolicy, string) {
	policy := proto.CloneOf(cmp.Or(s.givenBackup, &pb.BackupPolicy{}))
	wantsDump := policy.Method == string(autoscaling.BackupDump)
	hasOtherMethod := policy.Method != "" && !wantsDump
	if hasOtherMethod || len(policy.Dump)+len(policy.Restore) > 0 {
		return nil, ""
	}
	policy.DumpPath = cmp.Or(policy.DumpPath, s.dumpPath(redisImage.dataPath, s.redisDirectory(options)))
	if policy.DumpPath == "" {
		obstacle = cmp.Or(obstacle, "no single volume has its directory")
	}
	writesElsewhere := func(m mount) bool { return !m.readOnly && path.Clean(m.target) != policy.DumpPath }
	switch {
	case wantsDump:
	case obstacle != "":
		return nil, obstacle
	case options.savesNothing() && !slices.ContainsFunc(s.mounts, writesElsewhere):
		policy.Method = string(autoscaling.BackupNone)
		policy.DumpPath = ""
		return policy, ""
	}
	policy.Method = string(autoscaling.BackupDump)
	policy.Dump = dumps.Redis.PolicyDump()
	policy.Restore = dumps.Redis.Restore()
	return policy, ""
}

// hiddenLogin returns an obstacle if the workers log in otherwise than the scripts would, or "". The image then has
// settings of its own.
func (s *service) hiddenLogin() string {
	options, _ := readRedisOptions(s.Configuration, s.Secrets)
	knowsPassword := options.last("--requirepass") != "" || s.variable("REDISCLI_AUTH") != ""
	differs := func(u *url.URL) bool {
		_, hasPassword := u.User.Password()
		isPlain := u.Scheme == "redis" && cmp.Or(u.User.Username(), "default") == "default"
		isSamePort := cmp.Or(u.Port(), "6379") == cmp.Or(options.last("--port"), "6379")
		return !isPlain || !isSamePort || hasPassword && !knowsPassword
	}
	if slices.ContainsFunc(s.queueURLs, differs) {
		return "its command does not show the login that its workers use"
	}
	return ""
}
