package haproxy

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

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
		ended := failed + max(0, begun-row.sum("srv_abrt")) // a response that is cut off also counts by its status
		if r.isTCP() {
			ended = max(failed, row.sum("stot"))
		}
		all[instance] = all[instance].Plus(autoscaling.TaskCounts{Ended: ended, Failed: failed})
	}
	return all
}

// awaited returns the instances that have an open request.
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

// bindsRequests reports whether the backend sends the same clients or paths to the same server. tables is the reply to
// "show table".
func (r reading) bindsRequests(tables string) bool {
	hasTable := strings.Contains(tables, "# table: "+r.backend.text("pxname")+",")
	return hasTable || r.sticky() || !slices.Contains(spreading, r.backend.text("algo"))
}
