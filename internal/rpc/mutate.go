package rpc

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// Mutation is a request that changes something.
type Mutation interface {
	proto.Message
	GetRequestId() string
	GetValidateOnly() bool
}

// Recorded is the error of an operation that recorded its refusal: what it wrote is
// committed, and the caller gets Refusal.
type Recorded struct{ Refusal *autoscaling.Error }

func (r *Recorded) Error() string { return r.Refusal.Message }

// Write is an operation on the writer, with the request that asks for it.
type Write[A proto.Message] struct {
	Request Mutation
	// Run is pure over tx and makes the response itself, while tx is valid.
	Run func(tx *fsm.Tx) (A, error)
	// Again makes the response to a repeated request if the first response was too large to
	// be kept. It gets the name of the resource in that response, if there is one. Again is
	// nil for responses that are always small.
	Again func(tx *fsm.Tx, name string) (A, error)
}

// errDryRun makes the writer undo what a dry run wrote.
var errDryRun = errors.New("dry run")

// Mutate runs one operation on the writer and returns its response. Only Mutate and
// MutateEach know request_id and validate_only:
//
//   - a request_id that was accepted before gets its first response again, and one that
//     meant something else is refused; only accepted requests are remembered;
//   - a dry run is the operation itself, undone;
//   - a recorded refusal is committed and then returned as the error that it is.
func Mutate[A proto.Message](ctx context.Context, s *Server, w Write[A]) (A, error) {
	m := newMutation(CallOf(ctx), w)
	return m.result(s.node.Do(ctx, m.run))
}

// mutation is one request on its way through the writer.
type mutation[A proto.Message] struct {
	Write[A]
	call   *Call
	id     string // the request_id
	hash   []byte // of the content, if there is an id
	dryRun bool

	answer  A
	refused *autoscaling.Error // recorded
}

func newMutation[A proto.Message](c *Call, w Write[A]) *mutation[A] {
	m := &mutation[A]{Write: w, call: c, id: w.Request.GetRequestId(), dryRun: w.Request.GetValidateOnly()}
	if m.id != "" {
		m.hash = contentHash(w.Request)
	}
	return m
}

// result returns what the caller gets, given the error of the writer.
func (m *mutation[A]) result(err error) (A, error) {
	var none A
	if err != nil && !errors.Is(err, errDryRun) {
		return none, err
	}
	if m.refused != nil {
		return none, m.refused
	}
	return m.answer, nil
}

// run is what the writer runs. An error undoes what was written.
func (m *mutation[A]) run(tx *fsm.Tx) (err error) {
	if m.id != "" {
		if earlier := tx.Request(m.call.Namespace(), m.id); earlier != nil {
			m.answer, err = m.replay(tx, earlier)
			return err
		}
	}
	tx.Principal, tx.LimitedToGroups = m.call.Principal, m.call.limitedToGroups()
	if m.call.limited {
		tx.Rights = m.call
	}
	if err := m.call.checkHostGroups(tx.Reader, m.resource()); err != nil {
		return err
	}
	if err := control.CheckMark(tx.Reader, m.call.Namespace(), m.call.mark); err != nil {
		return err
	}
	answer, err := m.Run(tx)
	var recorded *Recorded
	switch {
	case errors.As(err, &recorded):
		m.refused = recorded.Refusal
		if m.dryRun {
			m.refused = unrecorded(m.refused)
		}
	case err != nil:
		return err
	}
	m.answer = answer
	switch {
	case m.dryRun:
		if err := tx.CheckHold(); err != nil {
			return err
		}
		return errDryRun
	case m.refused == nil && m.id != "":
		return m.remember(tx)
	}
	return nil
}

// resource returns the name of what the request changes. Each request of a batch has its own.
func (m *mutation[A]) resource() string {
	if r := m.call.route; r != nil && r.items != nil {
		name, _ := r.itemResource.in(m.Request.ProtoReflect())
		return name.String()
	}
	return m.call.Resource
}

// unrecorded returns a refusal without the name of its record, which a dry run undid.
func unrecorded(refused *autoscaling.Error) *autoscaling.Error {
	c := *refused
	c.Metadata = maps.Clone(refused.Metadata)
	delete(c.Metadata, "activity")
	return &c
}

// unnamed is remembered instead of the name if a large response has none.
const unnamed = "-"

// remember keeps the response under the request's id; a large one only by name. It is
// part of the log entry, so it is encoded here, on the writer.
func (m *mutation[A]) remember(tx *fsm.Tx) error {
	encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(m.answer)
	if err != nil {
		return err
	}
	r := &autoscaling.Request{
		Namespace: m.call.Namespace(), ID: m.id, Hash: m.hash, Time: tx.Now(), Principal: m.call.Principal,
	}
	if len(encoded) <= autoscaling.MaxAnswer {
		r.Answer = encoded
	} else if named, ok := any(m.answer).(interface{ GetName() string }); ok {
		r.Name = named.GetName()
	} else {
		r.Name = unnamed
	}
	tx.PutRequest(r)
	return nil
}

// replay returns the response that an earlier request with the same id got.
func (m *mutation[A]) replay(tx *fsm.Tx, earlier *autoscaling.Request) (A, error) {
	var none A
	if !bytes.Equal(earlier.Hash, m.hash) {
		return none, autoscaling.Errorf(autoscaling.IdempotencyMismatch,
			"the request_id %q was used before, with other content", earlier.ID)
	}
	if earlier.Name != "" {
		if m.Again == nil {
			return none, fmt.Errorf("the answer to request_id %q was too large to be kept", earlier.ID)
		}
		return m.Again(tx, earlier.Name)
	}
	answer := none.ProtoReflect().Type().New().Interface().(A)
	return answer, proto.Unmarshal(earlier.Answer, answer)
}

// contentHash returns the hash of a request's type and content: the same for the
// same request, whether it is a dry run or not.
func contentHash(req Mutation) []byte {
	canonical := proto.CloneOf(req)
	m := canonical.ProtoReflect()
	fields := m.Descriptor().Fields()
	for _, name := range []protoreflect.Name{"request_id", "validate_only"} {
		m.Clear(fields.ByName(name))
	}
	h := sha256.New()
	h.Write([]byte(m.Descriptor().FullName()))
	content, err := proto.MarshalOptions{Deterministic: true}.Marshal(canonical)
	if err != nil {
		panic("rpc: encode a decoded request: " + err.Error())
	}
	h.Write([]byte{0})
	h.Write(content)
	return h.Sum(nil)
}
