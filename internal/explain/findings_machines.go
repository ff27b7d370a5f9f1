package explain

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// Kinds of findings about what the service has at providers.
const (
	KindProviderRemoved = "PROVIDER_REMOVED"
	KindTypeNotOffered  = "INSTANCE_TYPE_NOT_OFFERED"
)

// maxMachinesNamed is how many ids one sentence has.
const maxMachinesNamed = 100

// unrecorded adds a machine of an earlier incarnation, about which a caller decides. machine describes it.
func (f *finder) unrecorded(o *autoscaling.Orphan, machine, namespace string) {
	if f.Hold() != nil { // the confirmation may still adopt it; see HeldFindings
		return
	}
	remove := asctl("default", "provider", "remove-machine", o.Provider, o.MachineID)
	found := Finding{
		Kind: KindMachineUnrecorded, Severity: Warning, Resource: "namespaces/" + namespace, Since: o.FirstSeen,
		Problem: fmt.Sprintf("machine %s has this cluster's tag but belongs to no instance of the restored state", machine),
		Cause: fmt.Sprintf("the machine was created for instance %s after the state had been saved, or was abandoned",
			o.Instance),
		Next:    fmt.Sprintf("the machine is left alone until you remove it with `%s`", remove),
		Command: remove,
	}
	isAbandoned := f.FindInstance(o.Instance) != nil || len(f.Cluster().AcceptedIncarnations) == 0
	if isAbandoned {
		found.Cause = fmt.Sprintf("the machine of instance %s was abandoned after a restore", o.Instance)
	}
	isAttachable := !isAbandoned && f.canAttach(o)
	attachOrRemove := fmt.Sprintf("the machine is left alone until you attach it to a group, or remove it with `%s`", remove)
	switch host := f.hostOn(o); {
	case host != "":
		found.Next = fmt.Sprintf("it still serves as host %s: remove that first, and then run `%s`", host, remove)
		found.Command = asctl("default", "host", "remove", host)
	case isAttachable && !assess.Rents(f.Reader, o.Provider):
		found.Next = attachOrRemove
		found.Command = asctl("default", "instance", "attach", "GROUP", o.MachineID, "--entrusted")
	case isAttachable: // it may be its users' own, so no command entrusts it
		found.Next = attachOrRemove
	}
	f.add(found)
}

// hostOn returns the name of the host that the machine became for a host group, or "".
func (f *finder) hostOn(o *autoscaling.Orphan) string {
	for s := range f.ProviderStores() {
		if f.Host(s.Provider, string(o.Instance)) != nil {
			return s.Provider + "/" + string(o.Instance)
		}
	}
	return ""
}

// ProviderFindings returns the providers that have machines of the cluster, and are no longer in the node's settings.
func ProviderFindings(r fsm.Reader, isConfigured func(provider string) bool) []Finding {
	used := map[string]bool{}
	for s := range r.ProviderStores() {
		used[s.Provider] = true
	}
	for h := range r.Hosts("") {
		used[h.Provider] = true
	}
	f := &finder{Reader: r}
	for _, provider := range slices.Sorted(maps.Keys(used)) {
		if isConfigured(provider) {
			continue
		}
		machines := assess.RecordedMachines(r, provider)
		if len(machines) == 0 {
			continue
		}
		f.add(Finding{
			Kind: KindProviderRemoved, Severity: Warning, Resource: "cluster",
			Problem: describeMachines(r, provider, machines),
			Cause:   "the provider is not in the nodes' settings, so the service can neither check nor delete its machines",
			Next:    "they stay until the provider is back under that name; if you have deleted them yourself, forget them",
			Command: asctl("default", "provider", "forget-machines", provider),
		})
	}
	return f.sorted()
}

// AbandonWarnings returns a sentence for each provider of the rented machines.
func AbandonWarnings(r fsm.Reader, rented []autoscaling.Orphan) (warnings []string) {
	for s := range r.ProviderStores() {
		isElsewhere := func(m autoscaling.Orphan) bool { return m.Provider != s.Provider }
		if machines := slices.DeleteFunc(slices.Clone(rented), isElsewhere); len(machines) > 0 {
			warnings = append(warnings, fmt.Sprintf("%s. You pay for an abandoned machine until you delete it: %s",
				describeMachines(r, s.Provider, machines), asctl("default", "provider", "remove-machine", s.Provider, "MACHINE")))
		}
	}
	return warnings
}

// ForgetWarning returns which rented machines go out of sight if those of the provider are forgotten, or "".
func ForgetWarning(r fsm.Reader, provider string) string {
	if !assess.Rents(r, provider) {
		return ""
	}
	machines := assess.RecordedMachines(r, provider)
	if len(machines) == 0 {
		return ""
	}
	return describeMachines(r, provider, machines) +
		". Those that it no longer lists are not deleted, and doctor will not name them: delete them at the cloud"
}

// describeMachines returns words such as "provider cloud has 2 machines, for 0.02 EUR an hour: 17, 18".
func describeMachines(r fsm.Reader, provider string, machines []autoscaling.Orphan) string {
	catalog := r.Catalog(provider)
	var ids []string
	var hourly float64
	for _, m := range machines {
		hourly += catalog.Type(m.InstanceType, m.Zone).HourlyPrice
		ids = append(ids, m.MachineID)
	}
	slices.Sort(ids)
	s := fmt.Sprintf("provider %s has %s", provider, countOf(int32(len(ids)), "machine"))
	if hourly > 0 {
		const precision = 1e8 // hides the rounding errors of the sum
		s += ", for " + autoscaling.DescribePrice(math.Round(hourly*precision)/precision, catalog.Currency)
	}
	if more := len(ids) - maxMachinesNamed; more > 0 {
		ids = append(ids[:maxMachinesNamed], fmt.Sprintf("and %d more", more))
	}
	return s + ": " + strings.Join(ids, ", ")
}

// retiredTypes adds the instance types of the group that its provider no longer offers in one of its zones. A host
// group also cannot rent a type whose size is unknown.
func (f *finder) retiredTypes(g *autoscaling.Group) {
	v := assess.ConfigurationOf(f.Reader, g)
	if v == nil || isGoing(g) || !assess.Rents(f.Reader, v.Template.Provider) {
		return
	}
	name, provider := autoscaling.GroupResource(g.Namespace, g.ID), v.Template.Provider
	statesSize := v.Template.CPUMillis > 0 && v.Template.MemoryMiB > 0
	for _, t := range v.Template.InstanceTypes {
		var zones []string
		for _, z := range assess.WithZones(f.Reader, g).Zones {
			if assess.IsRetired(f.Reader, v, z.Name, t.Type) {
				zones = append(zones, z.Name)
			}
		}
		isUnknown := f.Catalog(provider).Type(t.Type, "").Name == ""
		var problem string
		switch {
		case len(zones) > 0:
			problem = fmt.Sprintf("provider %s has retired instance type %s in zone %s",
				provider, t.Type, strings.Join(zones, ", "))
		case isUnknown && g.HostGroup != nil && !statesSize:
			problem = fmt.Sprintf("provider %s does not offer instance type %s", provider, t.Type)
		default:
			continue
		}
		f.add(Finding{
			Kind: KindTypeNotOffered, Severity: Warning, Resource: name, Group: name, Problem: problem,
			Next:    "machines of that type run on, and new ones need another type or zone: change instanceTypes",
			Command: asctl(g.Namespace, "configuration", "describe", f.Configuration(v.Configuration).ID),
		})
	}
}
