package builtin

import (
	"errors"
	"net/http"
	"sync"
)

// Bytes of heap and stack.
const (
	requestCost = 64 << 10  // goroutines, the buffers of two connections, and one for the response
	tcpCost     = 16 << 10  // a waiting connection in mode tcp
	fieldCost   = 128       // an entry in a map of headers, without its text
	trailerCost = 256 << 10 // the most that HTTP/2 accepts after a body
)

// maxFields bounds the headers and announced trailers of a request.
const maxFields = 1000

var errNoMemory = errors.New("the node is at its limit of memory for requests")

// budget bounds the memory of requests, and divides it among their groups.
type budget struct {
	limit int64

	mu      sync.Mutex
	used    int64
	byGroup map[string]int64
}

// claim is memory that was taken from a budget. The zero value has none.
type claim struct {
	budget *budget
	group  string
	bytes  int64
}

// take lets a group have three times what it leaves to the others. The last eighth is for groups that have little, so
// that several flooded groups do not use it up either.
func (b *budget) take(group string, bytes int64) (claim, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	share, free := b.byGroup[group]+bytes, b.limit-b.used-bytes
	isFair := share/3 <= free-b.limit/8
	isSmall := share <= b.limit/256 && free >= 0
	if !isFair && !isSmall {
		return claim{}, false
	}
	if b.byGroup == nil {
		b.byGroup = map[string]int64{}
	}
	b.byGroup[group], b.used = share, b.used+bytes
	return claim{b, group, bytes}, true
}

func (c claim) release() {
	b := c.budget
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used -= c.bytes
	if b.byGroup[c.group] -= c.bytes; b.byGroup[c.group] == 0 {
		delete(b.byGroup, c.group)
	}
}

// headCost returns the memory of a request's parsed line and headers, and the number of its fields.
func headCost(r *http.Request) (bytes int64, fields int) {
	text := len(r.Method) + len(r.Host) + len(r.RequestURI) + len(r.URL.Path)
	for _, header := range [...]http.Header{r.Header, r.Trailer} {
		for name, values := range header {
			fields += max(len(values), 1)
			text += len(name)
			for _, value := range values {
				text += len(value)
			}
		}
	}
	return int64(text + fields*fieldCost), fields
}

// bodyCost returns the most memory that a request's body takes. HTTP/2 buffers a window of it without being asked.
func bodyCost(r *http.Request) (bytes int64) {
	if r.ContentLength != 0 {
		bytes = copyBuffer
	}
	if r.ProtoMajor != 2 {
		return bytes
	}
	if r.Trailer != nil {
		bytes += trailerCost
	}
	if r.ContentLength < 0 {
		return bytes + streamWindow
	}
	return bytes + min(r.ContentLength, streamWindow)
}
