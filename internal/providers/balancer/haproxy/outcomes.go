package haproxy

import (
	"slices"
	"strings"
)

// An instance can pass its health check and still fail its requests. The leader finds such an instance by comparing its
// failures with those of its peers. This file takes what that needs from a reading: the statistics of one backend in one
// HAProxy process, with a row for each server.

// answered returns, by instance, the responses below 500 that were not cut off.
func (r reading) answered() map[string]uint64 {
	all := make(map[string]uint64, len(r.rows))
	for _, row := range r.rows {
		if instance, ours := instanceOf(row.text("svname")); ours {
			begun := row.sum("hrsp_1xx", "hrsp_2xx", "hrsp_3xx", "hrsp_4xx", "hrsp_other")
			all[instance] += uint64(max(0, begun-row.sum("srv_abrt")))
		}
	}
	return all
}

// awaited returns the open requests of each instance. One that hangs ends no request, so its counts alone look idle.
func (r reading) awaited() map[string]int32 {
	open := map[string]int32{}
	for _, row := range r.rows {
		if instance, ours := instanceOf(row.text("svname")); ours && row.open() > 0 && !r.isTCP() {
			open[instance] += row.open()
		}
	}
	return open
}

func (r row) sum(names ...string) (sum int64) {
	for _, name := range names {
		sum += int64(r.number(name))
	}
	return sum
}

// spreading are the algorithms whose choice of a server does not depend on the request. HAProxy 2.6 has no name for random.
var spreading = []string{"roundrobin", "static-rr", "leastconn", "first", "random", "unknown"}

// bindsRequests reports whether the backend sends the same clients or paths to the same server. Then an instance's
// failures may be due to its requests, and it is not replaced for them. Only the configuration s shows whether the backend
// uses the stick table of another section. If that is nil, each table of a peers section is taken to be used.
func (r reading) bindsRequests(s *section) bool {
	isShared := func(table string) bool { return strings.Contains(table, "/") }
	switch {
	case r.sticky(), slices.Contains(r.tables, r.backend.text("pxname")), !slices.Contains(spreading, r.backend.text("algo")):
		return true
	case s == nil:
		return slices.ContainsFunc(r.tables, isShared)
	}
	return s.sticks
}
