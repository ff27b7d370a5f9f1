package proxmoxtest

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// task is a change in the background.
type task struct {
	id, node, kind string
	vmid           int
	start, end     time.Time
	effect         func() (status string) // at the end
	status         string                 // "": it runs
	warning        string                 // in its log
	lockTime       time.Time              // until which it waits for a lock file
	isForgotten    bool
}

// begin returns the id of a new task, which takes longer than others by extra.
func (c *Cluster) begin(node, kind string, vmid int, extra time.Duration, effect func() string) string {
	now := time.Now()
	t := &task{node: node, kind: kind, vmid: vmid, start: now, end: now.Add(c.TaskTime + extra), effect: effect}
	t.id = fmt.Sprintf("UPID:%s:%08X:00000000:%08X:%s:%d:%s:", node, len(c.tasks), now.Unix(), kind, vmid, user)
	c.tasks = append(c.tasks, t)
	c.running = append(c.running, t)
	return t.id
}

// advance ends the tasks that are due. Those of a node that is offline have no effect.
func (c *Cluster) advance() {
	for _, t := range c.running {
		if c.Nodes[t.node].Offline {
			t.status = "unexpected status"
		} else if !time.Now().Before(t.end) {
			t.status = t.effect()
		}
	}
	c.running = slices.DeleteFunc(c.running, func(t *task) bool { return t.status != "" })
}

// ForgetTasks empties the history, as its rotation does.
func (c *Cluster) ForgetTasks() {
	for _, t := range c.tasks {
		t.isForgotten = t.status != ""
	}
}

func (c *Cluster) readTask(r *http.Request) any {
	n := slices.IndexFunc(c.tasks, func(t *task) bool { return t.id == r.PathValue("id") })
	switch {
	case n < 0:
		return badParameter("upid", "no such task")
	case r.PathValue("part") == "log" && time.Now().Before(c.tasks[n].lockTime):
		return []object{{"n": 1, "t": "trying to acquire lock..."}}
	case r.PathValue("part") == "log" && c.tasks[n].warning != "":
		return []object{{"n": 1, "t": c.tasks[n].warning}}
	case r.PathValue("part") == "log":
		return []object{{"n": 1, "t": "TASK ERROR: " + c.tasks[n].status}}
	case c.tasks[n].status == "":
		return object{"status": "running"}
	}
	return object{"status": "stopped", "exitstatus": c.tasks[n].status}
}

func (c *Cluster) listTasks(r *http.Request) any {
	from := c.tasks
	if r.FormValue("source") == "active" {
		from = c.running
	}
	vmid := number(r.FormValue("vmid"))
	found := []object{}
	for _, t := range slices.Backward(from) {
		if cmp.Or(vmid, t.vmid) != t.vmid || t.node != r.PathValue("node") || cmp.Or(r.FormValue("typefilter"), t.kind) != t.kind {
			continue
		}
		isTooNew := r.Form.Has("until") && t.start.Add(c.ClockLead).Unix() > int64(number(r.FormValue("until")))
		if t.isForgotten || isTooNew {
			continue
		}
		entry := object{"upid": t.id, "type": t.kind, "starttime": t.start.Add(c.ClockLead).Unix(), "status": cmp.Or(t.status, "RUNNING")}
		entry["id"] = fmt.Sprint(t.vmid)
		if t.status != "" {
			entry["endtime"] = t.end.Add(c.ClockLead).Unix()
		}
		found = append(found, entry)
	}
	limit := cmp.Or(number(r.FormValue("limit")), 50)
	return found[:min(limit, len(found))]
}
