package docker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
)

// minUptime is how long a container has to run before its instance may serve: a command that cannot work usually ends
// at once.
const minUptime = time.Second

// describe returns a container as a machine of the instance in the entry, or of none.
func (e *engine) describe(c *container.InspectResponse, owner entry) providers.Machine {
	created, _ := time.Parse(time.RFC3339Nano, c.Created) // zero: unknown
	m := e.machine(c.ID, created.Unix(), c.State.Status, owner)
	if c.Config != nil {
		m.Group = groupOf(c.Config.Labels, owner)
		describeImage(&m, c.Image, c.Config.Labels)
	}
	if owner.park == parking(modeOf(c.State.Status), c) {
		m.State, m.Message = providers.MachineParked, "parked"
	} else if m.State == providers.MachineStopped {
		m.Message = whyEnded(c)
		m.Exit = exitOf(c)
		m.MemoryKills = finalKill(c)
	} else if m.State == providers.MachineRunning {
		m.Check, m.Message = e.checkOf(c)
		if m.Check == providers.CheckStarting && owner.park != "" && passedBeforePause(c) {
			m.Check = providers.CheckPassing
		}
	}
	if c.Config != nil && isJob(c.Config.Labels) {
		describeJob(&m, c)
	}
	if c.NetworkSettings != nil {
		m.Addresses = addresses(c.HostConfig.NetworkMode, c.NetworkSettings.Networks)
		share(&m, c.Config.Labels, portsOf(c.NetworkSettings.Ports))
	}
	return m
}

// report is describe with the cause of a container's end, and the last output of one that has failed.
func (e *engine) report(ctx context.Context, c *container.InspectResponse, owner entry) (providers.Machine, error) {
	m := e.describe(c, owner)
	isStopped := m.State == providers.MachineStopped
	if isStopped {
		var err error
		m.Interrupted, err = e.endedByRestart(ctx, c)
		if err != nil {
			return providers.Machine{}, err
		}
	}
	switch {
	case m.Interrupted:
		m.Message = fmt.Sprintf("Docker restarted, or host %s rebooted (exit status %d)", e.host, c.State.ExitCode)
	case c.State.ExitCode == 0:
	case isStopped:
		m.Message += e.lastWords(ctx, c)
		e.addMismatch(ctx, c, &m)
	case c.State.Status == container.StateRestarting:
		m.Message += e.lastWords(ctx, c)
	}
	return m, nil
}

// machine returns what an inspection and a listing have in common. Listings have seconds.
func (e *engine) machine(id string, created int64, state container.ContainerState, owner entry) providers.Machine {
	m := providers.Machine{
		ID: id, Instance: owner.instance, Cluster: owner.cluster, Incarnation: owner.incarnation,
		Zone: e.zone, Host: e.host, CreateTime: time.Unix(created, 0).UTC(), MinUptime: minUptime,
	}
	switch state {
	case container.StateCreated:
		m.State = providers.MachineCreated
	case container.StateRunning, container.StatePaused, container.StateRestarting:
		m.State = providers.MachineRunning
	default:
		m.State = providers.MachineStopped
	}
	return m
}

// groupOf returns the group in the labels if the container was created for its owner.
func groupOf(labels map[string]string, owner entry) string {
	if owner.instance == "" || labels[labelInstance] != owner.instance {
		return ""
	}
	return labels[labelGroup]
}

// addresses returns the container's address in its main network, and then those in others.
func addresses(mode container.NetworkMode, networks map[string]*network.EndpointSettings) []string {
	home := string(mode)
	if mode.IsDefault() {
		home = network.NetworkBridge
	}
	var all []string
	for _, name := range slices.SortedFunc(maps.Keys(networks), func(a, b string) int {
		return cmp.Or(rank(a != home)-rank(b != home), cmp.Compare(a, b))
	}) {
		if isServiceNetwork(name) { // only relays use that address, and other hosts have it too
			continue
		}
		for _, address := range []netip.Addr{networks[name].IPAddress, networks[name].GlobalIPv6Address} {
			if address.IsValid() {
				all = append(all, address.String())
			}
		}
	}
	return all
}

func rank(last bool) int {
	if last {
		return 1
	}
	return 0
}

// exitOf returns how the command of a stopped container ended, if it ever started.
func exitOf(c *container.InspectResponse) providers.Exit {
	if started, _ := time.Parse(time.RFC3339Nano, c.State.StartedAt); started.IsZero() {
		return providers.Exit{}
	}
	return providers.Exit{Known: true, Code: int32(c.State.ExitCode)}
}

// whyEnded returns why a container does not run.
func whyEnded(c *container.InspectResponse) string {
	if started, _ := time.Parse(time.RFC3339Nano, c.State.StartedAt); started.IsZero() && c.State.Error == "" {
		return "removed before its start"
	}
	why := fmt.Sprintf("exit status %d", c.State.ExitCode)
	if c.State.Error != "" {
		why += ": " + c.State.Error
	}
	if c.State.OOMKilled {
		if c.State.ExitCode == exitKilled {
			why += phrase.OutOfMemory
		} else { // the engine also sets it for a container that has outlived the kill
			why += "; one of its processes had run out of memory"
		}
		if limit := c.HostConfig.Memory >> 20; limit > 0 {
			why += fmt.Sprintf(": its limit is %d MiB", limit)
		} else {
			why += phrase.HostRanOut + ", as it has no memoryMib"
		}
	} else if c.State.ExitCode == exitKilled && c.State.Status == container.StateExited {
		why += "; " + providers.UnknownKill
	}
	return why
}
