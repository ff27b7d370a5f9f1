package docker

import (
	"context"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/providers"
)

// lookAt returns a container by its id or name, whether or not it belongs to an instance.
func (e *engine) lookAt(ctx context.Context, machineID string) (providers.Machine, error) {
	c, err := e.existing(ctx, machineID)
	if err != nil {
		return providers.Machine{}, err
	}
	owner, _, err := e.owner(ctx, c)
	if err != nil {
		return providers.Machine{}, err
	}
	m := e.describe(c, owner)
	m.Restricted = !e.attach.Allows(strings.TrimPrefix(c.Name, "/"), c.Config.Labels)
	return m, nil
}

func (e *engine) existing(ctx context.Context, machineID string) (*container.InspectResponse, error) {
	if !volumeName.MatchString(machineID) { // names of containers have the same syntax
		return nil, providers.Errorf(providers.NotFound, "%q is not the name or id of a container", machineID)
	}
	c, err := e.inspect(ctx, machineID)
	if err == nil && c == nil {
		err = providers.Errorf(providers.NotFound, "host %s: container %s does not exist", e.host, machineID)
	}
	if c != nil && c.Name == "/"+loaderOfTable {
		return nil, providers.Errorf(providers.Conflict, "host %s: container %s keeps the ports private, "+
			"and cannot be an instance", e.host, machineID)
	}
	if c != nil && isRelay(c.Name, c.Config.Labels) {
		return nil, providers.Errorf(providers.Conflict, "host %s: container %s is the relay of service name %s, "+
			"and cannot be an instance", e.host, machineID, c.Config.Labels[labelRelay])
	}
	return c, err
}

// owner returns the last entry about the instance that has the container, or an empty one, and the number of claims on
// the container; see records.owner.
func (e *engine) owner(ctx context.Context, c *container.InspectResponse) (entry, int, error) {
	claims, err := e.ledger(ctx, c.ID)
	if err != nil {
		return entry{}, 0, err
	}
	owner := entryOf(c.Config.Labels)
	if len(claims) > 0 {
		owner = claims[len(claims)-1]
	}
	if owner.instance == "" {
		return entry{}, len(claims), nil
	}
	entries, err := e.ledger(ctx, owner.instance)
	if err != nil {
		return entry{}, 0, err
	}
	if len(entries) > 0 {
		owner = entries[len(entries)-1]
	}
	if owner.end == released {
		owner = entry{}
	}
	return owner, len(claims), nil
}

// adopt gives a running container to an instance. First the instance names the container, which excludes any other, and
// then it claims the container, which excludes other instances.
func (e *engine) adopt(ctx context.Context, fence providers.Fence, spec providers.AdoptSpec) (providers.Machine, error) {
	c, err := e.existing(ctx, spec.MachineID)
	if err != nil {
		return providers.Machine{}, e.adoptMissing(ctx, fence, spec.Instance, err)
	}
	h, err := e.decide(ctx, fence, spec.Instance, func(h holding, next *entry) error {
		switch {
		case next.end != "":
			return gaveUp(spec.Instance, next.end)
		case h.container != nil && h.container.ID != c.ID:
			return providers.Errorf(providers.Conflict, "instance %s already has container %s", spec.Instance, h.container.ID)
		case h.container == nil:
			if err := adoptable(c, spec); err != nil {
				return err
			}
			next.machine = c.ID
		}
		return nil
	})
	if err != nil {
		return providers.Machine{}, err
	}
	if err := e.claim(ctx, c, h.last()); err != nil {
		return providers.Machine{}, err
	}
	// A newer leader may have removed the instance meanwhile.
	if h, err = e.current(ctx, fence, spec.Instance); err != nil {
		return providers.Machine{}, err
	}
	return e.describe(h.container, h.last()), nil
}

// adoptMissing returns StaleEpoch instead of NotFound if the instance gave up its container.
func (e *engine) adoptMissing(ctx context.Context, fence providers.Fence, instance string, missing error) error {
	if providers.ClassOf(missing) != providers.NotFound {
		return missing
	}
	h, err := e.admit(ctx, fence, instance)
	switch {
	case err != nil:
		return err
	case h.last().end != "":
		return gaveUp(instance, h.last().end)
	}
	return missing
}

func adoptable(c *container.InspectResponse, spec providers.AdoptSpec) error {
	created, _ := time.Parse(time.RFC3339Nano, c.Created)
	switch {
	case !spec.CreateTime.IsZero() && created.Unix() != spec.CreateTime.Unix():
		return providers.Errorf(providers.NotFound, "container %s was created at another time", spec.MachineID)
	case !c.State.Running:
		return providers.Errorf(providers.Failed, "container %s does not run", spec.MachineID)
	}
	return nil
}

// claim gives the container to the instance of the entry unless another one has it.
func (e *engine) claim(ctx context.Context, c *container.InspectResponse, n entry) error {
	n.machine = ""
	for { // each round that is lost adds a claim to the ledger
		owner, claims, err := e.owner(ctx, c)
		switch {
		case err != nil:
			return err
		case owner.instance == n.instance:
			return nil
		case owner.instance != "":
			return providers.Errorf(providers.Conflict, "container %s belongs to instance %s of cluster %q",
				c.ID, owner.instance, owner.cluster)
		}
		if won, err := e.write(ctx, c.ID, claims, n); won || err != nil {
			return err
		}
	}
}

// release lets go of the instance's container with a single entry. The container runs on and belongs to no instance.
func (e *engine) release(ctx context.Context, fence providers.Fence, instance string) error {
	_, err := e.decide(ctx, fence, instance, func(_ holding, next *entry) error {
		if next.end == "" {
			next.end = released
		}
		return nil
	})
	return err
}
