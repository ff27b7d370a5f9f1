package fsm

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
)

// IDs makes new ids.
type IDs interface {
	UID() autoscaling.UID
	InstanceID() autoscaling.InstanceID
}

// Rights tells what a caller may do beyond the resource of its request.
type Rights interface {
	Edits(*autoscaling.Group) bool
	EditsAll() bool                 // the groups of every namespace
	Operates(namespace string) bool // all of its groups
	AdministersAll() bool           // it is admin@*
}

// Tx is the newest state as one function sees and changes it. All changes are committed
// together or not at all. A Tx is valid only while the function runs.
//
// A record belongs to the state once it is put: the function must not change it
// afterwards. A Put method repairs the record's texts. It panics if the record breaks
// the shape of the state (it belongs to a group that does not exist, its name is taken,
// the lifecycle forbids the transition), so that the log never holds such a record.
type Tx struct {
	Reader
	// Principal is the caller for which the function runs. Events that it emits have it.
	Principal string
	// LimitedToGroups is set if that caller may not edit the whole namespace.
	LimitedToGroups bool
	// Rights are those of that caller. They are nil without access control, and for the service itself.
	Rights Rights

	b *Batch
}

// Now returns the replicated time of the batch. It is the same for all functions of the
// batch, and never before the stamp of an earlier batch unless SetTime was called.
func (tx *Tx) Now() autoscaling.Time { return tx.b.now }

func (tx *Tx) NewUID() autoscaling.UID               { return tx.b.ids.UID() }
func (tx *Tx) NewInstanceID() autoscaling.InstanceID { return tx.b.ids.InstanceID() }

// SetTime sets the replicated time of the batch and of the entries that follow, forward
// or back. The cluster's record notes the change, so that every node that applies the
// entry counts from t. Times in other records stay as they are.
func (tx *Tx) SetTime(t autoscaling.Time) {
	b, before, setsTime := tx.b, tx.b.now, tx.b.setsTime
	b.undo = append(b.undo, undo{at: noChange, restore: func() { b.now, b.setsTime = before, setsTime }})
	c := *tx.Cluster()
	set := autoscaling.TimeSet{Count: 1, Time: t, Before: before}
	if c.TimeSet != nil {
		set.Count += c.TimeSet.Count
		if !c.TimeSet.Adapted {
			set.Before = max(set.Before, c.TimeSet.Before)
		}
	}
	c.TimeSet = &set
	tx.PutCluster(&c)
	b.now, b.setsTime = t, true
}

func (tx *Tx) PutCluster(c *autoscaling.Cluster) { tx.put(kindCluster, c) }

// put puts a record of the kind into the state and the batch.
func (tx *Tx) put(number kind, record any) {
	k := byNumber[number]
	size := k.codec.Repair(record)
	err := k.check(tx.st, record)
	var replaced any
	if err == nil {
		k.share(tx.st, record)
		replaced, err = k.put(tx.st, record)
	}
	if err != nil {
		panic(fmt.Sprintf("fsm: put %s: %v", k.name, err))
	}
	c := change{key: recordKey{number, k.key(record)}, op: opPut, record: record, size: size}
	tx.b.write(c, undo{record: replaced})
}

// delete deletes a record of the kind, if there is one, to which no others belong.
func (tx *Tx) delete(number kind, id key) {
	if removed := byNumber[number].remove(tx.st, id); removed != nil {
		if tx.b.m.checksKeys && text.CheckLine(id.a+id.b) != nil {
			panic(fmt.Sprintf("fsm: followers would read another key than %q, %q of the deleted %s", id.a, id.b, number))
		}
		tx.b.write(deletion(number, id), undo{record: removed})
	}
}

// deleteTree deletes a record and all that belong to it. restore brings them back.
func (tx *Tx) deleteTree(number kind, id key, restore func()) {
	byNumber[number].remove(tx.st, id)
	tx.b.barrier()
	tx.b.write(deletion(number, id), undo{restore: restore})
	tx.b.barrier()
}

func deletion(number kind, id key) change {
	return change{key: recordKey{number, id}, op: opDelete, size: 8 + len(id.a) + len(id.b)}
}
