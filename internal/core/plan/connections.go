package plan

import (
	"cmp"
	"maps"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

const (
	// connectionMemory is how long a machine's highest count stands, and a group without connections stays a client.
	connectionMemory = 10 * time.Minute
	// shortageMemory is how long a shortage stands after a count has shown it. Failures are judged after they happen.
	shortageMemory = time.Minute
	// usedUpPercent of the limit count as all of it, since health checks and dumps connect past the relays.
	usedUpPercent = 95
)

// ConnectionMeter judges the connections to one group with MaxConnections. Its zero value is ready for use.
type ConnectionMeter struct {
	limit    int
	peaks    map[autoscaling.InstanceID]connectionPeak
	usedUpAt autoscaling.Time
	tooFewAt map[autoscaling.UID]autoscaling.Time
}

type connectionPeak struct {
	group autoscaling.UID
	count int
	time  autoscaling.Time
}

// ConnectionVerdict has the conditions that a group should have. One without a message does not hold.
type ConnectionVerdict struct{ MayRunOut, Low autoscaling.Condition }

// IsRecordedIn reports whether the group has just these conditions.
func (v ConnectionVerdict) IsRecordedIn(g *autoscaling.Group) bool {
	hasWarning := g.ConditionOf(autoscaling.ConditionConnectionsMayRunOut).Message == v.MayRunOut.Message
	return hasWarning && g.LowConnections() == v.Low.Message
}

// connectionClient is a group that uses a service.
type connectionClient struct {
	*autoscaling.Group
	open    int   // connections of all its instances
	most    int   // of one instance
	peak    int   // of one instance, within connectionMemory
	weight  int32 // of its lightest instance; 0: it has none
	started int32 // capacity that is in service or connected
}

// instancesFor returns how many instances have that capacity.
func (c connectionClient) instancesFor(capacity int32) int {
	weight := max(c.weight, 1)
	return int((max(capacity, 0) + weight - 1) / weight)
}

// inDeploy returns the capacity that runs while the group is deployed at the size.
func (c connectionClient) inDeploy(size int32) int32 {
	if _, most := c.HealthyPercents(); most <= 100 {
		return size
	}
	return size + c.SurgeAt(size)
}

// Judge takes the open connections to the service by machine, and adds what follows to the verdicts of its namespace.
func (m *ConnectionMeter) Judge(
	r fsm.Reader, service *autoscaling.Group, counts map[string]int, now autoscaling.Time,
	verdicts map[autoscaling.UID]ConnectionVerdict,
) {
	if limit := int(service.MaxConnections) * int(max(service.Desired, 1)); limit != m.limit {
		*m = ConnectionMeter{
			limit: limit, peaks: map[autoscaling.InstanceID]connectionPeak{},
			tooFewAt: map[autoscaling.UID]autoscaling.Time{},
		}
	}
	maps.DeleteFunc(m.peaks, func(_ autoscaling.InstanceID, p connectionPeak) bool {
		return now.Sub(p.time) > connectionMemory
	})
	maps.DeleteFunc(m.tooFewAt, func(_ autoscaling.UID, at autoscaling.Time) bool { return now.Sub(at) > shortageMemory })
	open := 0
	for _, count := range counts {
		open += count
	}
	if 100*open >= usedUpPercent*m.limit {
		m.usedUpAt = now
	}
	isUsedUp := m.usedUpAt != 0 && now.Sub(m.usedUpAt) <= shortageMemory

	clients := m.clients(r, service.Namespace, counts, now)
	for _, c := range clients {
		// An instance that cannot fill its pool may exit between two counts, so no count would show the limit reached.
		if coming := c.most * c.instancesFor(c.inDeploy(c.Desired)-c.started); open+coming > m.limit {
			m.tooFewAt[c.UID] = now
		}
		v := verdicts[c.UID]
		switch {
		case isUsedUp:
			v.Low.Reason = autoscaling.ConnectionsUsedUp
			v.Low.Message = note.ConnectionsUsedUp(m.limit, service.ID)
		case m.tooFewAt[c.UID] != 0 && v.Low.Message == "":
			v.Low.Reason = autoscaling.ConnectionsTooFewLeft
			v.Low.Message = note.ConnectionsTooFew(m.limit, service.ID, c.ID)
		}
		verdicts[c.UID] = v
	}
	v := verdicts[service.UID]
	v.MayRunOut = m.forecast(service, clients, open)
	verdicts[service.UID] = v
}

// clients records the counts, and returns the groups of the namespace that have connected lately.
func (m *ConnectionMeter) clients(
	r fsm.Reader, namespace string, counts map[string]int, now autoscaling.Time,
) (clients []connectionClient) {
	isClient := map[autoscaling.UID]bool{}
	for _, p := range m.peaks {
		isClient[p.group] = true
	}
	for g := range r.Groups(namespace) {
		c := connectionClient{Group: g}
		for i := range r.InstancesAndJobs(g.UID) {
			count, hasConnected := counts[string(i.ID)]
			if hasConnected && count >= m.peaks[i.ID].count {
				m.peaks[i.ID] = connectionPeak{g.UID, count, now}
				isClient[g.UID] = true
			}
			if i.Job != nil || i.Warm { // they are no part of the group's size
				continue
			}
			c.open += count
			c.most = max(c.most, count)
			c.peak = max(c.peak, m.peaks[i.ID].count)
			c.weight = min(cmp.Or(c.weight, i.Capacity()), i.Capacity())
			if count > 0 || i.State == autoscaling.InService {
				c.started += i.Capacity()
			}
		}
		if isClient[g.UID] {
			clients = append(clients, c)
		}
	}
	return clients
}

// forecast returns the warning if the clients exceed the limit while all of them are deployed at their max sizes.
func (m *ConnectionMeter) forecast(
	service *autoscaling.Group, clients []connectionClient, open int,
) autoscaling.Condition {
	var shares []any
	need := 0
	rest := open
	for _, c := range clients {
		if c.peak > 0 {
			shares = append(shares, note.ConnectionsKept(c.ID, c.peak))
			need += c.peak * c.instancesFor(c.inDeploy(c.Max))
			rest -= c.open
		}
	}
	if rest > 0 {
		shares = append(shares, note.ConnectionsOfRest(rest))
		need += rest
	}
	if need <= m.limit {
		return autoscaling.Condition{}
	}
	message := note.ConnectionsMayRunOut(note.ConnectionClients(shares...), need, service.ID, m.limit)
	return autoscaling.Condition{Reason: "ABOVE_LIMIT", Message: message}
}
