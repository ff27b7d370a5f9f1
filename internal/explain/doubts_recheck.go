package explain

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain/readiness"
	"github.com/asctl/as/internal/fsm"
)

// Recheck asks one host how a group's serving machines are. The state takes some seconds to show that a person has
// stopped, paused or restarted a container or a relay.
type Recheck struct {
	Cluster   string
	Namespace string
	Provider  string
	Host      string
	Machines  []string
	// Names are the service names that those machines resolve. Each needs a relay on the host.
	Names []string
	Ports []ServedPort

	// The caller fills in the answer.
	IsAnswered bool
	Glances    map[string]autoscaling.Glance
	DownNames  []string
	// ClosedPorts are those that have not opened again since a restart.
	ClosedPorts []ServedPort
}

// ServedPort is a port of a machine that a service name or a pool leads to.
type ServedPort struct {
	Machine string
	Port    int32
	Address string
	// ServedFor is how long the instance has been in service.
	ServedFor time.Duration
}

func servedPorts(i *autoscaling.Instance, now autoscaling.Time) (served []ServedPort) {
	ports := slices.Clone(i.OpenPorts())
	for _, b := range i.Balancers {
		if b.Checked && !slices.Contains(ports, b.Port) {
			ports = append(ports, b.Port)
		}
	}
	for _, port := range ports {
		text, at, _ := i.Reach(port)
		if ip, err := netip.ParseAddr(text); err == nil {
			address := netip.AddrPortFrom(ip, uint16(at)).String()
			served = append(served, ServedPort{Machine: i.MachineID, Port: port, Address: address, ServedFor: now.Sub(i.StateTime)})
		}
	}
	return served
}

// Rechecks returns a Recheck for each host on which the group serves, unless the state already shows that it is short.
// No host that is recorded as silent is among them.
func Rechecks(r fsm.Reader, g *autoscaling.Group, needed int32, now autoscaling.Time) (rechecks []*Recheck) {
	t := newExplainer(r, g, now)
	if isGoing(g) || !t.suffices(t.servingCapacity(nil), needed) {
		return nil
	}
	var names []string
	for named := range r.NamedGroups(g.Namespace) {
		names = append(names, named.ServiceNames...)
	}
	byHost := map[[2]string]*Recheck{}
	for i := range t.Instances(g.UID) {
		if !t.serves(i) {
			continue
		}
		key := [2]string{i.Provider, i.Host}
		if byHost[key] == nil {
			byHost[key] = &Recheck{Cluster: string(r.Cluster().ID), Namespace: g.Namespace, Provider: i.Provider, Host: i.Host}
			rechecks = append(rechecks, byHost[key])
		}
		byHost[key].Machines = append(byHost[key].Machines, i.MachineID)
		byHost[key].Ports = append(byHost[key].Ports, servedPorts(i, now)...)
		if i.NameUse != autoscaling.NamesUnknown {
			byHost[key].Names = names
		}
	}
	return rechecks
}

// RecheckDoubts returns what the answers have against the group. It judges the capacity as if the state knew them.
func RecheckDoubts(r fsm.Reader, g *autoscaling.Group, needed int32, now autoscaling.Time, rechecks []*Recheck) (doubts []Doubt) {
	glances := map[string]autoscaling.Glance{}
	closedPorts := map[string]int32{}
	for _, recheck := range rechecks {
		maps.Copy(glances, recheck.Glances)
		for _, port := range recheck.ClosedPorts {
			closedPorts[port.Machine] = port.Port
		}
	}
	t := newExplainer(r, g, now)
	down := map[string]bool{}
	var reason string
	for i := range t.Instances(g.UID) {
		if what := t.describeGlance(i, glances[i.MachineID], closedPorts[i.MachineID]); what != "" && t.serves(i) {
			down[i.MachineID] = true
			reason = "instance " + string(i.ID) + " " + what
		}
	}
	if len(down) > 0 && !t.suffices(t.servingCapacity(down), needed) {
		doubts = append(doubts, Doubt{Code: readiness.MachineDown, Reason: reason})
	}
	if n := slices.IndexFunc(rechecks, func(c *Recheck) bool { return c.IsAnswered && len(c.DownNames) > 0 }); n >= 0 {
		reason := "the relay of the name " + rechecks[n].DownNames[0] + " does not run on host " + rechecks[n].Host
		doubts = append(doubts, Doubt{Code: readiness.NamesLate, Reason: reason})
	}
	if n := slices.IndexFunc(rechecks, func(c *Recheck) bool { return !c.IsAnswered }); n >= 0 {
		reason := "host " + rechecks[n].Host + " has not confirmed that the instances still run"
		doubts = append(doubts, Doubt{Code: readiness.HostLate, Reason: reason})
	}
	return doubts
}

// describeGlance returns why the instance does not serve although its record says so, or "".
func (t *explainer) describeGlance(i *autoscaling.Instance, glance autoscaling.Glance, closedPort int32) string {
	heedsCheck := i.HeedsCheck && i.Check != autoscaling.CheckNone
	hasRunLonger := t.now.Sub(i.StateTime) > settleTime
	switch {
	case glance.IsDown:
		return "no longer runs"
	case glance.AwaitsCheck && heedsCheck:
		return "does not pass its health check"
	case closedPort != 0:
		return fmt.Sprintf("does not listen on port %d", closedPort)
	case glance.MayHaveStartedWithin(settleTime) && hasRunLonger && !glance.PassesCheck:
		return "has just been restarted"
	}
	return ""
}
