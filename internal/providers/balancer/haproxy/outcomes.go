package haproxy

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// An instance can pass its health check and still fail its requests. The leader finds such an instance by comparing its
// failures with those of its peers. This file takes what that needs from a reading: the statistics of one backend in one
// HAProxy process, with a row for each server.

// outcomes returns, by instance, how many requests have ended and failed since the HAProxy process started. Failures are 5xx
// responses, response errors, connection errors and redispatches. In mode tcp it counts connections.
func (r reading) outcomes() map[string]autoscaling.TaskCounts {
	all := make(map[string]autoscaling.TaskCounts, len(r.rows))
	for _, row := range r.rows {
		instance, ours := instanceOf(row.text("svname"))
		if !ours {
			continue
		}
		failed := row.sum("hrsp_5xx", "eresp", "econ", "wredis")
		begun := row.sum("hrsp_1xx", "hrsp_2xx", "hrsp_3xx", "hrsp_4xx", "hrsp_other")
		ended := failed + max(0, begun-row.sum("srv_abrt")) // a cut-off response is in both failed and begun
		if r.isTCP() {
			ended = max(failed, row.sum("stot"))
		}
		all[instance] = all[instance].Plus(autoscaling.TaskCounts{Ended: ended, Failed: failed})
	}
	return all
}

// awaited returns the instances that have an open request. One that hangs ends no request, so its counts alone look idle.
func (r reading) awaited() (instances []string) {
	for _, row := range r.rows {
		if instance, ours := instanceOf(row.text("svname")); ours && row.open() > 0 && !r.isTCP() {
			instances = append(instances, instance)
		}
	}
	return instances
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
// failures may be due to its requests, and it is not replaced for them. tables is the reply to "show table" (stick tables).
func (r reading) bindsRequests(tables string) bool {
	hasTable := strings.Contains(tables, "# table: "+r.backend.text("pxname")+",")
	return hasTable || r.sticky() || !slices.Contains(spreading, r.backend.text("algo"))
}
