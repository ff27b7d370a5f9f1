package docker

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"

	"github.com/asctl/as/internal/providers"
)

const (
	// labelDeclared lists the TCP ports that the image of a container with service names declares.
	labelDeclared = "as.declared-ports"
	// maxDeclaredPorts bounds them, since the engine starts a process for each port that it publishes. If an image
	// declares more, only the configuration's ports count.
	maxDeclaredPorts = 100
)

// exposeDeclared adds the ports of the image's EXPOSE to a new container that has service names.
func (e *engine) exposeDeclared(ctx context.Context, c *container.Config, spec providers.MachineSpec) error {
	c.Labels[labelDeclared] = "" // that of the image does not count
	if spec.Names == nil || len(spec.Names.Own) == 0 {
		return nil
	}
	image, err := e.client().ImageInspect(ctx, spec.Image)
	if err != nil && !errdefs.IsNotFound(err) { // the creation reports that
		return e.failed(err, "look for image %s", spec.Image)
	}
	if image.Config == nil {
		return nil
	}
	var numbers []string
	for _, port := range declaredPorts(image.Config.ExposedPorts) {
		c.ExposedPorts[port] = struct{}{}
		numbers = append(numbers, strconv.Itoa(int(port.Num())))
	}
	c.Labels[labelDeclared] = strings.Join(numbers, " ")
	return nil
}

// declaredPorts returns the TCP ports of an image's EXPOSE in order, or none if they are too many.
func declaredPorts(exposed map[string]struct{}) []network.Port {
	var ports []network.Port
	for text := range exposed {
		port, err := network.ParsePort(text)
		if err == nil && port.Proto() == network.TCP && port.Num() > 0 {
			ports = append(ports, port)
		}
	}
	if len(ports) > maxDeclaredPorts {
		return nil
	}
	slices.SortFunc(ports, func(a, b network.Port) int { return int(a.Num()) - int(b.Num()) })
	return slices.Compact(ports)
}

// declaredEndpoints returns the endpoints of those ports for a machine that is reached at its own address.
func declaredEndpoints(m providers.Machine, labels map[string]string) (endpoints []providers.PortEndpoint) {
	if m.State != providers.MachineRunning || len(m.Addresses) == 0 {
		return nil
	}
	for text := range strings.FieldsSeq(labels[labelDeclared]) {
		port, err := strconv.ParseUint(text, 10, 16)
		if err == nil {
			address := net.JoinHostPort(m.Addresses[0], text)
			endpoints = append(endpoints, providers.PortEndpoint{Port: int32(port), Address: address})
		}
	}
	return endpoints
}
