package resource

import (
	"context"
	"reflect"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/cmd/asctl/client"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// PageSize is the largest page that the API returns.
const PageSize = 1000

// fields are a request's fields by their names.
type fields map[protoreflect.Name]any

// newRequest returns a method's request with the fields set. Zero values are left out; the request may lack their fields.
func newRequest(method string, values fields) proto.Message {
	request := client.NewRequest(method)
	m := request.ProtoReflect()
	for name, value := range values {
		if !reflect.ValueOf(value).IsZero() {
			m.Set(m.Descriptor().Fields().ByName(name), protoreflect.ValueOf(value))
		}
	}
	return request
}

// Get reads a resource.
func (k *Kind) Get(ctx context.Context, conn grpc.ClientConnInterface, name string, c pb.Consistency) (proto.Message, error) {
	method := "Get" + k.messageName()
	return client.Call(ctx, conn, method, newRequest(method, fields{"name": name, "consistency": c.Number()}))
}

// Create creates a resource with a full name.
func (k *Kind) Create(ctx context.Context, conn grpc.ClientConnInterface, name string, m proto.Message) (proto.Message, error) {
	parent, id := SplitName(name)
	method := "Create" + k.messageName()
	request := newRequest(method, fields{"parent": parent})
	field := k.fieldIn(request)
	r := request.ProtoReflect()
	r.Set(field, protoreflect.ValueOfMessage(m.ProtoReflect()))
	r.Set(r.Descriptor().Fields().ByName(field.Name()+"_id"), protoreflect.ValueOfString(id))
	return client.Call(ctx, conn, method, request)
}

// Update changes the fields of a resource that the paths name. The resource has its full name.
func (k *Kind) Update(ctx context.Context, conn grpc.ClientConnInterface, m proto.Message, paths []string) (proto.Message, error) {
	method := "Update" + k.messageName()
	mask := &fieldmaskpb.FieldMask{Paths: paths}
	request := newRequest(method, fields{"update_mask": mask.ProtoReflect()})
	request.ProtoReflect().Set(k.fieldIn(request), protoreflect.ValueOfMessage(m.ProtoReflect()))
	return client.Call(ctx, conn, method, request)
}

// Deletion has the options of deleting a group. Other kinds ignore them.
type Deletion struct{ Force, SkipHooks, UnlessProtectedTask bool }

// Delete deletes a resource. For a group it returns the activity that does so.
func (k *Kind) Delete(ctx context.Context, conn grpc.ClientConnInterface, name string, how Deletion) (proto.Message, error) {
	method := "Delete" + k.messageName()
	values := fields{"name": name}
	if _, ok := k.Message.(*pb.Group); ok {
		values["force"], values["skip_hooks"] = how.Force, how.SkipHooks
		values["unless_protected_task"] = how.UnlessProtectedTask
	}
	return client.Call(ctx, conn, method, newRequest(method, values))
}

// fieldIn returns the field of a request that holds a resource of the kind.
func (k *Kind) fieldIn(request proto.Message) protoreflect.FieldDescriptor {
	all := request.ProtoReflect().Descriptor().Fields()
	for i := range all.Len() {
		if field := all.Get(i); field.Message() == k.Message.ProtoReflect().Descriptor() {
			return field
		}
	}
	panic("no " + k.messageName() + " in " + string(request.ProtoReflect().Descriptor().FullName()))
}

// Query selects what a list returns.
type Query struct {
	// Parent is the full name of the group, namespace or other resource that the list is of.
	Parent, Filter, OrderBy string
	Consistency             pb.Consistency
	// IncludeFinal also lists instances that are gone.
	IncludeFinal bool
	// Group restricts findings to a group, by its id.
	Group string
	// MeasureUsage also measures what is in use on hosts.
	MeasureUsage bool
	// SkipSizes lists volumes without measuring them.
	SkipSizes bool
}

func (k *Kind) page(ctx context.Context, conn grpc.ClientConnInterface, q Query, size int, token string) (proto.Message, error) {
	method := k.listMethod
	if method == "" {
		method = "List" + upperFirst(k.Collection)
	}
	return client.Call(ctx, conn, method, newRequest(method, fields{
		"parent": q.Parent, "filter": q.Filter, "order_by": q.OrderBy, "consistency": q.Consistency.Number(),
		"include_final": q.IncludeFinal, "group": q.Group, "page_size": int32(size), "page_token": token,
		"measure_usage": q.MeasureUsage, "skip_sizes": q.SkipSizes,
	}))
}

// List reads all pages of a list, but at most limit resources (0: all). It returns the first page's response, extended
// by the resources of the others, and the resources.
func (k *Kind) List(ctx context.Context, conn grpc.ClientConnInterface, q Query, limit int) (proto.Message, []proto.Message, error) {
	var whole proto.Message
	var items []proto.Message
	token := ""
	// The loop ends with the last page: it follows each page token once. Pages before that may be empty.
	for {
		size := PageSize
		if limit > 0 {
			size = min(PageSize, limit-len(items))
		}
		page, err := k.page(ctx, conn, q, size, token)
		if err != nil {
			return nil, nil, err
		}
		found := ItemsIn(page)
		items = append(items, found...)
		if whole == nil {
			whole = page
		} else {
			list := whole.ProtoReflect().Mutable(collectionIn(whole)).List()
			for _, m := range found {
				list.Append(protoreflect.ValueOfMessage(m.ProtoReflect()))
			}
		}
		token = page.ProtoReflect().Get(fieldNamed(page, "next_page_token")).String()
		if token == "" || limit > 0 && len(items) >= limit {
			// The token is left only in a list that is cut off.
			whole.ProtoReflect().Set(fieldNamed(whole, "next_page_token"), protoreflect.ValueOfString(token))
			return whole, items, nil
		}
	}
}

// ItemsIn returns the messages in the repeated field of a response.
func ItemsIn(response proto.Message) []proto.Message {
	list := response.ProtoReflect().Get(collectionIn(response)).List()
	items := make([]proto.Message, list.Len())
	for i := range items {
		items[i] = list.Get(i).Message().Interface()
	}
	return items
}

// collectionIn returns the first repeated field of a response.
func collectionIn(response proto.Message) protoreflect.FieldDescriptor {
	all := response.ProtoReflect().Descriptor().Fields()
	for i := range all.Len() {
		if all.Get(i).IsList() {
			return all.Get(i)
		}
	}
	panic("no repeated field in " + string(response.ProtoReflect().Descriptor().FullName()))
}

// TotalSize returns how many resources there are, including those that a list's response leaves out; 0 if the server has
// not counted them.
func TotalSize(response proto.Message) int {
	return int(response.ProtoReflect().Get(fieldNamed(response, "total_size")).Int())
}

// IsCutOff reports whether a list's response leaves resources out.
func IsCutOff(response proto.Message) bool {
	return response.ProtoReflect().Get(fieldNamed(response, "next_page_token")).String() != ""
}
