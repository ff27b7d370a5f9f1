package proxmoxtest

import (
	"fmt"
	"net/http"
	"time"
)

// The journal follows the server's sources and published logs of Proxmox nodes. It has not been compared with a server.

func (v *VM) scope() string { return fmt.Sprint(v.ID, ".scope") }

// KillForMemory ends the machine as the kernel of its node does.
func (c *Cluster) KillForMemory(v *VM) {
	v.PowerOff()
	c.log(v, v.scope()+": Failed with result 'oom-kill'.")
}

func (c *Cluster) log(v *VM, message string) {
	key := v.Node + "/" + v.scope()
	line := fmt.Sprintf("%s %s systemd[1]: %s", time.Now().Format(time.Stamp), v.Node, message)
	c.journal[key] = append(c.journal[key], object{"n": len(c.journal[key]) + 1, "t": line})
}

func (c *Cluster) readJournal(r *http.Request) any {
	node := r.PathValue("node")
	if c.Denied == "Sys.Syslog" {
		return forbid("/nodes/"+node, c.Denied)
	}
	if lines := c.journal[node+"/"+r.FormValue("service")]; len(lines) > 0 {
		return lines
	}
	return []object{{"n": 1, "t": "no content"}}
}
