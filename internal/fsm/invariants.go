package fsm

import (
	"fmt"
	"maps"

	"github.com/asctl/as/internal/autoscaling"
)

// CheckInvariants returns a sentence for every broken invariant of the state, in a fixed
// order, and nothing for a sound state. It checks every record, but only the newest events.
// Tests that call it after each step should call codec.Remember first.
func (r Reader) CheckInvariants() []string {
	c := &check{Reader: r, existing: map[string]int32{}}
	c.configurations()
	c.groups()
	c.slots()
	c.hosts()
	c.outboxes()
	c.alertLedgers()
	c.released()
	c.indexes()
	c.requests()
	c.events()
	return c.broken
}

// check collects broken invariants.
type check struct {
	Reader
	broken []string
	where  string // the record that is checked

	// The numbers of records found, to be compared with the indexes.
	instances, activities, targets int
	addresses                      int
	live, deleted, users           int                 // groups
	existing                       map[string]int32    // instances, by namespace
	history                        int                 // bytes
	loads                          map[string]hostLoad // by provider, host
}

// must notes a broken invariant unless ok is true.
func (c *check) must(ok bool, format string, args ...any) {
	if !ok {
		c.broken = append(c.broken, c.where+": "+fmt.Sprintf(format, args...))
	}
}

func (c *check) configurations() {
	names := 0
	for uid, l := range c.st.configurations.all(c.st.mutable) {
		record := l.record
		c.where = fmt.Sprintf("configuration %s/%s", record.Namespace, record.ID)
		c.must(record.UID == uid, "stored under uid %q, but has uid %q", uid, record.UID)
		named, _ := c.st.configurationNames.get(name(record.Namespace, record.ID))
		c.must((named == uid) != record.Deleted, "the index by name has uid %q", named)
		if !record.Deleted {
			names++
		}
		for n, v := range l.versions {
			c.must(v.Configuration == uid, "version %d belongs to configuration %q", v.Version, v.Configuration)
			c.must(v.Version > 0 && (n == 0 || l.versions[n-1].Version < v.Version),
				"version %d is out of order", v.Version)
			c.must(v.Version <= record.Latest, "version %d exceeds the latest version, %d", v.Version, record.Latest)
		}
		for _, named := range []int32{record.Latest, record.Default} {
			c.must(named == 0 || c.ConfigurationVersion(uid, named) != nil,
				"latest or default version %d does not exist", named)
		}
	}
	c.where = "configurations"
	c.must(names == c.st.configurationNames.len(),
		"%d exist, the index by name has %d", names, c.st.configurationNames.len())
}

// indexes compares the sizes of the indexes with the numbers of records found. Since every
// record was found in its index, equal numbers mean that the index has nothing else.
func (c *check) indexes() {
	c.where = "indexes"
	same := func(what string, found, indexed int) {
		c.must(found == indexed, "%d %s exist, the index has %d", found, what, indexed)
	}
	same("groups", c.live, c.st.groupNames.len())
	same("deleted groups", c.deleted, c.st.deletedGroups.len())
	same("groups with a configuration", c.users, c.st.users.len())
	same("instances", c.instances, c.st.instances.groups.len()+c.st.instances.others.len())
	same("addresses of instances", c.addresses, c.st.addresses.len())
	same("activities", c.activities, c.st.activities.len())
	same("notification targets", c.targets, c.st.targetNames.len())
	c.must(maps.Equal(c.existing, maps.Collect(c.st.existing.all(c.st.mutable))), "%v instances exist by namespace, the index has %v",
		c.existing, maps.Collect(c.st.existing.all(c.st.mutable)))
	same("bytes of history", c.history, c.st.historyBytes)
}

func (c *check) requests() {
	c.where = "requests"
	c.must(c.st.requests.len() == c.st.requestOrder.len(),
		"%d exist, the index by time has %d", c.st.requests.len(), c.st.requestOrder.len())
	c.must(c.st.requests.len() == c.st.requestsOf.len(),
		"%d exist, the index by caller has %d", c.st.requests.len(), c.st.requestsOf.len())
	c.must(c.st.requests.len() <= autoscaling.MaxRequests,
		"%d exceed the limit of %d", c.st.requests.len(), autoscaling.MaxRequests)
	answers := 0
	for r := range c.Requests() {
		answers += len(r.Answer)
		c.where = fmt.Sprintf("request %s/%s", r.Namespace, r.ID)
		c.must(c.Request(r.Namespace, r.ID) == r, "the id leads to another record")
		c.must(len(r.Answer) <= autoscaling.MaxAnswer,
			"the answer has %d bytes, at most %d are allowed", len(r.Answer), autoscaling.MaxAnswer)
	}
	c.where = "requests"
	c.must(answers == c.st.answerBytes, "the answers have %d bytes, %d are counted", answers, c.st.answerBytes)
}

// newestEvents is the number of events that are checked. Older ones were checked when they
// were new, and never change.
const newestEvents = 1024

func (c *check) events() {
	c.where = "events"
	first, last := c.FirstEvent(), c.LastEvent()
	if last == 0 {
		return
	}
	c.must(last-first < MaxEvents, "%d exceed the limit of %d", last-first+1, MaxEvents)
	next := first
	if last-first >= newestEvents {
		next = last - newestEvents + 1
	}
	previous := autoscaling.Time(0)
	for e := range c.Events(next - 1) {
		c.must(e.Index == next, "event %d is in the place of event %d", e.Index, next)
		c.must(e.Time >= previous || e.Type == autoscaling.EventTimeSet,
			"event %d has an earlier time than the event before it", e.Index)
		next, previous = e.Index+1, e.Time
	}
	c.must(next == last+1, "the newest is %d, but the last number given is %d", next-1, last)
}
