package proxmox

import (
	"encoding/json"

	"github.com/asctl/as/internal/providers"
)

// extras are the provider_config of a configuration.
type extras struct {
	Storage   string // of a full clone; "": that of the template
	FullClone bool
	DiskGiB   int // of the boot disk; 0: that of the template
}

const (
	minMemoryMiB = 16
	// maxLabelBytes leaves space for the rest of the mark and for notes in a description, which has at most 8 KiB.
	maxLabelBytes = 4 << 10
)

func extrasOf(spec providers.MachineSpec) (x extras, err error) {
	err = spec.DecodeConfig(&x, "proxmox", "storage, fullClone and diskGib")
	return x, err
}

func invalid(format string, args ...any) error {
	return providers.Errorf(providers.InvalidConfiguration, format, args...)
}

func (*platform) UsedFields() []string {
	return []string{"image", "cpu_millis", "memory_mib", "ports", "user_data"}
}

func (*platform) ValidateSpec(spec providers.MachineSpec) error {
	x, err := extrasOf(spec)
	labels, _ := json.Marshal(spec.Labels) // plain data always encodes
	switch {
	case err != nil:
		return err
	case !nameSyntax.MatchString(spec.Image):
		return invalid("image: %q must be the name of a template", spec.Image)
	case spec.MemoryMiB > 0 && spec.MemoryMiB < minMemoryMiB:
		return invalid("memory_mib: a virtual machine needs at least %d", minMemoryMiB)
	case len(labels) > maxLabelBytes:
		return invalid("labels: together they may have at most %d bytes", maxLabelBytes)
	case x.Storage != "" && !nameSyntax.MatchString(x.Storage):
		return invalid("provider_config: storage %q must be the name of a storage", x.Storage)
	case x.Storage != "" && !x.FullClone:
		return invalid("provider_config: storage needs fullClone, since a linked clone stays in the storage of its template")
	case x.DiskGiB < 0:
		return invalid("provider_config: diskGib must not be negative")
	}
	return nil
}
