package proxmox

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// vmConfig is the configuration of a machine or a template. Many values are lists, such as "local:disk,size=3G".
type vmConfig map[string]scalar

var driveKey = regexp.MustCompile(`^(ide|sata|scsi|virtio)\d+$`)

// property returns a named item of a list.
func (c vmConfig) property(key, name string) string {
	for item := range strings.SplitSeq(string(c[key]), ",") {
		if value, ok := strings.CutPrefix(item, name+"="); ok {
			return value
		}
	}
	return ""
}

func (c vmConfig) drives() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c)), func(key string) bool { return !driveKey.MatchString(key) })
}

// storageOf returns "" for an empty drive.
func (c vmConfig) storageOf(drive string) string {
	if storage, _, ok := strings.Cut(string(c[drive]), ":"); ok {
		return storage
	}
	return ""
}

// bootDisk returns the key of the first disk in the boot order, or "".
func (c vmConfig) bootDisk() string {
	order := append(strings.Split(c.property("boot", "order"), ";"), string(c["bootdisk"]))
	for _, key := range append(order, c.drives()...) {
		if driveKey.MatchString(key) && c[key] != "" && c.property(key, "media") != "cdrom" {
			return key
		}
	}
	return ""
}

// seedDrive returns the key of the drive for the seed, or "". It takes the place of another seed or of Proxmox's own
// cloud-init drive, since cloud-init would read only one of them.
func (c vmConfig) seedDrive() string {
	for _, key := range c.drives() {
		volume, _, _ := strings.Cut(string(c[key]), ",")
		if cloudInitVolume.MatchString(volume) || seedVolume.MatchString(volume) {
			return key
		}
	}
	keys := []string{"ide2", "ide0", "ide1", "ide3"}
	if strings.HasPrefix(string(c["scsihw"]), "virtio") { // the kernels of cloud images may lack other drivers
		keys = slices.Insert(keys, 0, "scsi30")
	}
	for _, key := range keys {
		if c[key] == "" {
			return key
		}
	}
	return ""
}

var cloudInitVolume = regexp.MustCompile(`vm-\d+-cloudinit(\.\w+)?$`)

func (c vmConfig) memoryMiB() int {
	const byDefault = 512
	return int(cmp.Or(c["memory"].number(), scalar(c.property("memory", "current")).number(), byDefault))
}

// networkDevice returns net0 with another MAC address, and on another bridge if there is one. It keeps the rest, such
// as a VLAN.
func (c vmConfig) networkDevice(mac, bridge string) string {
	items := strings.Split(cmp.Or(string(c["net0"]), "virtio"), ",")
	model, _, _ := strings.Cut(items[0], "=")
	items[0] = model + "=" + strings.ToUpper(mac)
	if bridge != "" {
		items = slices.DeleteFunc(items, func(item string) bool { return strings.HasPrefix(item, "bridge=") })
		items = append(items, "bridge="+bridge)
	}
	return strings.Join(items, ",")
}
