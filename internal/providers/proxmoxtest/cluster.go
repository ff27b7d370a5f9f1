// Package proxmoxtest is a fake of the API of Proxmox VE 8.4, as a token for one pool sees it. Its responses and error
// texts follow those of a real server with one node. What concerns several nodes follows the server's sources.
package proxmoxtest

import (
	"crypto/rand"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

// What a new cluster has. Each node has its own template.
const (
	Token    = user + "=0e6c53a1-fake-4c1e-9d0a-6a41d3b1f7c2"
	Pool     = "as"
	Template = "debian-13"
	Disks    = "disks"
	Seeds    = "as-seeds"

	user = "as@pve!as"
	// statisticsPause is the time between the reports from which /cluster/resources takes names, power and usage.
	statisticsPause = 10 * time.Second
)

// Cluster is the state of the fake.
type Cluster struct {
	Token     string
	Authority string
	Nodes     map[string]*Node
	VMs       map[int]*VM
	ISOs      map[string][]byte // by NODE/VOLUME; a shared storage has no node
	Shared    bool              // both storages
	Full      string            // a storage in which writes fail, although its statistics do not show it
	Denied    string            // a right that the token lacks
	Requests  int
	Clones    int // that have succeeded
	// TaskTime is how long a task takes, and CloneTime how much longer that of a clone does.
	TaskTime, CloneTime time.Duration
	// ClockLead is by how much the dates of responses and listed tasks are ahead.
	ClockLead time.Duration
	// DiskError is why disks cannot be deleted. LeftDisks counts those that have outlived their machines.
	DiskError string
	LeftDisks int
	// KillsClones ends each clone as a kill of its process does.
	KillsClones bool
	// StatisticsHang keeps the last report, as Proxmox does for five minutes while pvestatd waits for a storage.
	StatisticsHang bool
	// JournalLag is how long a line takes to reach the journal.
	JournalLag time.Duration
	// OnBoot is called when a machine starts. It may be nil.
	OnBoot func(*VM)

	tasks    []*task
	running  []*task
	reported time.Time
	journal  []entry
}

// Node is a member of the cluster.
type Node struct {
	Offline         bool
	MemoryMiB       int
	Booted          time.Time
	HasNoStatistics bool   // as just after its boot
	StartError      string // why no machine starts there
	IsOld           bool   // it has release 8.3, which sends the shutdown of a machine with the option agent only to that
}

// VM is a virtual machine or a template.
type VM struct {
	ID      int
	Node    string
	Pool    string
	Config  map[string]string
	Started time.Time // zero: it is off
	Boots   int
	CPU     float64 // 1: all cores are busy
	IsDeaf  bool    // it ignores a shutdown
	Halt    string  // why QEMU does not run its guest, such as "io-error"

	NetworkIn, NetworkOut int // bytes per second, since its start

	shutdown   time.Time // when the last request that it has ignored times out
	heldUntil  time.Time // when a task frees its lock file
	deleting   string    // the key of a disk whose deletion is pending
	isOnBridge bool
	statistics object
	journal    *[]entry // nil until a task has started it
}

// Runs reports whether the machine has power.
func (v *VM) Runs() bool { return !v.Started.IsZero() }

// Machines returns the VMs that are no templates, by id.
func (c *Cluster) Machines() (machines []*VM) {
	for _, id := range slices.Sorted(maps.Keys(c.VMs)) {
		if c.VMs[id].Config["template"] == "" {
			machines = append(machines, c.VMs[id])
		}
	}
	return machines
}

// Copy adds a stopped copy of the machine, as a clone or the restore of a backup does.
func (c *Cluster) Copy(v *VM, id int) *VM {
	copied := &VM{ID: id, Node: v.Node, Pool: v.Pool, Config: maps.Clone(v.Config), IsDeaf: v.IsDeaf}
	copied.Config["vmgenid"] = rand.Text()
	delete(copied.Config, "template")
	c.VMs[id] = copied
	return copied
}

// Reboot shuts the machine down and starts it again after a pause, as the button of the web interface does.
func (c *Cluster) Reboot(v *VM, pause time.Duration) {
	v.PowerOff()
	c.begin(v.Node, "qmreboot", v.ID, pause, func() string {
		c.begin(v.Node, "qmstart", v.ID, 0, func() string { return c.boot(v) })
		return "OK"
	})
}

// AsRoot powers the machine off in a task of root, such as qmshutdown, qmrollback or qmrestore.
func (c *Cluster) AsRoot(kind string, v *VM) {
	v.PowerOff()
	if kind == "qmrollback" || kind == "qmrestore" {
		v.Config["vmgenid"] = rand.Text()
	}
	c.RootTask(kind, v, "OK")
}

// RootTask adds a task of root that has no effect, and ends with the status.
func (c *Cluster) RootTask(kind string, v *VM, status string) {
	id := c.begin(v.Node, kind, v.ID, 0, func() string { return status })
	c.tasks[len(c.tasks)-1].id = strings.Replace(id, user, "root@pam", 1)
}

// Backup locks the machine for a while, in a job for several. If its node goes offline meanwhile, the lock stays.
func (c *Cluster) Backup(v *VM, d time.Duration) {
	v.Config["lock"] = "backup"
	c.begin(v.Node, "vzdump", 0, d, func() string {
		delete(v.Config, "lock")
		return "OK"
	})
}

// HoldLockFile runs a task that holds the machine's lock file, and writes no lock into its configuration, as move_vm_disk
// and clone_vm of the server's PVE/API2/Qemu.pm do.
func (c *Cluster) HoldLockFile(kind string, v *VM, d time.Duration) {
	v.heldUntil = time.Now().Add(d)
	c.begin(v.Node, kind, v.ID, d-c.TaskTime, func() string { return "OK" })
}

// Seed returns the ISO image in the machine's drive, or nil.
func (c *Cluster) Seed(v *VM) []byte {
	for _, value := range v.Config {
		if volume, ok := strings.CutSuffix(value, ",media=cdrom"); ok && strings.HasPrefix(volume, Seeds) {
			return c.ISOs[c.isoKey(v.Node, volume)]
		}
	}
	return nil
}

var addressInSeed = regexp.MustCompile(` address: ([\d.]+)/`)

// Address returns the address that the machine's seed gives it, or "".
func (c *Cluster) Address(v *VM) string {
	if found := addressInSeed.FindSubmatch(c.Seed(v)); found != nil {
		return string(found[1])
	}
	return ""
}

func (c *Cluster) isoKey(node, volume string) string {
	if c.Shared {
		return "/" + volume
	}
	return node + "/" + volume
}

func (c *Cluster) sees(v *VM) bool { return v != nil && v.Pool == Pool && c.Denied != "VM.Audit" }
