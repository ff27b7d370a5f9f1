package proxmoxtest

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"syscall"
	"time"
)

// The journal follows the server's sources, published logs of Proxmox nodes, and what QEMU and Linux print at each end.

// localZone is that of all nodes.
var localZone = time.FixedZone("", -5*60*60)

// entry is a line of a node's journal.
type entry struct {
	time       time.Time
	node, unit string
	text       string
}

func (v *VM) scope() string { return fmt.Sprint(v.ID, ".scope") }

// PowerOff ends the machine as its guest would.
func (v *VM) PowerOff() { v.exit("", "Deactivated successfully.") }

// KillForMemory ends the machine as the kernel of its node does.
func (v *VM) KillForMemory() { v.exit(" (unregistering)", "Failed with result 'oom-kill'.") }

// Kill sends the machine's QEMU a signal that ends it.
func (v *VM) Kill(signal syscall.Signal) {
	if signal != syscall.SIGTERM {
		v.exit(" (unregistering)", "Deactivated successfully.")
		return
	}
	v.log(v.scope(), "QEMU[1460]: kvm: terminating on signal 15 from pid 1000 (-bash)")
	v.PowerOff()
}

func (v *VM) exit(tapState, result string) {
	if !v.Runs() {
		return
	}
	v.Started = time.Time{}
	v.unplug(tapState)
	v.log(v.scope(), "systemd[1]: "+v.scope()+": "+result)
}

// LoseBridge takes the running machine off its bridge, as a restart of the node's network does.
func (v *VM) LoseBridge() {
	v.logPort("disabled")
	v.unplug("")
}

func (v *VM) logPort(state string) {
	v.log("", fmt.Sprintf("kernel: vmbr0: port 2(tap%di0) entered %s state", v.ID, state))
}

func (v *VM) unplug(tapState string) {
	if v.isOnBridge {
		v.log("", fmt.Sprintf("kernel: tap%di0%s: left allmulticast mode", v.ID, tapState))
		v.logPort("disabled")
	}
	v.isOnBridge = false
}

// BackUpStopped runs a QEMU without a guest for the backup of a machine that is off. Neither its start nor its end has a task.
func (c *Cluster) BackUpStopped(v *VM, d time.Duration) {
	v.Config["lock"] = "backup"
	v.Started = time.Now()
	v.Halt = "prelaunch"
	c.logStart(v)
	c.begin(v.Node, "vzdump", 0, d, func() string {
		v.PowerOff()
		v.Halt = ""
		delete(v.Config, "lock")
		return "OK"
	})
}

func (c *Cluster) logStart(v *VM) {
	v.isOnBridge = true
	v.journal = &c.journal
	v.log(v.scope(), "systemd[1]: Started "+v.scope()+".")
	v.logPort("disabled")
	v.log("", fmt.Sprintf("kernel: tap%di0: entered allmulticast mode", v.ID))
	v.logPort("forwarding")
}

func (v *VM) log(unit, text string) {
	if v.journal != nil {
		*v.journal = append(*v.journal, entry{time.Now(), v.Node, unit, text})
	}
}

// ForgetKernelLog leaves the journal as with Open vSwitch, for whose ports the kernel logs nothing.
func (c *Cluster) ForgetKernelLog() {
	c.journal = slices.DeleteFunc(c.journal, func(e entry) bool { return e.unit == "" })
}

func (c *Cluster) readJournal(r *http.Request) any {
	node := r.PathValue("node")
	if c.Denied == "Sys.Syslog" {
		return forbid("/nodes/"+node, c.Denied)
	}
	var lines []object
	for _, e := range c.journal {
		local := e.time.Add(c.ClockLead).In(localZone)
		date := local.Format(time.DateTime)
		isOfUnit := cmp.Or(r.FormValue("service"), e.unit) == e.unit
		isInPeriod := date >= r.FormValue("since") && date <= cmp.Or(r.FormValue("until"), date)
		hasArrived := time.Since(e.time) >= c.JournalLag
		if e.node == node && isOfUnit && isInPeriod && hasArrived {
			lines = append(lines, object{"n": len(lines) + 1, "t": local.Format("Jan 02 15:04:05 ") + node + " " + e.text})
		}
	}
	if len(lines) == 0 {
		return []object{{"n": 1, "t": "-- No entries --"}}
	}
	return lines
}
