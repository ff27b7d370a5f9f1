package builtin

import (
	"net/http"
	"strings"
	"time"

	"github.com/asctl/as/internal/sys/requestlog"
)

// statusClientLeft is recorded, as by nginx, for a request whose client left before there was a response.
const statusClientLeft = 499

// The reasons for which a client did not get a whole response.
const (
	reasonClientLeft = "the client left"
	reasonBrokenOff  = "the response was broken off"
)

// record adds the request to the node's recent ones, unless it is there.
func (x *exchange) record(status int, reason string) {
	if x.recorded {
		return
	}
	x.recorded = true
	duration := time.Since(x.begin)
	row := requestlog.Request{
		Time:     x.begin.Add(duration),
		Status:   status,
		Duration: duration,
		Wait:     x.heldFor + x.queuedFor,
		Reason:   reason,
		ID:       x.id,
	}
	x.pool.record(&row, x.request, x.route, x.tried)
}

// recordFailure records a request that got no response from a target.
func (x *exchange) recordFailure(status int, reason string) {
	isMalformed := status == http.StatusBadRequest
	if x.clientLeft() && !isMalformed {
		x.record(statusClientLeft, reasonClientLeft)
	} else {
		x.record(status, reason)
	}
}

// recordBrokenOff records a request of whose response the client has only a part.
func (x *exchange) recordBrokenOff(status int) {
	if x.clientLeft() {
		x.record(status, reasonClientLeft)
	} else {
		x.record(status, reasonBrokenOff)
	}
}

// record completes the row and adds it for the group of the last target that was tried. A request that reached no
// target belongs to each group of its route. Both may be nil.
func (p *pool) record(row *requestlog.Request, r *http.Request, to *route, tried *target) {
	row.Client, _ = p.forwarding.findClient(r)
	row.Method = r.Method
	row.Host = r.Host
	row.Path = pathAsSent(r)
	if tried != nil {
		row.Group = tried.settings.Load().group
		row.Instance = tried.key.instance
		p.node.recent.Add(row)
		return
	}
	if to == nil {
		return
	}
	groups := *to.groups.Load()
	for n := range groups {
		row.Group = groups[n].UID
		p.node.recent.Add(row)
	}
}

// pathAsSent returns the request's path, without the query and without the password that an absolute URL may have.
func pathAsSent(r *http.Request) string {
	path := r.RequestURI
	if !strings.HasPrefix(path, "/") {
		path = r.URL.Path
	}
	path, _, _ = strings.Cut(path, "?")
	path, _, _ = strings.Cut(path, "#")
	return path
}
