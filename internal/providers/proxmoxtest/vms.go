package proxmoxtest

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"time"
)

func (v *VM) digest() string { return fmt.Sprintf("%.20x", sha256.Sum256(fmt.Append(nil, v.Config))) }

func readConfig(r *http.Request, v *VM) any {
	config := object{"digest": v.digest()}
	for key, value := range v.Config {
		config[key] = value
		if n, err := strconv.Atoi(value); err == nil && key != "memory" {
			config[key] = n
		}
	}
	if r.FormValue("current") != "1" {
		delete(config, v.deleting)
	}
	return config
}

// clone adds the machine to the pool only at its end. One that loses a race for the id fails in its task.
func (c *Cluster) clone(r *http.Request, template *VM) any {
	id := number(r.FormValue("newid"))
	target := cmp.Or(r.FormValue("target"), template.Node)
	exists := fmt.Sprintf("unable to create VM %d: config file already exists", id)
	switch other := c.VMs[id]; {
	case r.FormValue("pool") != Pool, c.Denied == "VM.Allocate":
		return refusal{status: http.StatusForbidden, reason: "Permission check failed"}
	case r.FormValue("storage") != "" && r.FormValue("full") != "1":
		return fail("parameter 'storage' not allowed for linked clones")
	case template.Config["lock"] != "":
		return fail("VM is locked (%s)", template.Config["lock"])
	case target != template.Node && !c.Shared:
		return fail("can't clone VM to node '%s' (VM uses local storage)", target)
	case other != nil && other.Config["lock"] == "clone":
		return c.begin(template.Node, "qmclone", template.ID, 0, func() string { return exists })
	case other != nil:
		return fail("%s", exists)
	}
	c.VMs[id] = &VM{ID: id, Node: template.Node, Config: map[string]string{"lock": "clone"}}
	own := map[string]string{"name": r.FormValue("name"), "description": r.FormValue("description")}
	return c.begin(template.Node, "qmclone", template.ID, c.CloneTime, func() string {
		if c.KillsClones {
			return "unexpected status"
		}
		if c.Full == Disks {
			delete(c.VMs, id)
			return "clone failed: unable to create image: qemu-img: Could not write qcow2 header: No space left on device"
		}
		v := c.Copy(template, id)
		v.Node = target
		maps.Copy(v.Config, own)
		c.Clones++
		return "OK"
	})
}

func (c *Cluster) configure(r *http.Request, v *VM) any {
	switch {
	case cmp.Or(r.FormValue("digest"), v.digest()) != v.digest():
		return fail("checksum mismatch (file change by other user?)")
	case v.Config["lock"] != "":
		return fail("VM is locked (%s)", v.Config["lock"])
	case r.Form.Has("args"):
		return fail("only root can set 'args' config")
	case r.Form.Has("tags") && c.Denied == "Sys.Modify": // as in a datacenter that restricts tags
		return forbid("/", "Sys.Modify for modifying tag")
	case strings.Contains(r.FormValue("tags"), "="):
		return badParameter("tags", "invalid format - invalid characters in tag")
	}
	r.Form.Del("digest")
	for key := range r.Form {
		volume, isISO := strings.CutSuffix(r.FormValue(key), ",media=cdrom")
		if isISO && c.ISOs[c.isoKey(v.Node, volume)] == nil {
			return fail("volume '%s' does not exist", volume)
		}
		v.Config[key] = r.FormValue(key)
	}
	return nil
}

// change begins a task that fails if the machine is locked or gone by its end.
func (c *Cluster) change(v *VM, kind string, effect func() string) string {
	const lockTimeout = 10 * time.Second
	wait := max(0, time.Until(v.heldUntil))
	id := c.begin(v.Node, kind, v.ID, min(wait, lockTimeout), func() string {
		if wait > lockTimeout {
			return fmt.Sprintf("can't lock file '/var/lock/qemu-server/lock-%d.conf' - got timeout", v.ID)
		}
		if c.VMs[v.ID] != v {
			return fmt.Sprintf("Configuration file 'nodes/%s/qemu-server/%d.conf' does not exist", v.Node, v.ID)
		}
		if lock := v.Config["lock"]; lock != "" {
			return "VM is locked (" + lock + ")"
		}
		return effect()
	})
	c.tasks[len(c.tasks)-1].lockTime = v.heldUntil
	return id
}

func (c *Cluster) resize(r *http.Request, v *VM) any {
	disk := r.FormValue("disk")
	size := r.FormValue("size")
	return c.change(v, "resize", func() string {
		volume, was, _ := strings.Cut(v.Config[disk], ",size=")
		if number(strings.TrimSuffix(size, "G")) < number(strings.TrimSuffix(was, "G")) {
			return "shrinking disks is not supported"
		}
		v.Config[disk] = volume + ",size=" + size
		return "OK"
	})
}

// power lets a shutdown that the guest ignores hold the machine's lock until its timeout.
func (c *Cluster) power(r *http.Request, v *VM) any {
	verb := r.PathValue("verb")
	overrules := r.FormValue("overrule-shutdown") == "1"
	timeout := time.Duration(cmp.Or(number(r.FormValue("timeout")), 60)) * time.Second
	if verb == "shutdown" && v.Halt == "paused" {
		return fail("VM is paused - cannot shutdown")
	}
	asksOnlyAgent := c.Nodes[v.Node].IsOld && strings.HasPrefix(v.Config["agent"], "1") // no guest here has one
	missesShutdown := v.IsDeaf || asksOnlyAgent
	return c.change(v, "qm"+verb, func() string {
		switch {
		case verb == "start":
			return c.boot(v)
		case verb == "shutdown" && missesShutdown:
			v.shutdown = time.Now().Add(timeout)
			return "VM quit/powerdown failed - got timeout"
		case time.Now().Before(v.shutdown) && !overrules:
			return fmt.Sprintf("can't lock file '/var/lock/qemu-server/lock-%d.conf' - got timeout", v.ID)
		}
		v.PowerOff()
		return "OK"
	})
}

func (c *Cluster) boot(v *VM) (status string) {
	if v.Runs() {
		return fmt.Sprintf("VM %d already running", v.ID)
	}
	if failure := c.Nodes[v.Node].StartError; failure != "" {
		return failure
	}
	v.Started = time.Now()
	v.Boots++
	c.logStart(v)
	if c.OnBoot != nil {
		c.OnBoot(v)
	}
	return "WARNINGS: 1"
}

func (c *Cluster) deleteDisks(r *http.Request, v *VM) any {
	if cmp.Or(r.FormValue("digest"), v.digest()) != v.digest() {
		return fail("checksum mismatch (file change by other user?)")
	}
	keys := strings.Split(r.FormValue("delete"), ",")
	return c.change(v, "qmconfig", func() string {
		for _, key := range keys {
			if c.DiskError != "" {
				v.deleting = key
				return fmt.Sprintf("400 Parameter verification failed. %s: unable to apply pending change %[1]s : %s", key, c.DiskError)
			}
			delete(v.Config, key)
		}
		return "OK"
	})
}

// destroy also succeeds if the disk stays.
func (c *Cluster) destroy(_ *http.Request, v *VM) any {
	switch {
	case v.Config["protection"] == "1":
		return fail("can't remove VM %d - protection mode enabled", v.ID)
	case v.Runs():
		return fail("VM %d is running - destroy failed", v.ID)
	}
	own := len(c.tasks)
	return c.change(v, "qmdestroy", func() string {
		if volume, _, _ := strings.Cut(v.Config["scsi0"], ","); c.DiskError != "" && volume != "" {
			c.LeftDisks++
			c.tasks[own].warning = fmt.Sprintf("Could not remove disk '%s', check manually: %s", volume, c.DiskError)
		}
		delete(c.VMs, v.ID)
		return "OK"
	})
}
