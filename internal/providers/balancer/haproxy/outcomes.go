package haproxy

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// outcomes returns what the servers of each instance have ended since the process began.
func (r reading) outcomes() map[string]autoscaling.TaskCounts {
	all := make(map[string]autoscaling.TaskCounts, len(r.rows))
	for _, row := range r.rows {
		instance, ours := instanceOf(row.text("svname"))
		if !ours {
			continue
		}
		failed := row.sum("hrsp_5xx", "eresp", "econ", "wredis")
		ended := failed + row.sum("hrsp_1xx", "hrsp_2xx", "hrsp_3xx", "hrsp_4xx", "hrsp_other")
		if r.isTCP() {
			ended = max(failed, row.sum("stot"))
		}
		all[instance] = all[instance].Plus(autoscaling.TaskCounts{Ended: ended, Failed: failed})
	}
	return all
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
