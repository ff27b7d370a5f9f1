package proxmoxtest

import (
	"maps"
	"net/http"
	"time"
)

func (c *Cluster) permissions(r *http.Request) any {
	rights := object{}
	if r.FormValue("path") == "/pool/"+Pool && c.Denied != "VM.Audit" {
		rights["VM.Audit"] = 1
	}
	return object{r.FormValue("path"): rights}
}

func (c *Cluster) certificates(*http.Request) any {
	return []object{{"filename": "pve-root-ca.pem", "fingerprint": c.Authority}}
}

func (c *Cluster) status(*http.Request) any {
	online := 0
	for _, node := range c.Nodes {
		online += asNumber(!node.Offline)
	}
	return []object{{"type": "cluster", "quorate": asNumber(2*online > len(c.Nodes))}}
}

func (c *Cluster) nodeStatus(r *http.Request) any {
	node := r.PathValue("node")
	if c.Denied == "Sys.Audit" {
		return forbid("/nodes/"+node, c.Denied)
	}
	return object{"uptime": int(time.Since(c.Nodes[node].Booted).Seconds())}
}

func (c *Cluster) nodeVersion(r *http.Request) any {
	if c.Nodes[r.PathValue("node")].IsOld {
		return object{"release": "8.3", "version": "8.3.0"}
	}
	return object{"release": "8.4", "version": "8.4.1"}
}

func (c *Cluster) nextID(r *http.Request) any {
	id := r.FormValue("vmid")
	if c.VMs[number(id)] != nil {
		return badParameter("vmid", "VM "+id+" already exists")
	}
	return id
}

func (v *VM) status() object {
	s := object{"vmid": v.ID, "name": v.Config["name"], "status": "stopped", "template": number(v.Config["template"])}
	if v.Runs() {
		s["status"] = "running"
		s["uptime"] = int(time.Since(v.Started).Seconds())
		s["cpu"] = v.CPU
		s["netin"] = v.NetworkIn * int(time.Since(v.Started).Seconds())
		s["netout"] = v.NetworkOut * int(time.Since(v.Started).Seconds())
	}
	s["qmpstatus"] = s["status"]
	if v.Runs() && v.Boots == 0 { // for a backup
		s["qmpstatus"] = "prelaunch"
	}
	if v.Runs() && v.Halt != "" {
		s["qmpstatus"] = v.Halt
	}
	if lock := v.Config["lock"]; lock != "" {
		s["lock"] = lock
	}
	return s
}

func (c *Cluster) listVMs(r *http.Request) any {
	all := []object{}
	for _, v := range c.VMs {
		if c.sees(v) && v.Node == r.PathValue("node") {
			status := v.status()
			if r.FormValue("full") != "1" { // only that asks QEMU
				delete(status, "qmpstatus")
			}
			all = append(all, status)
		}
	}
	return all
}

// ReportNow has the next overview renew the statistics.
func (c *Cluster) ReportNow() { c.reported = time.Time{} }

// report renews the statistics if they are due.
func (c *Cluster) report() {
	if c.StatisticsHang || time.Since(c.reported) < statisticsPause {
		return
	}
	c.reported = time.Now()
	for _, v := range c.VMs {
		v.statistics = v.status()
		v.statistics["maxcpu"] = max(1, number(v.Config["cores"]))
		delete(v.statistics, "lock")
		v.statistics["status"] = v.statistics["qmpstatus"]
		delete(v.statistics, "qmpstatus")
	}
}

func (c *Cluster) resources(*http.Request) any {
	c.report()
	var all []object
	for name, node := range c.Nodes {
		entry := object{"type": "node", "node": name, "status": "online"}
		storageStatus := "available"
		if node.Offline {
			entry["status"] = "offline"
			storageStatus = "unknown"
		} else if node.HasNoStatistics {
			entry["status"] = "unknown"
			storageStatus = "unknown"
		} else if c.Denied != "Sys.Audit" {
			maps.Copy(entry, object{"maxcpu": 8, "maxmem": node.MemoryMiB << 20, "uptime": int(time.Since(node.Booted).Seconds())})
		}
		all = append(all, entry)
		if c.Denied == "Datastore.Audit" {
			continue
		}
		for _, storage := range []string{Disks, Seeds} {
			all = append(all, object{
				"type": "storage", "node": name, "storage": storage, "status": storageStatus,
				"shared": asNumber(c.Shared), "disk": 1 << 30, "maxdisk": 1 << 40,
			})
		}
	}
	for _, v := range c.VMs {
		entry := object{"type": "qemu", "node": v.Node, "vmid": v.ID, "status": "unknown"}
		if !c.Nodes[v.Node].Offline {
			maps.Copy(entry, v.statistics)
		}
		for _, key := range []string{"lock", "tags"} {
			if value := v.Config[key]; value != "" {
				entry[key] = value
			}
		}
		if c.sees(v) {
			all = append(all, entry)
		}
	}
	return all
}
