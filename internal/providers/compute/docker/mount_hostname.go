package docker

import (
	"slices"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/providers"
)

// withHostnameOf returns the mounts of a container with its host name, unless it is a job.
func (records mountRecords) withHostnameOf(c *container.InspectResponse) mountRecords {
	if isJob(c.Config.Labels) {
		return records
	}
	named := slices.Clone(records)
	for n := range named {
		named[n].hostname = c.Config.Hostname
	}
	return named
}

// hostnameAt returns the host name in the last use of the mount, or "".
func (records mountRecords) hostnameAt(m mountRecord) string {
	if last := records.latest(func(r mountRecord) bool { return r.use && r.isSameMount(m) }); last != nil {
		return last.hostname
	}
	return ""
}

// lacksHostname reports whether the mount's use is current but for the host name, as one of an earlier release.
func (h *hostMounts) lacksHostname(m mountRecord) bool {
	return h.records.isCurrent(m) && h.records.hostnameAt(m) == ""
}

func (records mountRecords) hostnames(volume string) (names []providers.VolumeHostname) {
	for _, r := range records.of(volume) {
		if isHostname(r.hostname) {
			names = append(names, providers.VolumeHostname{Group: r.group, Name: r.hostname})
		}
	}
	return names
}
