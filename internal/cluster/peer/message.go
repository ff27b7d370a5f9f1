package peer

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"github.com/asctl/as/internal/autoscaling"
)

// request is what one node asks of another. Exactly one of its fields is set. A
// server handles the requests of a connection one after another.
type request struct {
	Hello *hello `cbor:"1,keyasint,omitempty"`
	Ping  *ping  `cbor:"2,keyasint,omitempty"`
	Ask   *ask   `cbor:"3,keyasint,omitempty"`
	// Found asks for agreement to a founding. Admit allows a node to take part.
	Found *Founding  `cbor:"4,keyasint,omitempty"`
	Admit *Admission `cbor:"5,keyasint,omitempty"`
	Term  bool       `cbor:"6,keyasint,omitempty"` // asks for the term that the node is in
	// Parcel has a meaning only above this package.
	Parcel []byte `cbor:"20,keyasint,omitempty"`
}

type response struct {
	Hello  *hello  `cbor:"1,keyasint,omitempty"`
	Pong   *State  `cbor:"2,keyasint,omitempty"`
	Answer *answer `cbor:"3,keyasint,omitempty"`
	Parcel []byte  `cbor:"20,keyasint,omitempty"`
	// Refused is why a hello was not accepted, in a sentence. Duplicate reports that
	// another process is known under the caller's node id.
	Refused   string `cbor:"4,keyasint,omitempty"`
	Duplicate bool   `cbor:"5,keyasint,omitempty"`
	// Forgot is why the caller's data is older than what this node saw of it. The
	// hello is accepted all the same, so that the caller learns how to come back.
	Forgot string `cbor:"6,keyasint,omitempty"`
	Done   bool   `cbor:"7,keyasint,omitempty"` // of Found and Admit
	Term   uint64 `cbor:"8,keyasint,omitempty"` // 0: the node takes no part in Raft
	// Removed is why the caller is not a member of the cluster any more. Only the
	// leader says so.
	Removed string `cbor:"9,keyasint,omitempty"`
	// Reach answers the question of a ping about a host.
	Reach autoscaling.Reach `cbor:"10,keyasint,omitempty"`
}

// hello opens a connection, in both directions.
type hello struct {
	Record   autoscaling.Node `cbor:"1,keyasint"`
	Boot     string           `cbor:"2,keyasint"` // different for each run of a process
	Identity Identity         `cbor:"3,keyasint"`
	Claim    Claim            `cbor:"4,keyasint"`
}

// ping asks for the other's State. Reports, when Shipped, are all reports of
// the node that pings.
type ping struct {
	Reports []Report `cbor:"1,keyasint,omitempty"`
	Shipped bool     `cbor:"2,keyasint,omitempty"`
	// Withheld is set if the other node does not lead. Otherwise, reports that are not shipped have not changed.
	Withheld bool `cbor:"3,keyasint,omitempty"`
	// TermEnds are the recent ones that the node knows of. A leader that stops cannot wait to be asked for them.
	TermEnds []TermEnd `cbor:"4,keyasint,omitempty"`
	// Host is nil unless the leader asks about a host that it does not reach.
	Host *hostQuestion `cbor:"5,keyasint,omitempty"`
}

// State is what a node reports about itself in every pong.
type State struct {
	Clock   autoscaling.Time `cbor:"1,keyasint"` // its wall clock
	Term    uint64           `cbor:"2,keyasint"`
	Applied uint64           `cbor:"3,keyasint"` // Raft's indexes
	Commit  uint64           `cbor:"4,keyasint"`
	Last    uint64           `cbor:"5,keyasint"`
	Leads   bool             `cbor:"6,keyasint"` // it leads and accepts writes
	// Identity and Claim change while a connection lasts: a fresh node becomes a
	// member.
	Identity Identity `cbor:"7,keyasint"`
	Claim    Claim    `cbor:"8,keyasint"`
	// Mute is why it takes no part in Raft, in a sentence; empty: it does.
	Mute string `cbor:"20,keyasint,omitempty"`
	// Conditions are the problems that the node finds with itself. Room reports that
	// it may lead in place of a node that runs short of a resource.
	Conditions []autoscaling.Condition `cbor:"23,keyasint,omitempty"`
	Room       bool                    `cbor:"24,keyasint,omitempty"`
	// Suspects reports that the node's disk has not responded for a while, so that
	// the others check theirs. Writes reports that a write has just succeeded.
	Suspects bool `cbor:"21,keyasint,omitempty"`
	Writes   bool `cbor:"22,keyasint,omitempty"`
	// Digest is the newest one that the node took of its state; nil: none yet.
	Digest *Digest `cbor:"30,keyasint,omitempty"`
	// MasterKeys are the ids of its master keys. TellsKeys is false for versions without secrets.
	MasterKeys []string `cbor:"31,keyasint,omitempty"`
	TellsKeys  bool     `cbor:"32,keyasint,omitempty"`
	// Lacks counts what it would need as the leader and does not have; nil: unknown.
	Lacks *int `cbor:"33,keyasint,omitempty"`
	// ReplacedBy is a later incarnation of the cluster that the node has met; empty: none.
	ReplacedBy autoscaling.UID `cbor:"40,keyasint,omitempty"`
}

// Has reports whether the node has a condition of the type.
func (s State) Has(kind autoscaling.ConditionType) bool {
	return slices.ContainsFunc(s.Conditions, func(c autoscaling.Condition) bool { return c.Type == kind })
}

// TermEnd is the end of a term that had a leader.
type TermEnd struct {
	Term        uint64           `cbor:"1,keyasint"`
	Time        autoscaling.Time `cbor:"2,keyasint"`           // replicated time
	Transferred bool             `cbor:"3,keyasint,omitempty"` // the leader handed over
}

// Digest is a checksum of a node's state at a log entry that asked for it. If two
// digests have the same index and build, equal sums mean equal states.
type Digest struct {
	Index uint64 `cbor:"1,keyasint"`
	Sum   []byte `cbor:"2,keyasint"`
	Build string `cbor:"3,keyasint"` // of the program that took it
}

// ask is the death detector's question: does the other node find this leader
// gone, too?
type ask struct {
	Leader string `cbor:"1,keyasint"`
	Term   uint64 `cbor:"2,keyasint"`
}

type answer struct {
	Gone      bool   `cbor:"1,keyasint"`
	LastTerm  uint64 `cbor:"2,keyasint"`
	LastIndex uint64 `cbor:"3,keyasint"`
}

// kind is the kind of a message. The frame states it before the message arrives.
type kind byte

const (
	unknownKind kind = iota
	helloKind
	pingKind
	askKind
	foundKind
	admitKind
	parcelKind
	responseKind
	termKind
)

// maxMessage bounds the messages of each kind, in bytes. Only pings are large:
// they carry reports of some hundred thousand targets. A kind that is missing
// here is not valid.
var maxMessage = map[kind]uint32{
	helloKind:    64 << 10,
	pingKind:     8 << 20,
	askKind:      64 << 10,
	foundKind:    64 << 10,
	admitKind:    64 << 10,
	parcelKind:   1 << 20,
	termKind:     1 << 10,
	responseKind: 64 << 10,
}

func (r *request) kind() kind {
	switch {
	case r.Hello != nil:
		return helloKind
	case r.Ping != nil:
		return pingKind
	case r.Ask != nil:
		return askKind
	case r.Found != nil:
		return foundKind
	case r.Admit != nil:
		return admitKind
	case len(r.Parcel) > 0: // an empty one is not encoded
		return parcelKind
	case r.Term:
		return termKind
	}
	return unknownKind
}

func (r *response) kind() kind { return responseKind }

// message is a request or a response.
type message interface{ kind() kind }

// headSize is the size of a frame's header: the message's kind and length.
const headSize = 5

// writeMessage writes v after a header with its kind and length, in one Write.
func writeMessage(w io.Writer, v message) error {
	frame, err := encodeMessage(v)
	if err != nil {
		return err
	}
	_, err = w.Write(frame)
	return err
}

// encodeMessage returns v after a header with its kind and length.
func encodeMessage(v message) ([]byte, error) {
	body, err := cbor.Marshal(v)
	if err != nil {
		return nil, fmt.Errorf("encode a message: %w", err)
	}
	if err := checkSize(v.kind(), uint64(len(body))); err != nil {
		return nil, err
	}
	head := append(make([]byte, 0, headSize+len(body)), byte(v.kind()))
	return append(binary.BigEndian.AppendUint32(head, uint32(len(body))), body...), nil
}

// readMessage reads one message into v. Memory is allocated as bytes arrive, not
// by the length that the header states.
func readMessage(r io.Reader, v message) error {
	var head [headSize]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return err
	}
	said, n := kind(head[0]), binary.BigEndian.Uint32(head[1:])
	if err := checkSize(said, uint64(n)); err != nil {
		return err
	}
	var body bytes.Buffer
	if _, err := io.CopyN(&body, r, int64(n)); err != nil {
		if err == io.EOF {
			err = io.ErrUnexpectedEOF
		}
		return err
	}
	if err := cbor.Unmarshal(body.Bytes(), v); err != nil {
		return fmt.Errorf("decode a message: %w", err)
	}
	if v.kind() != said {
		return fmt.Errorf("message of kind %d in a frame of kind %d", v.kind(), said)
	}
	return nil
}

func checkSize(k kind, size uint64) error {
	limit, ok := maxMessage[k]
	if !ok {
		return fmt.Errorf("message of kind %d, which does not exist", k)
	}
	if size > uint64(limit) {
		return fmt.Errorf("message of kind %d has %d bytes: at most %d are allowed", k, size, limit)
	}
	return nil
}
