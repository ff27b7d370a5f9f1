package fsm

import (
	"fmt"
	"iter"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm/codec"
)

// kind numbers a kind of records in log and snapshot. A number is never changed or
// used again.
type kind uint8

const (
	kindCluster kind = iota + 1
	kindNode
	kindStore
	kindConfiguration
	kindVersion
	kindGroup
	kindRule
	kindAlarm
	kindTask
	kindInstance
	kindActivity
	kindRequest
	kindOrphan
	kindEvent
	kindHook
	kindNotification
	kindTarget
	kindDelivery
	kindReleased
	kindHost
	kindNamespace
	kindToken
	kindBootstrap
	kindStaged
	kindInstanceKey
	kindLevel
	kindModel
	kindSlots
	kindSecret
	kindCertificate
	kindACMEAccount
	kindVolumeHome
	kindVolumeOwner
	kindAlertLedger
	kindBackup
	kindRepository
	kindImage
	kindMetricSource
	kindHostMemory
	kindGroupEvent
	kindSizes
	kindCost
	kindCount
)

// kinds is the table of all kinds of records, in the order of a snapshot: a record
// follows the one that it belongs to. A new kind needs a number above, an entry
// here, and its records value with its operations (see children.go for a short one).
// The level comes first, so that an older version reads it before anything that it does
// not know.
var kinds = []*recordKind{
	newKind(kindLevel, "state level", fromRunning, topicStores, levels),
	newKind(kindCluster, "cluster", fromRunning, topicNone, clusters),
	newKind(kindNode, "node", fromRunning, topicNodes, nodes),
	newKind(kindStore, "provider store", fromRunning, topicStores, providerStores),
	newKind(kindHost, "host", fromRunning, topicStores, hosts),
	newKind(kindHostMemory, "host memory", fromRunning, topicNone, hostMemories),
	newKind(kindVolumeHome, "volume home", fromRunning, topicNone, volumeHomes),
	newKind(kindVolumeOwner, "volume owner", fromRunning, topicNone, volumeOwners),
	newKind(kindBackup, "backup record", fromRunning, topicNone, backupRecords),
	newKind(kindRepository, "backup repository", fromRunning, topicNone, backupRepositories),
	newKind(kindNamespace, "namespace", fromSnapshot, topicNone, namespaces),
	newKind(kindToken, "token", fromRunning, topicNone, tokens),
	newKind(kindBootstrap, "bootstrap", fromRunning, topicNone, bootstraps),
	newKind(kindInstanceKey, "instance key", fromRunning, topicNone, instanceKeys),
	newKind(kindSecret, "secret", fromSnapshot, topicNone, secrets),
	newKind(kindImage, "image", fromSnapshot, topicNone, pushedImages),
	newKind(kindMetricSource, "metric source", fromSnapshot, topicNone, metricSources),
	newKind(kindCertificate, "certificate", fromRunning, topicNodes, certificates),
	newKind(kindACMEAccount, "ACME account", fromRunning, topicNone, acmeAccounts),
	newKind(kindConfiguration, "configuration", fromSnapshot, topicConfiguration, configurations),
	newKind(kindVersion, "configuration version", fromSnapshot, topicNone, versions),
	newKind(kindGroup, "group", fromSnapshot, topicGroup, groups),
	newKind(kindRule, "rule", fromSnapshot, topicGroup, rules.records()),
	newKind(kindModel, "rule model", fromSnapshot, topicNone, ruleModels),
	newKind(kindSlots, "slot block", fromSnapshot, topicNone, slotBlocks.records()),
	newKind(kindSizes, "size block", fromSnapshot, topicNone, sizeBlocks.records()), // but see KeepAccounts
	newKind(kindCost, "cost day", fromSnapshot, topicNone, costDays.records()),
	newKind(kindAlarm, "alarm task", fromSnapshot, topicGroup, alarmTasks.records()),
	newKind(kindTask, "scheduled task", fromSnapshot, topicGroup, scheduledTasks.records()),
	newKind(kindHook, "lifecycle hook", fromSnapshot, topicGroup, lifecycleHooks.records()),
	newKind(kindNotification, "notification", fromSnapshot, topicGroup, notifications.records()),
	newKind(kindActivity, "activity", fromSnapshot, topicGroup, activities),
	newKind(kindInstance, "instance", fromSnapshot, topicGroup, instances),
	newKind(kindRequest, "request", fromRunning, topicNone, requests),
	newKind(kindOrphan, "orphan", fromNeither, topicNone, orphans),
	newKind(kindReleased, "released machine", fromRunning, topicNone, releasedMachines),
	newKind(kindTarget, "notification target", fromSnapshot, topicTarget, targets),
	newKind(kindDelivery, "delivery", fromSnapshot, topicTarget, deliveries),
	newKind(kindAlertLedger, "alert ledger", fromRunning, topicNone, alertLedgers),
	newKind(kindEvent, "event", fromRunning, topicEvents, events),
	newKind(kindGroupEvent, "group event", fromRunning, topicNone, groupEvents),
	newKind(kindStaged, "staged part", fromNeither, topicNone, stagedParts),
}

// source says which records of a kind the state has after a restore.
type source uint8

const (
	// fromSnapshot is for what the service manages. It is held until a caller confirms the restore.
	fromSnapshot source = iota + 1
	// fromRunning is for what is true of the running cluster whatever it manages, such as its nodes
	// and the rights of callers: a restore must not bring back a right that was withdrawn.
	fromRunning
	// fromNeither is for what is found anew or belongs to the restore itself.
	fromNeither
)

// byNumber has the entries of kinds at their numbers.
var byNumber = func() (all [kindCount]*recordKind) {
	for _, k := range kinds {
		all[k.kind] = k
	}
	return all
}()

// lookup returns the kind with the number, or nil if there is none.
func lookup(number uint64) *recordKind {
	if number >= uint64(kindCount) {
		return nil
	}
	return byNumber[number]
}

func (k kind) String() string {
	if known := lookup(uint64(k)); known != nil {
		return known.name
	}
	return fmt.Sprintf("kind %d", uint8(k))
}

// records is how the state keeps the records T of one kind. Its functions are the
// only ones that change them, and keep the indexes.
type records[T any] struct {
	// key identifies a record among its kind, in the state and in the log.
	key func(*T) key
	// check returns an error if a transaction must not put the record. It is optional.
	// Replay does not call it: it decides nothing.
	check func(*state, *T) error
	// share makes a new record share memory with equal parts of the others. It is optional.
	share func(*state, *T)
	// put returns the record that was replaced, if any. It fails, and changes nothing,
	// if the record that the new one belongs to does not exist.
	put func(*state, *T) (replaced *T, err error)
	// remove deletes the record and all that belong to it. It returns nil if there was
	// none.
	remove func(*state, key) (removed *T)
	// all returns the records by key. Kinds whose records are encoded once they are history
	// have stored instead.
	all    func(*state) iter.Seq[*T]
	stored func(*state) iter.Seq[kept[T]]
	// putPast puts an encoded record from log or snapshot, so that no struct has to be made
	// of it. It is optional. isPast reports whether it takes the record, by the numbers, bools
	// and strings, which are all that is set. Without isPast it takes all of them.
	putPast func(*state, key, codec.Encoded) error
	isPast  func(*T) bool
	// permanent records are never deleted on their own: remove only takes back a put.
	permanent bool
	// inGroup returns the records of a group, by id, for kinds of which a group has few.
	inGroup func(*shard) []*T
}

// recordKind is an entry of the table kinds: what log, snapshot and transactions need
// to know of a kind. Its functions are those of records[T]; any is a *T.
type recordKind struct {
	kind      kind
	name      string
	source    source
	topic     topic
	codec     *codec.Type
	permanent bool
	once      bool // no record is ever written again
	key       func(record any) key
	check     func(st *state, record any) error
	share     func(st *state, record any)
	put       func(st *state, record any) (replaced any, err error)
	remove    func(st *state, id key) (removed any)
	stored    func(st *state) iter.Seq[any]   // each a *T or, if it is kept so, a codec.Encoded
	read      func(d *codec.Decoder) incoming // any goroutine may call it
	replay    func(st *state, in incoming) error
	inGroup   func(s *shard) []key
}

// incoming is a record from log or snapshot that the state does not have yet.
type incoming struct {
	id     key
	record any           // nil if the state keeps it as past
	past   codec.Encoded // else empty
}

func newKind[T any](number kind, name string, source source, topic topic, r records[T]) *recordKind {
	// A nil *T must become a nil any.
	untyped := func(record *T) any {
		if record == nil {
			return nil
		}
		return record
	}
	k := &recordKind{
		kind: number, name: name, source: source, topic: topic, codec: codec.TypeFor[T](), permanent: r.permanent,
		key:   func(record any) key { return r.key(record.(*T)) },
		check: func(*state, any) error { return nil },
		share: func(*state, any) {},
		put: func(st *state, record any) (any, error) {
			replaced, err := r.put(st, record.(*T))
			return untyped(replaced), err
		},
		remove:  func(st *state, id key) any { return untyped(r.remove(st, id)) },
		inGroup: func(*shard) []key { return nil },
	}
	if r.stored != nil {
		k.stored = func(st *state) iter.Seq[any] { return mapped(r.stored(st), kept[T].stored) }
	} else {
		k.stored = func(st *state) iter.Seq[any] { return mapped(r.all(st), func(record *T) any { return record }) }
	}
	k.read = func(d *codec.Decoder) incoming {
		record := d.Record(k.codec)
		if d.Err() != nil {
			return incoming{}
		}
		return incoming{id: k.key(record), record: record}
	}
	k.replay = func(st *state, in incoming) error {
		k.share(st, in.record)
		_, err := k.put(st, in.record)
		return err
	}
	if r.putPast != nil {
		k.once = r.isPast == nil
		k.read = func(d *codec.Decoder) incoming {
			record, past := d.Skim(k.codec)
			if d.Err() == nil && r.isPast != nil && !r.isPast(record.(*T)) {
				return incoming{id: k.key(record), record: k.codec.Decode(past)}
			}
			return incoming{id: k.key(record), past: past}
		}
		put := k.replay
		k.replay = func(st *state, in incoming) error {
			if in.past == "" {
				return put(st, in)
			}
			return r.putPast(st, in.id, in.past)
		}
	}
	if r.check != nil {
		k.check = func(st *state, record any) error { return r.check(st, record.(*T)) }
	}
	if r.share != nil {
		k.share = func(st *state, record any) { r.share(st, record.(*T)) }
	}
	if r.inGroup != nil {
		k.inGroup = func(s *shard) (keys []key) {
			for _, record := range r.inGroup(s) {
				keys = append(keys, r.key(record))
			}
			return keys
		}
	}
	return k
}

// key identifies a record among its kind. For a record that belongs to another one, a
// is the other one's uid. In a delete, [a, b, n] is encoded in the record's place.
type key struct {
	a, b string
	n    uint64
}

// recordKey identifies a record of any kind.
type recordKey struct {
	kind kind
	key
}

func (id *key) append(b []byte, strings *codec.Strings) []byte {
	b = strings.Append(codec.AppendArray(b, 3), id.a)
	return codec.AppendUint(strings.Append(b, id.b), id.n)
}

// name returns the key as the key of a table with strings.
func (id *key) name() string {
	if id.b == "" {
		return id.a
	}
	return name(id.a, id.b)
}

func groupChild(group autoscaling.UID, id string) key { return key{a: string(group), b: id} }
