package overload

import "time"

// Memory is how far back a Recent counts.
const Memory = 10 * time.Second

const memorySeconds = int64(Memory / time.Second)

// Recent counts the events of the last seconds. The zero value has none.
type Recent struct {
	buckets [memorySeconds]struct{ second, count int64 }
}

// Add counts n events.
func (r *Recent) Add(now time.Time, n int64) {
	second := now.Unix()
	bucket := &r.buckets[uint64(second)%uint64(memorySeconds)]
	if bucket.second != second {
		bucket.second = second
		bucket.count = 0
	}
	bucket.count += n
}

// Sum returns the events of the last span, which is at most Memory. The current second counts as a whole one.
func (r *Recent) Sum(now time.Time, span time.Duration) int64 {
	var sum int64
	second := now.Unix()
	for _, bucket := range r.buckets {
		age := second - bucket.second
		if age >= 0 && age < int64(span/time.Second) {
			sum += bucket.count
		}
	}
	return sum
}
