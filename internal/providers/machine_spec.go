package providers

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// MachineSpec is everything that a provider needs to make one machine. The provider derives the platform's name of the
// machine from Instance, so that a second call for the same instance always finds the same machine.
type MachineSpec struct {
	Instance      string // the instance id, such as "i-0123456789abcdef0"
	Group         string // full resource name of the group
	Namespace     string `json:"-"` // of the group or the configuration; it may run only its own pushed images
	Zone          string
	Host          string            // one of HostLister's; empty if the provider has none
	InstanceType  string            `field:"instance_types"`
	Image         string            `field:"image"`
	Command       []string          `field:"command"`
	Args          []string          `field:"args"`
	Env           map[string]string `field:"env"`
	Secrets       map[string]Secret `field:"secret_env" json:",omitempty"` // more variables; see Variables
	CPUMillis     int32             `field:"cpu_millis"`                   // thousandths of a core; 0: no limit
	MemoryMiB     int32             `field:"memory_mib"`                   // 0: no limit
	BandwidthMbps int32             `field:"bandwidth_mbps"`
	Disks         []Disk            `field:"disks"`
	Ports         []int32           `field:"ports"`
	UserData      string            `field:"user_data"`
	Labels        map[string]string
	Token         string        // by which the machine identifies itself to the service; "": it has none
	StopTimeout   time.Duration // from the stop signal to the kill
	Config        []byte        // JSON object, checked by ValidateSpec
	// Version differs for each version of each configuration. It is empty for those from before state level 2.
	Version string
	// Warm is set for a launch into the warm pool. Providers that can do so name a file in AS_WARM_FILE, which reads
	// "true" until the first Resume and "false" from then on.
	Warm bool `json:",omitempty"`
	// PullSecret has USER:PASSWORD for the registry of Image, in Ensure and Prepare. The machine must not get it.
	PullSecret *Secret `field:"image_pull_secret" json:"-"`
	// Files are in the machine before it starts. Secrets has the values of secret ones, by path.
	Files []autoscaling.File `field:"files" json:"-"`
	// Network is that of the zone in the group; "": the provider chooses.
	Network string `json:"-"`
	// Address is the one that the state has for the instance, if the provider is an AddressOfferer.
	Address string `json:"-"`
	// Job is set if the machine runs one command to its end; see JobRunner.
	Job *JobSpec `json:",omitempty"`
	// SingleUse is set if the way in which the machine ends decides its success, so that every node must learn it.
	SingleUse bool `json:",omitempty"`
	// Exclusive is set for the instances and jobs of an exclusive group. What they write to a volume outlasts them, also
	// if only the image declares it; see VolumeKeeper.
	Exclusive bool `json:"-"`
	// Pooled is set for the instances and jobs of a group that has a pool of a load balancer.
	Pooled bool `json:"-"`
	// Hostname is that under which the machine's volumes were written. One in Config wins. Without either, a provider
	// with volumes takes the first 12 characters of Machine.ID.
	Hostname string `json:"-"`
	// ImageDigest is the image to launch in place of what the tag in Image names now; see ImageResolver. The tag counts
	// if others have moved it on the host, or if the digest cannot be had. With ExactImage it never does.
	ImageDigest string `json:"-"`
	ExactImage  bool   `json:"-"`
	// RenewImage is set if a refresh of all instances has asked for what the tag names in the registry.
	RenewImage bool `json:"-"`
	// Names is nil unless the machine's namespace has service names; see NameKeeper.
	Names *NameSpec `json:"-"`
	// TakenPorts are ports of the host on which the machine must not be published, even if they are free, in order.
	TakenPorts []uint16 `json:"-"`
}

// Disk is one disk of a machine.
type Disk struct {
	SizeGiB int32
	Type    string
}
