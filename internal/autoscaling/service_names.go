package autoscaling

import (
	"errors"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	// MaxGroupNames bounds the service names of a group.
	MaxGroupNames = 16
	// MaxNamespaceNames bounds those of a namespace. On each host, its relays and its containers share a /24.
	MaxNamespaceNames = 100
)

// ServiceLabel is the label in which a Compose apply names the service that a resource comes from.
const ServiceLabel = "compose-service"

// DependsOnLabel is the label in which a Compose apply lists the groups that a group needs, with commas. A long list
// continues in the labels with the suffixes ".2", ".3" and so on.
const DependsOnLabel = "compose-depends-on"

// DependsOn reports whether that label lists the group of this id.
func (g *Group) DependsOn(id string) bool {
	var list strings.Builder
	key := DependsOnLabel
	for part := 2; g.Labels[key] != ""; part++ {
		list.WriteString(g.Labels[key])
		key = DependsOnLabel + "." + strconv.Itoa(part)
	}
	return slices.Contains(strings.Split(list.String(), ","), id)
}

// ConditionRelayFailing says that a host does not take the service names of the group's namespace.
const ConditionRelayFailing ConditionType = "RELAY_FAILING"

// The reasons of ConditionRelayFailing.
const (
	ReasonNamesNotSet = "NAMES_NOT_SET" // the host's writes fail
	ReasonNamesLate   = "NAMES_LATE"    // a write is under way, and instances no longer wait for it
	// ReasonNoConnection says that a host's relay has the group's names, and its connections to the group fail.
	ReasonNoConnection = "NO_CONNECTION"
)

// Naming is how an instance stands behind the service names of its group. It is never changed.
type Naming struct {
	// State is AttachmentAdding while the launch waits for the names, AttachmentActive, or AttachmentDraining.
	State AttachmentState `cbor:"1,keyasint,omitempty"`
	// OpenPorts have accepted a connection, and are sorted. Only they get connections through the names.
	OpenPorts []int32 `cbor:"2,keyasint,omitempty"`
}

// Is reports whether the naming, which may be nil, is in the state.
func (n *Naming) Is(state AttachmentState) bool { return n != nil && n.State == state }

// SetNaming gives the instance another naming, or none.
func (i *Instance) SetNaming(n *Naming) { i.ChangeSpec(func(s *InstanceSpec) { s.Naming = n }) }

// OpenPorts returns the ports that have accepted a connection for the service names of the instance's group.
func (i *Instance) OpenPorts() []int32 {
	if i.Naming == nil {
		return nil
	}
	return i.Naming.OpenPorts
}

// HasServiceName reports whether the group has the name. Case does not matter.
func (g *GroupSpec) HasServiceName(name string) bool {
	return slices.ContainsFunc(g.ServiceNames, func(own string) bool { return strings.EqualFold(own, name) })
}

var serviceNameLabel = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_-]{0,62}$`)

// reservedDomains have a meaning in every container, as have the names below them.
var reservedDomains = []string{"localhost", "as.internal", "docker.internal", "containers.internal"}

// ValidateServiceName returns why no group can have the name, as a phrase that follows it.
func ValidateServiceName(name string) error {
	if _, err := netip.ParseAddr(name); err == nil {
		return errors.New("is an IP address; use a name such as db")
	}
	if len(name) > 253 {
		return errors.New("is longer than 253 characters")
	}
	for label := range strings.SplitSeq(name, ".") {
		if !serviceNameLabel.MatchString(label) {
			return errors.New("must have only letters, digits, _ and -, in parts of 1 to 63 characters between dots, " +
				"none of which starts with -")
		}
	}
	for _, domain := range reservedDomains {
		if strings.HasSuffix("."+strings.ToLower(name), "."+domain) {
			return errors.New("is reserved: containers resolve " + domain + " already; use another name")
		}
	}
	return nil
}

func checkServiceNames(g *GroupSpec) error {
	const field = "service_names"
	switch {
	case len(g.ServiceNames) == 0:
		return nil
	case g.HostGroup != nil:
		return FieldErrorf(field, "is not for a host group: give names to the groups that run on its hosts")
	case g.ScalesToZero():
		return FieldErrorf(field, "cannot be combined with scale_to_zero, because a connection to a name does not wake "+
			"the group; remove one of them")
	}
	for n, name := range g.ServiceNames {
		if err := ValidateServiceName(name); err != nil {
			return FieldErrorf(entry(field, n), "%q %v", name, err)
		}
	}
	return first(
		checkCount(field, len(g.ServiceNames), MaxGroupNames),
		checkUnique(field, g.ServiceNames, strings.ToLower),
	)
}

// NameUse is what a machine was created with. Only a new machine can change it.
type NameUse uint8

const (
	NamesUnknown  NameUse = iota // it resolves no service names
	NamesResolved                // it resolves those of its namespace
	NamesServed                  // and its group had names, so that the ports that its image declares have endpoints
)

// NameUseOf returns the use of a machine that is created for the group, whose namespace has names.
func NameUseOf(g *GroupSpec) NameUse {
	if len(g.ServiceNames) > 0 {
		return NamesServed
	}
	return NamesResolved
}
