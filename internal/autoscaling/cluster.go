package autoscaling

import (
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// Cluster is the identity of a cluster. The first leader writes it at bootstrap;
// setting replicated time changes it.
type Cluster struct {
	ID          UID    `cbor:"1,keyasint,omitempty"`
	Name        string `cbor:"2,keyasint,omitempty"` // part of every ARI
	Incarnation UID    `cbor:"3,keyasint,omitempty"` // a new one after a restore from a backup
	CreateTime  Time   `cbor:"4,keyasint,omitempty" time:"history"`
	// Hold is set after a restore or recovery until a caller confirms the state.
	Hold *Hold `cbor:"5,keyasint,omitempty"`
	// AcceptedIncarnations are former incarnations whose machines belong to the cluster.
	AcceptedIncarnations []UID `cbor:"6,keyasint,omitempty"`
	// TimeSet is the latest change of replicated time; nil if there was none.
	TimeSet *TimeSet `cbor:"20,keyasint,omitempty"`
	// Autopilot is nil until it is set.
	Autopilot *Autopilot `cbor:"21,keyasint,omitempty"`
	// SSHKey logs in to added hosts. It is nil until it is needed.
	SSHKey *SSHKey `cbor:"22,keyasint,omitempty"`
	// HostGroups has the uid of the latest host group of each provider, which may be deleted.
	HostGroups map[string]string `cbor:"23,keyasint,omitempty"`
}

// Autopilot has the settings for what the leader decides about nodes by itself.
type Autopilot struct {
	// StabilizationTime is how long a node must have been caught up before it votes. 0:
	// MinStabilizationTime.
	StabilizationTime time.Duration `cbor:"1,keyasint,omitempty"`
	// RemoveDeadAfter is how long a node may be away before it is removed; 0: for ever.
	RemoveDeadAfter time.Duration `cbor:"2,keyasint,omitempty"`
}

// MinStabilizationTime is the shortest time after which a node that has caught up votes.
// No candidate waits that long for votes, so a vote that the node gave before it lost its
// data is of no use to any candidate by then.
const MinStabilizationTime = 5 * time.Second

// GetAutopilot returns the settings, also when none were made or there is no record yet.
func (c *Cluster) GetAutopilot() Autopilot {
	a := Autopilot{}
	if c != nil && c.Autopilot != nil {
		a = *c.Autopilot
	}
	a.StabilizationTime = max(a.StabilizationTime, MinStabilizationTime)
	return a
}

// Hold keeps the service from any effect: its state may be older than what runs outside.
type Hold struct {
	Time Time      `cbor:"1,keyasint,omitempty" time:"history"` // when it began
	Why  note.Note `cbor:"2,keyasint,omitempty"`
	// StateTime is the time of the state that is held. Deadlines in its records are moved by the
	// time that has passed since.
	StateTime Time `cbor:"3,keyasint,omitempty" time:"history"`
	// Foreign says that the state is another cluster's, whose machines cannot be adopted.
	Foreign bool `cbor:"4,keyasint,omitempty"`
	// TakeOver says that the cluster continues the saved one. Adoption then records the machines that are newer than the
	// state as instances.
	TakeOver bool `cbor:"5,keyasint,omitempty"`
	// Displaces says that a foreign state has replaced groups of the cluster's own, whose machines may still run.
	Displaces bool `cbor:"6,keyasint,omitempty"`
}

// TakeOverCommand makes a new cluster continue a saved one.
const TakeOverCommand = "asctl snapshot restore FILE --take-over"

// Refusal returns the error of a request that changes what is held.
func (h *Hold) Refusal() *Error {
	command := "asctl cluster confirm-restore --adopt (or --abandon)"
	if h.Foreign {
		command = "asctl cluster confirm-restore --abandon (or " + TakeOverCommand + ")"
	}
	return Errorf(WrongState, "%s: groups cannot be changed until an administrator runs %s", h.Why, command)
}

// TimeSet is a requested change of replicated time. From this entry on, every node
// counts from Time.
type TimeSet struct {
	Count  uint64 `cbor:"1,keyasint,omitempty"` // of all changes, from 1
	Time   Time   `cbor:"2,keyasint,omitempty" time:"history"`
	Before Time   `cbor:"3,keyasint,omitempty" time:"history"` // the time it replaced
	// Adapted is set when the times in all records have been adapted, see
	// TimeClass.
	Adapted bool `cbor:"4,keyasint,omitempty"`
}

// Node is the description that a node gives of itself. It is replicated so that
// every node can reach every other.
type Node struct {
	ID              string `cbor:"1,keyasint,omitempty"`
	GRPCAddress     string `cbor:"2,keyasint,omitempty"`
	HTTPAddress     string `cbor:"3,keyasint,omitempty"`
	RaftAddress     string `cbor:"4,keyasint,omitempty"`
	Version         string `cbor:"5,keyasint,omitempty"`
	ProvidersDigest string `cbor:"6,keyasint,omitempty"`
	UpdateTime      Time   `cbor:"7,keyasint,omitempty" time:"history"`

	// Directory is the id of the data directory that the node may use, and
	// Admitted the committed log index at which a leader admitted it; 0: the node
	// is a founder. Wish is the role that the node is to get, and WishReason
	// says why it does not have it yet. The leader decides all four.
	Directory  string       `cbor:"8,keyasint,omitempty"`
	Admitted   uint64       `cbor:"9,keyasint,omitempty"`
	Wish       SuffrageWish `cbor:"10,keyasint,omitempty"`
	WishReason note.Note    `cbor:"11,keyasint,omitempty"`

	// StateLevel is the highest state level that the node's version knows. The first releases
	// leave it out, see KnownLevel.
	StateLevel int32 `cbor:"12,keyasint,omitempty"`

	// OldestCertificate is the NotBefore, in Unix seconds, of the certificate that the node had when the leader
	// recorded Directory. Older certificates of the id belong to a machine that was replaced. 0: all count.
	OldestCertificate int64 `cbor:"13,keyasint,omitempty"`
}

// KnownLevel returns the highest state level that the node's version knows, as far as it told.
func (n *Node) KnownLevel() int32 {
	if n == nil {
		return 1
	}
	return max(1, n.StateLevel)
}

// GivesUpVote reports whether the node is to lose its vote or its place.
func (n *Node) GivesUpVote() bool {
	return n != nil && (n.Wish == WishNonvoter || n.Wish == WishRemoved)
}

// StateLevel says which versions can read the state, and which one leads it. A state without the
// record has level 1. The record never gets new fields, because every version must be able to read
// that it is too old.
type StateLevel struct {
	Level int32 `cbor:"1,keyasint,omitempty"`
	// Version is that of the leader that raised the level. It and later ones know the level.
	Version string `cbor:"2,keyasint,omitempty"`
	Time    Time   `cbor:"3,keyasint,omitempty" time:"history"`
}

// SuffrageWish is the role that a node is to have. Empty: the one that it has.
type SuffrageWish string

const (
	// WishVoter: it votes once it has caught up.
	WishVoter SuffrageWish = "VOTER"
	// WishNonvoter: it has the whole state and never votes.
	WishNonvoter SuffrageWish = "NONVOTER"
	// WishRemoved: it takes no part. The record is kept, so that the node can be told.
	WishRemoved SuffrageWish = "REMOVED"
)

// Told returns the part of the record that comes from the node itself.
func (n Node) Told() Node {
	n.UpdateTime, n.Directory, n.Admitted, n.Wish, n.WishReason = 0, "", 0, "", ""
	n.OldestCertificate = 0
	return n
}

// ProviderStore records the store that holds a compute provider's machines. A
// listing from another store does not show whether our machines exist.
type ProviderStore struct {
	Provider string `cbor:"1,keyasint,omitempty"`
	Store    string `cbor:"2,keyasint,omitempty"` // empty: unknown, the next listing sets it
	Time     Time   `cbor:"3,keyasint,omitempty" time:"history"`
	// Gone is set if the machines were given up while the provider was not configured: they
	// are all lost.
	Gone bool `cbor:"4,keyasint,omitempty"`
	// TakesHosts is set if callers add hosts to the provider. Without any host it has no capacity.
	TakesHosts bool `cbor:"5,keyasint,omitempty"`
	// Catalog is set if the provider rents machines.
	Catalog *Catalog `cbor:"6,keyasint,omitempty"`
	// MeasuresMemory is set if the provider reports the bytes that its machines use, so that their groups get a need.
	MeasuresMemory bool `cbor:"7,keyasint,omitempty"`
}

// Orphan is a machine that has the cluster's tag but no record. It is deleted at
// RemoveAfter unless it has been recorded or has disappeared by then. If RemoveAfter is
// zero, a restored state does not know the machine, and a caller decides about it.
type Orphan struct {
	Provider    string     `cbor:"1,keyasint,omitempty"`
	Instance    InstanceID `cbor:"2,keyasint,omitempty"`
	MachineID   string     `cbor:"3,keyasint,omitempty"`
	FirstSeen   Time       `cbor:"4,keyasint,omitempty" time:"since"`
	RemoveAfter Time       `cbor:"5,keyasint,omitempty" time:"deadline"`
	// InstanceType and Zone determine the machine's price.
	InstanceType string `cbor:"6,keyasint,omitempty"`
	Zone         string `cbor:"7,keyasint,omitempty"`
}

// StagedPart is a part of the state that a restore is about to put in place.
type StagedPart struct {
	Number uint64 `cbor:"1,keyasint,omitempty"`
	Data   []byte `cbor:"2,keyasint,omitempty"`
}

// Request keeps the response to an accepted change, so that a repeated request with
// the same id changes nothing and gets the same response.
type Request struct {
	Namespace string `cbor:"1,keyasint,omitempty"`
	ID        string `cbor:"2,keyasint,omitempty"`
	Hash      []byte `cbor:"3,keyasint,omitempty"` // of the method and the canonical content
	// Answer is the encoded first response. If it is longer than MaxAnswer, it is
	// empty and Name is the resource to read instead.
	Answer []byte `cbor:"4,keyasint,omitempty"`
	Name   string `cbor:"5,keyasint,omitempty"`
	Time   Time   `cbor:"6,keyasint,omitempty" time:"since"`
	// Principal is the caller. Beyond MaxRequests or MaxAnswers, a new request replaces the
	// oldest ones of the same caller.
	Principal string `cbor:"7,keyasint,omitempty"`
}

// Bounds of the idempotency memory: 24 hours, and for the whole cluster MaxRequests with
// responses of MaxAnswers bytes.
const (
	MaxAnswer   = 4 << 10 // bytes
	MaxRequests = 200_000
	MaxAnswers  = 128 << 20 // bytes
)
