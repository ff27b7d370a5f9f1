package translate

import (
	"cmp"
	"path"
	"slices"

	"github.com/distribution/reference"
	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

var redisImages = []string{"redis", "redis-stack", "redis-stack-server", "valkey", "valkey-bundle"}

// hasRedisName reports whether the image is one of Redis or Valkey, by whichever publisher.
func (s *Service) hasRedisName() bool {
	named, err := reference.ParseNormalizedNamed(s.Configuration.Image)
	return err == nil && slices.Contains(redisImages, path.Base(named.Name()))
}

// AllowUsualShrinking accepts each size of the backups of Redis and Valkey, unless x-as decides that: a queue
// empties, or a log is rewritten. It follows UseDefaultDump.
func (s *Service) AllowUsualShrinking() {
	if !s.IsRedis {
		return
	}
	policy := proto.CloneOf(cmp.Or(s.Group.Backup, &pb.BackupPolicy{}))
	policy.MayShrink = cmp.Or(policy.MayShrink, new(true))
	s.Group.Backup = policy
}
