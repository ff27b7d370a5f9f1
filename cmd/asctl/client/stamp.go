package client

import (
	"fmt"
	"strconv"
	"uuid"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// stamped is what a request carries.
type stamped struct {
	// change reports whether the call changes something.
	change    bool
	requestID string
	// repeatable reports whether the call may be repeated: reads may, and changes that the servers remember by their id.
	repeatable bool
}

// stamp gives a change a request id, which is the same in all attempts, and marks it as a dry run if that is wanted.
func (c *Cluster) stamp(method string, args any) stamped {
	message, ok := args.(proto.Message)
	if !ok {
		return stamped{}
	}
	m := message.ProtoReflect()
	fields := m.Descriptor().Fields()
	id := fields.ByName("request_id")
	if id == nil {
		return stamped{repeatable: true}
	}
	if m.Get(id).String() == "" {
		m.Set(id, protoreflect.ValueOfString(c.requestID()))
	}
	dry := fields.ByName("validate_only")
	if dry != nil && c.options.DryRun {
		m.Set(dry, protoreflect.ValueOfBool(true))
	}
	change := !c.options.DryRun && (dry == nil || !m.Get(dry).Bool())
	return stamped{change: change, requestID: m.Get(id).String(), repeatable: !notRemembered[method]}
}

// requestID returns the id of the next change. A command that makes the same changes again with the first id uses the
// same ids, unless it converges.
func (c *Cluster) requestID() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.options.RequestID == "" {
		c.options.RequestID = uuid.New().String()
	}
	if c.options.Converges {
		// The next run leaves out what this one has done, so that numbers would go to other changes.
		return fmt.Sprintf("%.91s.%s", c.options.RequestID, uuid.New()) // an id has at most 128 characters
	}
	if c.changes++; c.changes == 1 {
		return c.options.RequestID
	}
	return c.options.RequestID + "." + strconv.Itoa(c.changes)
}
