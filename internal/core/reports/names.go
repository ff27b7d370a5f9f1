package reports

import (
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// RecordNameUse records what the instance's machine is created with: the names of its namespace, and those of its group.
func RecordNameUse(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, use autoscaling.NameUse) {
	i := lifecycle.LiveInstance(tx, group, id)
	if i == nil || i.NameUse == use {
		return
	}
	c := *i
	c.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.NameUse = use })
	lifecycle.PutInstance(tx, &c)
}

// RecordOpenPorts adds the ports that have accepted a connection, if any, to those of the instance.
func RecordOpenPorts(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, opened []int32) {
	i := lifecycle.LiveInstance(tx, group, id)
	if i == nil || len(tx.Group(group).ServiceNames) == 0 {
		return
	}
	c := *i
	ports := slices.Compact(slices.Sorted(slices.Values(slices.Concat(i.OpenPorts(), opened))))
	switch {
	case i.State == autoscaling.InService:
		c.SetNaming(&autoscaling.Naming{State: autoscaling.AttachmentActive, OpenPorts: ports})
	case !assess.AwaitsOnlyNames(tx.Group(group), i):
		return
	case len(ports) > 0:
		c.SetNaming(&autoscaling.Naming{State: autoscaling.AttachmentAdding, OpenPorts: ports})
		lifecycle.ClearPortWait(&c)
	default:
		message := note.AwaitsOpenPort(joinPorts(assess.NamedPorts(tx.Reader, i)))
		c.ChangeTrouble(func(t *autoscaling.Trouble) { t.HealthMessage = message })
	}
	lifecycle.PutInstance(tx, &c)
	if v := tx.ConfigurationVersion(i.Configuration, i.Version); v != nil && len(ports) > 0 {
		tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
			isNew := g.ListeningDigest != v.Digest
			g.ListeningDigest = v.Digest
			return isNew
		})
	}
}

func joinPorts(ports []int32) string {
	texts := make([]string, len(ports))
	for n, port := range ports {
		texts[n] = strconv.Itoa(int(port))
	}
	return strings.Join(texts, ", ")
}

// RecordNamesJoined records that the relays lead to the instance, which then enters service.
func RecordNamesJoined(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	i := lifecycle.LiveInstance(tx, group, id)
	if i != nil && assess.AwaitsOnlyNames(tx.Group(group), i) {
		lifecycle.JoinNames(tx, new(*i))
	}
}

// RecordNamesDrained records that the relays send the instance no new connections. inUse is set if some may still be
// open. Only the end of a program closes them, so such an instance is terminated instead of being frozen.
func RecordNamesDrained(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, inUse bool) {
	i := lifecycle.LiveInstance(tx, group, id)
	if i == nil || !i.Naming.Is(autoscaling.AttachmentDraining) {
		return
	}
	c := *i
	freezes := i.State == autoscaling.Parking && i.ParkMode != autoscaling.ParkStopped
	if freezes && inUse {
		c.SetNaming(nil)
		lifecycle.EnterState(tx, &c, autoscaling.Terminating, note.NamesInUse())
		return
	}
	lifecycle.LeaveNames(tx, &c)
}

// RecordRelayProblem sets the group's condition RELAY_FAILING, or clears it if the problem has no message.
func RecordRelayProblem(tx *fsm.Tx, group autoscaling.UID, problem autoscaling.Condition) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		if problem.Message == "" || len(g.ServiceNames) == 0 {
			return lifecycle.ClearCondition(tx, g, autoscaling.ConditionRelayFailing)
		}
		return lifecycle.RaiseCondition(tx, g, autoscaling.ConditionRelayFailing, problem.Reason, problem.Message)
	})
}

// RecordConnections sets the group's conditions about connections, and clears each that has no message.
func RecordConnections(tx *fsm.Tx, group autoscaling.UID, mayRunOut, low autoscaling.Condition) {
	set := func(t autoscaling.ConditionType, c autoscaling.Condition) {
		tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
			if c.Message == "" || g.State == autoscaling.GroupDeleted {
				return lifecycle.ClearCondition(tx, g, t)
			}
			return lifecycle.RaiseCondition(tx, g, t, c.Reason, c.Message)
		})
	}
	set(autoscaling.ConditionConnectionsMayRunOut, mayRunOut)
	set(autoscaling.ConditionConnectionsLow, low)
}
