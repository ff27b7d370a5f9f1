package dialects

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The standard methods of v1 have the same fields for each resource, so one function serves each verb.

// maxAttempts bounds how often a write is tried that another caller's write gets in the way of.
const maxAttempts = 5

// nativeMethods returns the methods of v1 by name.
var nativeMethods = sync.OnceValue(func() map[string]protoreflect.MethodDescriptor {
	methods := map[string]protoreflect.MethodDescriptor{}
	protoregistry.GlobalFiles.RangeFilesByPackage("autoscaling.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			all := file.Services().Get(i).Methods()
			for j := range all.Len() {
				methods[string(all.Get(j).Name())] = all.Get(j)
			}
		}
		return true
	})
	return methods
})

// fields are the values of a request's fields, by name.
type fields map[string]any

// invoke calls a method of v1 by its name.
func (c *Call) invoke(ctx context.Context, name string, values fields) (protoreflect.Message, error) {
	method := nativeMethods()[name]
	request, reply := newOf(method.Input()), newOf(method.Output())
	for field, v := range values {
		if m, ok := v.(proto.Message); ok {
			v = m.ProtoReflect()
		}
		request.Set(method.Input().Fields().ByName(protoreflect.Name(field)), protoreflect.ValueOf(v))
	}
	m := reply.Interface() // the channel overwrites the struct, which invalidates reply
	err := channel{c}.Invoke(ctx, "/"+string(method.Parent().FullName())+"/"+name, request.Interface(), m)
	if !strings.HasPrefix(name, "List") {
		m = proto.Clone(m) // a response shares its maps and slices with the state, and callers edit it
	}
	return m.ProtoReflect(), err
}

func newOf(d protoreflect.MessageDescriptor) protoreflect.Message {
	t, _ := protoregistry.GlobalTypes.FindMessageByName(d.FullName()) // it is linked with its method
	return t.New()
}

func newMessage[M proto.Message]() M {
	var m M
	return m.ProtoReflect().Type().New().Interface().(M)
}

// kindOf returns the name of a message, such as AlarmTask.
func kindOf[M proto.Message]() string {
	var m M
	return string(m.ProtoReflect().Descriptor().Name())
}

func pluralOf[M proto.Message]() string { return strings.Replace(kindOf[M]()+"s", "ys", "ies", 1) }

// FullName returns the name of a resource in its parent.
func FullName[M proto.Message](parent, id string) string {
	return parent + "/" + LowerCamelCase(pluralOf[M]()) + "/" + id
}

// Get returns a resource by its full name. A name that no resource can have is not found.
func Get[M proto.Message](ctx context.Context, c *Call, name string) (M, error) {
	reply, err := c.invoke(ctx, "Get"+kindOf[M](), fields{"name": name})
	task, _ := reply.Interface().(*pb.ScheduledTask) // no cloud has tasks that run jobs
	if Is(err, autoscaling.InvalidArgument) || task.GetJob() != nil {
		err = &Error{Reason: autoscaling.NotFound, Resource: name, Message: fmt.Sprintf("%.300s was not found", name)}
	}
	return reply.Interface().(M), err
}

// Create creates a resource.
func Create[R Resource](ctx context.Context, c *Call, parent, id string, r R) (R, error) {
	if err := c.refusePastTask(r); err != nil {
		return r, err
	}
	field := SnakeCase(kindOf[R]())
	reply, err := c.invoke(ctx, "Create"+kindOf[R](), fields{"parent": parent, field + "_id": id, field: r})
	return orCurrent(ctx, c, FullName[R](parent, id), reply.Interface().(R), err)
}

// orCurrent returns the result of a write. Of one that an earlier attempt has made there is none, so it reads the resource.
func orCurrent[R Resource](ctx context.Context, c *Call, name string, written R, err error) (R, error) {
	if err == nil && written.GetName() == "" {
		return Get[R](ctx, c, name)
	}
	return written, err
}

// Update reads a resource, lets change edit it, and writes the fields that differ. If another caller has changed the
// resource meanwhile, it starts again.
func Update[R Resource](ctx context.Context, c *Call, name string, change func(R) error) (r R, err error) {
	// An update is a step whether it writes or not, and with whichever method. A second attempt finds other differences.
	step := "update " + name
	id := c.stepID(step)
	c.done[step]++
	for range maxAttempts {
		if r, err = Get[R](ctx, c, name); err != nil {
			break
		}
		before := proto.CloneOf(r)
		if err = change(r); err != nil {
			break
		}
		paths := differences(before.ProtoReflect(), r.ProtoReflect())
		if len(paths) == 0 {
			break
		}
		if r, err = write(ctx, c, r, paths, id); !Is(err, autoscaling.EtagMismatch) {
			return orCurrent(ctx, c, name, r, err)
		}
	}
	return r, err
}

func write[R Resource](ctx context.Context, c *Call, r R, paths []string, requestID string) (R, error) {
	if g, ok := any(r).(*pb.Group); ok && g.DesiredCapacity != nil && slices.Equal(paths, []string{"desired_capacity"}) {
		// The role operator may do this, but no update.
		_, err := c.invoke(ctx, "SetDesiredCapacity", fields{"name": g.Name, "desired_capacity": *g.DesiredCapacity, "request_id": requestID})
		return r, Unless(err, autoscaling.NoChange)
	}
	reply, err := c.invoke(ctx, "Update"+kindOf[R](), fields{
		SnakeCase(kindOf[R]()): r, "update_mask": &fieldmaskpb.FieldMask{Paths: paths}, "request_id": requestID,
	})
	return reply.Interface().(R), err
}

func differences(a, b protoreflect.Message) (paths []string) {
	all := a.Descriptor().Fields()
	for i := range all.Len() {
		if f := all.Get(i); a.Has(f) != b.Has(f) || a.Has(f) && !a.Get(f).Equal(b.Get(f)) {
			paths = append(paths, string(f.Name()))
		}
	}
	return paths
}

// Delete deletes a resource other than a group. A configuration that only instances still use ends with the last of them.
func Delete[R Resource](ctx context.Context, c *Call, name string) error {
	values := fields{"name": name}
	if kindOf[R]() == "Configuration" {
		values["deferred"] = true
	}
	_, err := c.invoke(ctx, "Delete"+kindOf[R](), values)
	return err
}

// Unless returns an error unless it has one of the reasons.
func Unless(err error, reasons ...autoscaling.Reason) error {
	if err != nil && slices.Contains(reasons, AsError(err).Reason) {
		return nil
	}
	return err
}
