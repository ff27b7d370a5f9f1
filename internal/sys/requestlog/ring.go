package requestlog

import "iter"

// ring has the newest entries that were added to it.
type ring struct {
	entries   []entry
	next      int   // the index that is written next
	newest    int64 // the time of the last entry, in Unix nanoseconds
	lostUntil int64 // the ring has all entries after this time
}

func (r *ring) add(sequence uint64, request *Request) {
	e := &r.entries[r.next]
	r.lostUntil = max(r.lostUntil, e.time)
	e.set(sequence, request)
	r.newest = e.time
	r.next = (r.next + 1) % len(r.entries)
}

// newestFirst yields the entries that are in use.
func (r *ring) newestFirst() iter.Seq[*entry] {
	return func(yield func(*entry) bool) {
		for age := 1; age <= len(r.entries); age++ {
			e := &r.entries[(r.next-age+len(r.entries))%len(r.entries)]
			if e.sequence == 0 || !yield(e) {
				return
			}
		}
	}
}
