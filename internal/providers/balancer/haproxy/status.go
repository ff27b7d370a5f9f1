package haproxy

import (
	"encoding/csv"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/providers"
)

// tableStart starts the reply to "show stat".
const tableStart = "# pxname,"

// Values of the column "type".
const (
	typeFrontend = "0"
	typeBackend  = "1"
	typeServer   = "2"
)

// parseTable returns the rows of the reply to "show stat". Each is a function that returns a field by its name.
func parseTable(reply string) ([]row, error) {
	start := strings.Index(reply, tableStart)
	if start < 0 {
		return nil, fmt.Errorf("haproxy replies %q instead of statistics", complaintIn(reply))
	}
	r := csv.NewReader(strings.NewReader(reply[start+len("# "):]))
	r.LazyQuotes = true
	all, err := r.ReadAll()
	if err != nil || len(all) == 0 {
		return nil, err
	}
	columns := map[string]int{}
	for n, name := range all[0] {
		columns[name] = n
	}
	var rows []row
	for _, fields := range all[1:] {
		rows = append(rows, row{columns, fields})
	}
	return rows, nil
}

type row struct {
	columns map[string]int
	fields  []string
}

func (r row) text(name string) string {
	if n, ok := r.columns[name]; ok {
		return r.fields[n]
	}
	return ""
}

func (r row) number(name string) uint64 {
	n, _ := strconv.ParseUint(r.text(name), 10, 64) // empty: 0
	return n
}

// open returns the requests of a server: those that it has and those that wait for it.
func (r row) open() int32 { return int32(r.number("scur") + r.number("qcur")) }

func (r row) inMaintenance() bool { return strings.HasPrefix(r.text("status"), "MAINT") }

// targetStatus is the status of a target in one process.
type targetStatus struct {
	target         target
	failsByTimeout bool
	providers.TargetStatus
}

// statuses returns the targets that a process has. A server in maintenance that is not in the set is about to be deleted.
func (r reading) statuses(set map[target]server, old leftover) (statuses []targetStatus) {
	drains := map[string]bool{}
	for t, s := range set {
		drains[t.instance] = drains[t.instance] || s.mode == drain
	}
	counted := map[string]bool{} // old processes are counted by instance
	for _, row := range r.rows {
		instance, ours := instanceOf(row.text("svname"))
		address, _ := netip.ParseAddrPort(row.text("addr")) // of a server that another program changed
		t := target{instance, address}
		wanted, known := set[t]
		if !ours || row.inMaintenance() && !known {
			continue
		}
		s := providers.TargetStatus{Instance: instance, Health: providers.TargetUnknown, Drain: wanted.mode == drain}
		if !row.inMaintenance() {
			s.Health, s.Message = healthOf(row.text)
		}
		s.OpenRequests = row.open()
		if !counted[instance] {
			s.OpenRequests += old.openAt(instance, drains[instance])
		}
		counted[instance] = true
		statuses = append(statuses, targetStatus{t, s.Health == providers.TargetUnhealthy && row.timedOut(), s})
	}
	return statuses
}

// traffic returns the counts of the backend. It has no requests in mode tcp, only sessions. Its sessions include those in
// queues.
func (r reading) traffic(old leftover) providers.Traffic {
	b := r.backend
	t := providers.Traffic{Requests: b.number("req_tot"), Errors: b.number("hrsp_5xx"), Open: int64(b.number("scur"))}
	t.Awaited = r.awaited()
	t.IsTCP = r.isTCP()
	if r.isTCP() {
		t.Requests, t.Errors = b.number("stot"), b.number("econ")
	}
	for _, open := range old.open {
		t.Open += int64(open)
	}
	return t
}

// healthOf returns the result of the last check. A server that is down although its last check passed waits for the
// first check since it was put into service.
func healthOf(field func(string) string) (providers.TargetHealth, string) {
	check := strings.TrimPrefix(field("check_status"), "* ") // a check is running
	switch {
	case check == "" || check == "INI":
		return providers.TargetUnknown, ""
	case !strings.HasPrefix(field("status"), "DOWN"):
		return providers.TargetHealthy, ""
	case strings.Contains(check, "OK"): // L4OK, L6OK, L7OK, L7OKC
		return providers.TargetUnknown, ""
	}
	words := []string{field("check_desc"), field("check_code"), field("last_chk")}
	return providers.TargetUnhealthy, strings.Join(slices.DeleteFunc(words, func(w string) bool { return w == "" }), ", ")
}

// merge returns one status for each instance in several processes. A target that one process reaches is healthy: the
// network between another process and the target is broken, and a new instance would not repair it.
func merge(all [][]targetStatus) []providers.TargetStatus {
	var merged []providers.TargetStatus // one for each target
	places := map[target]int{}
	for _, s := range slices.Concat(all...) {
		n, known := places[s.target]
		if !known {
			places[s.target] = len(merged)
			merged = append(merged, s.TargetStatus)
			continue
		}
		m := &merged[n]
		m.OpenRequests += s.OpenRequests
		if m.Health.WorseThan(s.Health) {
			m.Health, m.Message = s.Health, s.Message
		}
	}
	return providers.StatusOfInstances(merged)
}
