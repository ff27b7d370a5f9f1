package translate

import (
	"cmp"
	"path"
	"slices"

	"github.com/distribution/reference"
	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// shrinkingImages are those of servers whose files shrink in normal use: a queue empties, or a log is rewritten.
var shrinkingImages = []string{"redis", "redis-stack", "redis-stack-server", "valkey", "valkey-bundle"}

// AllowUsualShrinking accepts each size of the backups of Redis and Valkey, unless x-as decides that. It needs state
// level 6, and follows UseDefaultDump.
func (s *Service) AllowUsualShrinking() {
	named, err := reference.ParseNormalizedNamed(s.Configuration.Image)
	if err != nil || !slices.Contains(shrinkingImages, path.Base(named.Name())) {
		return
	}
	policy := proto.CloneOf(cmp.Or(s.Group.Backup, &pb.BackupPolicy{}))
	policy.MayShrink = cmp.Or(policy.MayShrink, new(true))
	s.Group.Backup = policy
}
