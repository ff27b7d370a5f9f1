package explain

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// Kinds of findings about service names.
const (
	KindNameWithoutTarget = "NAME_WITHOUT_TARGET"
	KindNameWithoutPort   = "NAME_WITHOUT_PORT"
	KindNamesNotResolved  = "NAMES_NOT_RESOLVED"
)

// nameGrace is how long a name may lead nowhere before that is a finding. Programs take time to start.
const nameGrace = 2 * time.Minute

// nameStatus is where the service names of a group lead.
type nameStatus struct {
	serving   int32
	open      []int32 // on at least one instance
	closed    []int32 // on all
	isOlder   bool    // an instance was created before the group had names
	lastStart autoscaling.Time
}

func nameStatusOf(r fsm.Reader, g *autoscaling.Group) (s nameStatus) {
	for i := range r.Instances(g.UID) {
		if i.State != autoscaling.InService || !i.MachineRunning {
			continue
		}
		s.serving++
		s.open = append(s.open, i.OpenPorts()...)
		s.closed = append(s.closed, assess.NamedPorts(r, i)...)
		s.isOlder = s.isOlder || i.NameUse != autoscaling.NamesServed
		s.lastStart = max(s.lastStart, i.StateTime)
	}
	s.open = slices.Compact(slices.Sorted(slices.Values(s.open)))
	s.closed = slices.Compact(slices.Sorted(slices.Values(s.closed)))
	s.closed = slices.DeleteFunc(s.closed, func(port int32) bool { return slices.Contains(s.open, port) })
	return s
}

// describe says what a client of the group's names gets.
func (s nameStatus) describe(g *autoscaling.Group) string {
	names := "connections to " + joinWords(g.ServiceNames)
	switch {
	case s.serving == 0:
		return names + " are refused, because no instance is in service"
	case len(s.open)+len(s.closed) == 0:
		return names + " are refused, because the instances have no port"
	case len(s.open) == 0:
		return names + " are refused, because no instance listens on " + describePorts(s.closed)
	}
	text := fmt.Sprintf("%s go to %s, on %s", names, countOf(s.serving, "instance"), describePorts(s.open))
	if len(s.closed) > 0 {
		text += "; none listens on " + describePorts(s.closed)
	}
	return text
}

func describePorts(ports []int32) string {
	texts := make([]string, len(ports))
	for n, port := range ports {
		texts[n] = strconv.Itoa(int(port))
	}
	if len(ports) == 1 {
		return "port " + texts[0]
	}
	return "ports " + joinWords(texts)
}

// serviceNames says where the group's names lead, and whether its instances resolve those of the namespace.
func (t *explainer) serviceNames() {
	g := t.group
	if isGoing(g) {
		return
	}
	if names := t.describeNames(); names != "" {
		t.add(Present, names, 0)
	}
	if n := countUnresolving(t.Reader, g, providersWithNames(t.Reader, g.Namespace)); n > 0 {
		t.add(Present, describeUnresolving(g, n)+"; to replace them, run `"+refreshAll(g)+"`", 0)
	}
}

// describeNaming says how the instance stands behind the names of its group; "" if it is not.
func describeNaming(g *autoscaling.Group, i *autoscaling.Instance) string {
	names := "connections to " + joinWords(g.ServiceNames)
	switch {
	case len(g.ServiceNames) == 0:
		return ""
	case i.Naming.Is(autoscaling.AttachmentDraining):
		return "it gets no new " + names
	case len(i.OpenPorts()) > 0:
		return "it accepts " + names + " on " + describePorts(i.OpenPorts())
	}
	return ""
}

// serviceNames adds the group's names that lead nowhere, and its instances that resolve none.
func (f *finder) serviceNames(g *autoscaling.Group) {
	if isGoing(g) || !f.HasServiceNames(g.Namespace) {
		return
	}
	f.unresolvedNames(g)
	if len(g.ServiceNames) == 0 {
		return
	}
	switch s := nameStatusOf(f.Reader, g); {
	case s.serving == 0:
		f.nameWithoutTarget(g, s)
	case len(s.open) == 0:
		f.nameWithoutPort(g, s)
	}
}

// nameWithoutTarget leaves out a group that is meant to have no instance, unless others connect to it.
func (f *finder) nameWithoutTarget(g *autoscaling.Group, s nameStatus) {
	since := g.UpdateTime
	for i := range f.FinalInstances(g.UID) {
		if i.Served {
			since = max(since, i.EndTime)
			break
		}
	}
	for i := range f.Instances(g.UID) {
		if i.Served {
			since = max(since, i.StateTime)
		}
	}
	if f.now < since.Add(nameGrace) {
		return
	}
	if g.Desired == 0 && !f.addressersIn(g.Namespace).address(g) {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	f.add(Finding{
		Kind: KindNameWithoutTarget, Severity: Warning, Resource: name, Group: name, Since: since,
		Problem: s.describe(g), Next: "the names work again when an instance is in service",
		Command: asctl(g.Namespace, "explain", "group", g.ID),
	})
}

// nameWithoutPort leaves out a worker: its configuration lists no port, and no other one names it as a host.
func (f *finder) nameWithoutPort(g *autoscaling.Group, s nameStatus) {
	v := assess.ConfigurationOf(f.Reader, g)
	listsPorts := v != nil && len(v.Template.Ports) > 0
	since := max(s.lastStart, g.UpdateTime)
	if f.now < since.Add(nameGrace) {
		return
	}
	if !listsPorts && !f.addressersIn(g.Namespace).address(g) {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{
		Kind: KindNameWithoutPort, Severity: Warning, Resource: name, Group: name, Since: since, Problem: s.describe(g),
		Advice: "list the program's port in `ports` of the configuration, and let it listen on 0.0.0.0; " +
			"the nodes must be able to reach the ports that the hosts publish",
	}
	if s.isOlder && len(s.closed) == 0 {
		found.Cause = "the instances are older than the names, so the ports that their image declares are not published"
		found.Advice = ""
		found.Command = refreshAll(g)
	}
	f.add(found)
}

// unresolvedNames is a warning only if the group's configuration has one of the names as a host.
func (f *finder) unresolvedNames(g *autoscaling.Group) {
	n := countUnresolving(f.Reader, g, providersWithNames(f.Reader, g.Namespace))
	if n == 0 || g.Refresh.Runs() {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{
		Kind: KindNamesNotResolved, Severity: Notice, Resource: name, Group: name,
		Problem: describeUnresolving(g, n), Next: "their replacements resolve the names", Command: refreshAll(g),
	}
	hosts := hostsIn(assess.ConfigurationOf(f.Reader, g))
	for other := range f.NamedGroups(g.Namespace) {
		if other.UID != g.UID && slices.ContainsFunc(hosts, other.HasServiceName) {
			found.Severity = Warning
		}
	}
	f.add(found)
}

func describeUnresolving(g *autoscaling.Group, n int32) string {
	return fmt.Sprintf("group %s has %s from before namespace %s had service names, which cannot resolve them",
		g.ID, countOf(n, "instance"), g.Namespace)
}

// providersWithNames returns whether a provider is known to have service names, because a group with some uses it.
func providersWithNames(r fsm.Reader, namespace string) func(provider string) bool {
	return func(provider string) bool {
		for g := range r.NamedGroups(namespace) {
			if assess.ProviderOf(r, g) == provider {
				return true
			}
		}
		return false
	}
}

// countUnresolving counts the group's instances that cannot resolve the service names of their namespace.
func countUnresolving(r fsm.Reader, g *autoscaling.Group, keepsNames func(provider string) bool) (n int32) {
	if !r.HasServiceNames(g.Namespace) {
		return 0
	}
	for i := range r.Instances(g.UID) {
		if i.NameUse == autoscaling.NamesUnknown && i.HasMachine() && assess.IsStaying(i) && keepsNames(i.Provider) {
			n++
		}
	}
	return n
}

// NameWarnings returns what to tell a caller who has put a group with service names: which instances are older than
// the names. sees reports whether the caller may know of a group.
func NameWarnings(
	r fsm.Reader, g *autoscaling.Group, keepsNames func(provider string) bool, sees func(resource string) bool,
) (warnings []string) {
	for other := range r.Groups(g.Namespace) {
		n := countUnresolving(r, other, keepsNames)
		if n > 0 && !other.Refresh.Runs() && sees(autoscaling.GroupResource(other.Namespace, other.ID)) {
			warnings = append(warnings, describeUnresolving(other, n)+"; to replace them, run `"+refreshAll(other)+"`")
		}
	}
	s := nameStatusOf(r, g)
	hasNoPort := len(s.open)+len(s.closed) == 0
	if s.isOlder && hasNoPort && !g.Refresh.Runs() && sees(autoscaling.GroupResource(g.Namespace, g.ID)) {
		warnings = append(warnings, fmt.Sprintf("the instances of group %s are older than its service names, and "+
			"publish no port for them; to replace them, run `%s`", g.ID, refreshAll(g)))
	}
	return warnings
}

// describeNames returns where the group's service names lead. It is "" without names, and for a worker that needs no port.
func (t *explainer) describeNames() string {
	g := t.group
	if len(g.ServiceNames) == 0 {
		return ""
	}
	s := nameStatusOf(t.Reader, g)
	isPortless := s.serving > 0 && len(s.open)+len(s.closed) == 0
	if isPortless && !s.isOlder && !addressersOf(t.Reader, g.Namespace).address(g) {
		return ""
	}
	return s.describe(g)
}
