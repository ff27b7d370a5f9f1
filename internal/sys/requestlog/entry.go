package requestlog

import (
	"fmt"
	"net/netip"
	"strings"
	"time"
)

// The texts of an entry, in the order in which they are stored.
const (
	textGroup = iota
	textInstance
	textMethod
	textHost
	textPath
	textReason
	textCount
)

// The bytes that are kept of each text. No uid or id of an instance is longer than maxID.
const (
	maxID     = 64
	maxMethod = 16
	maxHost   = 100
	maxPath   = 256
	maxReason = 80
)

var textLimits = [textCount]int{maxID, maxID, maxMethod, maxHost, maxPath, maxReason}

// entry is a Request without pointers. Its texts follow each other, so that a usual request writes few cache lines.
type entry struct {
	sequence  uint64 // 0: the entry is unused
	time      int64  // Unix nanoseconds
	duration  time.Duration
	wait      time.Duration
	id        ID
	client    [16]byte
	status    int16
	hasClient bool
	isCut     [textCount]bool
	bounds    [textCount + 1]uint16 // text n is texts[bounds[n]:bounds[n+1]]
	texts     [2*maxID + maxMethod + maxHost + maxPath + maxReason]byte
}

func (e *entry) set(sequence uint64, r *Request) {
	e.sequence = sequence
	e.time = r.Time.UnixNano()
	e.duration = r.Duration
	e.wait = r.Wait
	e.id = r.ID
	e.client = r.Client.As16()
	e.hasClient = r.Client.IsValid()
	e.status = int16(r.Status)
	end := 0
	for n, text := range [textCount]string{r.Group, r.Instance, r.Method, r.Host, r.Path, r.Reason} {
		end += copy(e.texts[end:end+textLimits[n]], text)
		e.bounds[n+1] = uint16(end)
		e.isCut[n] = len(text) > textLimits[n]
	}
}

func (e *entry) text(n int) []byte { return e.texts[e.bounds[n]:e.bounds[n+1]] }

func (e *entry) request() Request {
	r := Request{
		Group:    string(e.text(textGroup)),
		Time:     time.Unix(0, e.time),
		Method:   e.printable(textMethod),
		Host:     e.printable(textHost),
		Path:     e.printable(textPath),
		Status:   int(e.status),
		Duration: e.duration,
		Wait:     e.wait,
		Instance: string(e.text(textInstance)),
		Reason:   string(e.text(textReason)),
		ID:       e.id,
	}
	if e.hasClient {
		r.Client = netip.AddrFrom16(e.client).Unmap()
	}
	return r
}

// printable returns a client's text as one word of printable ASCII, with an ellipsis if it was cut.
func (e *entry) printable(n int) string {
	var text strings.Builder
	for _, b := range e.text(n) {
		if b > ' ' && b <= '~' {
			text.WriteByte(b)
		} else {
			fmt.Fprintf(&text, "%%%02X", b)
		}
	}
	if e.isCut[n] {
		text.WriteString("…")
	}
	return text.String()
}
