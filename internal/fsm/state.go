package fsm

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

// position is a place in the sequence of batches.
type position struct{ term, sequence uint64 }

// state is everything that is replicated, with its indexes. While mutable is set, one
// owner writes the state in place. A frozen state never changes, and any goroutine may
// read it. The records values of the table kinds change it.
type state struct {
	mutable *epoch
	hot     *shard // while mutable: the shard that was used last, and mostly is needed next

	at    position
	stamp autoscaling.Time
	// The highest numbers that an activity and a delivery ever had.
	lastActivity autoscaling.ActivityID
	lastDelivery uint64

	cluster *autoscaling.Cluster
	flatTables
	slotTables
	accountTables

	configurations     table[autoscaling.UID, *configurationLine]
	configurationNames table[string, autoscaling.UID] // by namespace, id

	groups        table[autoscaling.UID, *shard]
	groupNames    table[string, autoscaling.UID]   // by namespace, id; without DELETED groups
	liveGroups    table[autoscaling.UID, struct{}] // those with instances that are not final
	warmGroups    table[autoscaling.UID, struct{}] // those with such instances of a warm pool
	deletedGroups table[string, autoscaling.UID]   // by namespace, id, uid
	namedGroups   table[string, autoscaling.UID]   // by namespace and id: those with service names, without DELETED ones
	users         table[string, autoscaling.UID]   // by namespace, configuration's id, group's id; without DELETED groups

	hostUse    table[string, autoscaling.Resources] // by provider, host; without those that hold nothing
	hostExits  table[string, int64]                 // likewise, the instances that are leaving
	existing   table[string, int32]                 // instances that exist, by namespace; without those that have none
	instances  locator
	addresses  table[string, struct{}]                        // by IP address, instance
	activities table[autoscaling.ActivityID, autoscaling.UID] // the activity's group

	historyBytes int // of the encoded activities and instances of all groups

	targets     table[autoscaling.UID, *outbox]
	targetNames table[string, autoscaling.UID] // by namespace, id

	requests     table[string, *autoscaling.Request] // by namespace, id
	requestOrder table[string, *autoscaling.Request] // by time, namespace, id
	requestsOf   table[string, *autoscaling.Request] // by principal, time, namespace, id
	answerBytes  int                                 // of all requests

	events      eventLog
	groupEvents table[string, *groupEvent] // by group's id, namespace, index
}

// fork returns a mutable copy of a frozen state, in constant time.
func (st *state) fork() *state {
	next := *st
	next.mutable = new(epoch)
	return &next
}

func (st *state) freeze() {
	st.events.pack()
	st.mutable, st.hot = nil, nil
}

var clusters = records[autoscaling.Cluster]{
	permanent: true,
	key:       func(*autoscaling.Cluster) key { return key{} },
	put: func(st *state, c *autoscaling.Cluster) (*autoscaling.Cluster, error) {
		replaced := st.cluster
		st.cluster = c
		return replaced, nil
	},
	remove: func(st *state, _ key) *autoscaling.Cluster {
		removed := st.cluster
		st.cluster = nil
		return removed
	},
	all: func(st *state) iter.Seq[*autoscaling.Cluster] {
		if st.cluster == nil {
			return none
		}
		return each([]*autoscaling.Cluster{st.cluster})
	},
}
