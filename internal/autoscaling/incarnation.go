package autoscaling

import (
	"crypto/sha256"
	"fmt"
	"strconv"
)

// NextIncarnation returns an incarnation that is later than all the former ones. It is a UUID of version 7, which starts
// with a time in milliseconds: now, or just after the latest former one if a clock was ahead then or is behind now. The
// rest comes from unique.
func NextIncarnation(now Time, unique UID, former ...UID) UID {
	ms := max(now.Std().UnixMilli(), 0)
	for _, f := range former {
		if then, ok := f.incarnationTime(); ok {
			ms = max(ms, then+1)
		}
	}
	b := sha256.Sum256([]byte(unique))
	b[0], b[2] = 0x70|b[0]&0x0f, 0x80|b[2]&0x3f // version and variant
	return UID(fmt.Sprintf("%08x-%04x-%x-%x-%x", ms>>16, ms&0xffff, b[:2], b[2:4], b[4:10]))
}

// Ordered reports whether u is an incarnation with a place in the order. Those of older releases are random.
func (u UID) Ordered() bool {
	_, ok := u.incarnationTime()
	return ok
}

// Replaces reports whether u is a later incarnation than other, of the same cluster. Random ones are earlier than all
// ordered ones, and none of them is later than another.
func (u UID) Replaces(other UID) bool {
	return u != other && u.Ordered() && (!other.Ordered() || u > other)
}

// BeganAfter reports whether the incarnation is known to have begun at or after that time.
func (u UID) BeganAfter(t Time) bool {
	ms, ok := u.incarnationTime()
	return ok && ms >= t.Std().UnixMilli()
}

func (u UID) incarnationTime() (ms int64, ok bool) {
	if len(u) != 36 || u[8] != '-' || u[13:15] != "-7" {
		return 0, false
	}
	n, err := strconv.ParseUint(string(u[:8]+u[9:13]), 16, 48)
	return int64(n), err == nil
}
