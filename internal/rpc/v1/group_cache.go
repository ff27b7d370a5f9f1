package v1

import (
	"hash/maphash"
	"sync/atomic"

	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// groupCache keeps the responses to GetGroup, which callers poll far more often than groups
// change. A response is used again only if everything that it is made of is the same, so the
// cache never changes a result and nothing has to invalidate it.
type groupCache struct {
	seed  maphash.Seed
	slots [4096]atomic.Pointer[cachedGroup] // a group replaces the one in its slot
}

type cachedGroup struct {
	shown    shownGroup
	response *rpc.Prepared[*pb.Group]
}

// largestCached bounds the bytes of an encoded group in the cache.
const largestCached = 2 << 10

func newGroupCache() *groupCache { return &groupCache{seed: maphash.MakeSeed()} }

func (c *groupCache) response(shown shownGroup) (*rpc.Prepared[*pb.Group], error) {
	slot := &c.slots[maphash.String(c.seed, string(shown.record.UID))%uint64(len(c.slots))]
	if cached := slot.Load(); cached != nil && cached.shown == shown {
		return cached.response, nil
	}
	response, err := rpc.Prepare(shown.message())
	if err == nil && response.Size() <= largestCached {
		slot.Store(&cachedGroup{shown, response})
	}
	return response, err
}
