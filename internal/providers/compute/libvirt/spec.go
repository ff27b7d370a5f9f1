package libvirt

import (
	"path"
	"time"

	"libvirt.org/go/libvirtxml"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/seed"
)

// UsedFields implements providers.FieldUser.
func (p *Provider) UsedFields() []string {
	return []string{"image", "cpu_millis", "memory_mib", "bandwidth_mbps", "disks", "ports", "user_data"}
}

// quotaPeriod is the time in microseconds over which a limit of the CPU is averaged.
const quotaPeriod = 100_000

// extras are the provider_config of a configuration. A virtual machine with a kernel boots it directly.
type extras struct {
	Kernel  string `json:"kernel"`  // volume in the pool
	Initrd  string `json:"initrd"`  // volume in the pool
	Cmdline string `json:"cmdline"` // of the kernel
	Machine string `json:"machine"` // such as q35, instead of the hypervisor's default
}

// ValidateSpec checks what can be checked without the hosts.
func (p *Provider) ValidateSpec(spec providers.MachineSpec) error {
	x, err := extrasOf(spec)
	switch {
	case err != nil:
		return err
	case spec.MemoryMiB == 0:
		return invalid("memory_mib: a virtual machine needs memory")
	case spec.Image == "" && x.Kernel == "":
		return invalid("image: a virtual machine needs an image, or a kernel in provider_config")
	case x.Kernel == "" && (x.Initrd != "" || x.Cmdline != ""):
		return invalid("provider_config: initrd and cmdline need a kernel")
	}
	if len(spec.Disks) > maxDisks {
		return invalid("disks: a virtual machine gets at most %d", maxDisks)
	}
	for n, disk := range spec.Disks {
		if disk.Type != "" {
			return invalid("disks[%d].type: all disks are in the storage pool of the provider", n)
		}
	}
	for _, volume := range []string{spec.Image, x.Kernel, x.Initrd} {
		if volume != path.Clean("/" + volume)[1:] || path.Base("/"+volume) != volume && volume != "" {
			return invalid("%q must be the name of a volume in the storage pool", volume)
		}
	}
	return nil
}

func invalid(format string, args ...any) error {
	return providers.Errorf(providers.InvalidConfiguration, format, args...)
}

func extrasOf(spec providers.MachineSpec) (x extras, err error) {
	return x, spec.DecodeConfig(&x, "libvirt", "kernel, initrd, cmdline and machine")
}

// define makes the volumes of an instance and returns the definition of its domain.
func (s *session) define(fence providers.Fence, spec providers.MachineSpec) (string, error) {
	platform, err := s.platformOf()
	if err != nil {
		return "", err
	}
	cpus := max(1, (uint(spec.CPUMillis)+999)/1000)
	address, err := s.reserve(spec.Instance)
	if err != nil {
		return "", err
	}
	m := mark{event: made, instance: spec.Instance, fence: fence, time: time.Now(), address: address}
	d := libvirtxml.Domain{
		Type: platform.virt, Name: domainName(spec.Instance), Title: spec.Group,
		Metadata: &libvirtxml.DomainMetadata{XML: m.text(namespace + "made")},
		Memory:   &libvirtxml.DomainMemory{Value: uint(spec.MemoryMiB), Unit: "MiB"},
		VCPU:     &libvirtxml.DomainVCPU{Value: cpus},
		OS:       &libvirtxml.DomainOS{Type: &libvirtxml.DomainOSType{Type: "hvm"}},
		Features: &libvirtxml.DomainFeatureList{ACPI: &libvirtxml.DomainFeature{}},
		OnReboot: "restart", OnPoweroff: "destroy", OnCrash: "destroy",
		Devices: &libvirtxml.DomainDeviceList{
			Interfaces: []libvirtxml.DomainInterface{s.networkInterface(spec)},
			Channels: []libvirtxml.DomainChannel{{ // for the guest agent, if the image has one
				Source: &libvirtxml.DomainChardevSource{UNIX: &libvirtxml.DomainChardevSourceUNIX{}},
				Target: &libvirtxml.DomainChannelTarget{
					VirtIO: &libvirtxml.DomainChannelTargetVirtIO{Name: "org.qemu.guest_agent.0"},
				},
			}},
			MemBalloon: &libvirtxml.DomainMemBalloon{Model: "virtio", Stats: &libvirtxml.DomainMemBalloonStats{Period: 5}},
			RNGs: []libvirtxml.DomainRNG{{
				Model: "virtio", Backend: &libvirtxml.DomainRNGBackend{
					Random: &libvirtxml.DomainRNGBackendRandom{Device: "/dev/urandom"},
				},
			}},
		},
	}
	if platform.virt == "kvm" {
		d.CPU = &libvirtxml.DomainCPU{Mode: "host-passthrough"}
	}
	if platform.x86 { // other platforms do not have this device
		d.Devices.Panics = []libvirtxml.DomainPanic{{Model: "isa"}}
	}
	if rest := uint64(spec.CPUMillis) % 1000; rest > 0 {
		d.CPUTune = &libvirtxml.DomainCPUTune{
			Period: &libvirtxml.DomainCPUTunePeriod{Value: quotaPeriod},
			Quota:  &libvirtxml.DomainCPUTuneQuota{Value: int64(spec.CPUMillis) * quotaPeriod / 1000 / int64(cpus)},
		}
	}
	if err := s.addVolumes(&d, spec, address); err != nil {
		return "", err
	}
	return d.Marshal()
}

func (s *session) networkInterface(spec providers.MachineSpec) libvirtxml.DomainInterface {
	i := libvirtxml.DomainInterface{
		MAC:   &libvirtxml.DomainInterfaceMAC{Address: seed.MAC(spec.Instance)},
		Model: &libvirtxml.DomainInterfaceModel{Type: "virtio"},
		Source: &libvirtxml.DomainInterfaceSource{
			Network: &libvirtxml.DomainInterfaceSourceNetwork{Network: s.settings.Network.Libvirt},
		},
	}
	if bridge := s.settings.Network.Bridge; bridge != "" {
		i.Source = &libvirtxml.DomainInterfaceSource{Bridge: &libvirtxml.DomainInterfaceSourceBridge{Bridge: bridge}}
	}
	if spec.BandwidthMbps > 0 {
		average := int(spec.BandwidthMbps) * 125 // kilobytes per second
		limit := &libvirtxml.DomainInterfaceBandwidthParams{Average: &average}
		i.Bandwidth = &libvirtxml.DomainInterfaceBandwidth{Inbound: limit, Outbound: limit}
	}
	return i
}
