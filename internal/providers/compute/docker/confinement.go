package docker

import (
	"path"
	"slices"
	"strings"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// confinement has the keys of provider_config with which a user hardens a container: a read-only root file system, fewer
// Linux capabilities, no new privileges. None grants more than the engine's defaults, so CapAdd accepts only those.
type confinement struct {
	ReadOnly        bool     `json:"readOnly"`
	Tmpfs           []string `json:"tmpfs"`
	CapDrop         []string `json:"capDrop"`
	CapAdd          []string `json:"capAdd"` // exceptions from CapDrop
	NoNewPrivileges bool     `json:"noNewPrivileges"`
}

func (c confinement) checkConfinement(spec providers.MachineSpec) error {
	known := strings.Join(autoscaling.DefaultCapabilities, ", ")
	for _, name := range c.CapDrop {
		if name != "ALL" && !slices.Contains(autoscaling.DefaultCapabilities, name) {
			return invalid("provider_config: capDrop: %q must be ALL or one of %s", name, known)
		}
	}
	for _, name := range c.CapAdd {
		if !slices.Contains(autoscaling.DefaultCapabilities, name) {
			return invalid("provider_config: capAdd: %q must be one of %s: a container gets no other", name, known)
		}
	}
	for _, entry := range c.Tmpfs {
		if !autoscaling.ValidTmpfs(entry) {
			return invalid("provider_config: tmpfs: %q must be %s", entry, autoscaling.TmpfsSyntax)
		}
	}
	switch {
	case c.ReadOnly && len(spec.Files) > 0:
		return invalid("provider_config: the engine copies no files into a container with readOnly: remove one of them")
	case !c.ReadOnly && len(c.Tmpfs) > 0:
		return invalid("provider_config: tmpfs needs readOnly: true")
	}
	return nil
}

// confine applies the confinement to options, which must already have their mounts. A volume wins over a tmpfs at its path,
// since it may have data. AS copies its own files, such as the instance's token, to ownPath. In a read-only container the
// engine copies only into volumes, so ownPath then becomes a volume that is removed with the container.
func confine(options client.ContainerCreateOptions, spec providers.MachineSpec) {
	x, _ := extrasOf(spec) // was validated
	host := options.HostConfig
	host.ReadonlyRootfs = x.ReadOnly
	host.CapDrop = x.CapDrop
	host.CapAdd = x.CapAdd
	if x.NoNewPrivileges {
		host.SecurityOpt = []string{"no-new-privileges"}
	}
	host.Tmpfs = map[string]string{}
	for _, entry := range x.Tmpfs {
		target, flags, _ := strings.Cut(entry, ":")
		if mountAt(host.Mounts, path.Clean(target)) == nil {
			host.Tmpfs[path.Clean(target)] = flags
		}
	}
	hasOwnFiles := spec.Token != "" || spec.Warm
	if x.ReadOnly && hasOwnFiles {
		append(x.DisposablePaths, ownPath).configure(options.Config)
	}
}
