package dialects

import (
	"cmp"
	"context"
	"regexp"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

var notInID = regexp.MustCompile(`[^a-z0-9]+`)

// ID returns the native id for a cloud's name. A name that cannot be an id gets a readable one with a part of its hash.
func ID(name string) string {
	if autoscaling.ValidID(name) && !autoscaling.IsUID(name) {
		return name
	}
	id := notInID.ReplaceAllString(strings.ToLower(name), "-")
	if id == "" || id[0] < 'a' {
		id = "x-" + id
	}
	return id[:min(len(id), 54)] + "-" + Hash(name)[:8]
}

// LastID returns the id in which a full name ends.
func LastID(name string) string { return name[strings.LastIndexByte(name, '/')+1:] }

// GroupOf returns the full name of the group in the full name of a group or of its child.
func GroupOf(name string) string {
	parts := strings.SplitN(name, "/", 5)
	return strings.Join(parts[:min(len(parts), 4)], "/")
}

// Group returns the full name of a group of the caller's namespace. The id "-" stands for all groups in lists.
func (c *Call) Group(id string) string { return c.Namespace() + "/groups/" + id }

// NameOf returns the cloud's name of a resource.
func (c *Call) NameOf(r Resource) string {
	return cmp.Or(r.GetExternalNames()[c.dialect], LastID(r.GetName()))
}

// SetName gives a resource an external name. The empty name removes it.
func (c *Call) SetName(r Resource, name string) { c.setEntry(r, "external_names", name) }

// Find returns the resource that has a cloud's name, and has never been renamed.
func Find[R Resource](ctx context.Context, c *Call, parent, name string) (R, error) {
	var none R
	full := FullName[R](parent, ID(name))
	r, err := Get[R](ctx, c, full)
	if err == nil && c.NameOf(r) != name && LastID(r.GetName()) != name {
		return none, &Error{Reason: autoscaling.NotFound, Resource: full, Message: "the name " + name + " was not found"}
	}
	return r, err
}

// CreateNamed creates a resource under the id for a cloud's name.
func CreateNamed[R Resource](ctx context.Context, c *Call, parent, name string, r R) (R, error) {
	if ID(name) != name {
		c.SetName(r, name)
	}
	return Create(ctx, c, parent, ID(name), r)
}

// CreateRenamable creates a resource under a cloud's name, which is stored as the external one: only that keeps it unique
// across renames. Without a name, or if a renamed resource still has the name's id, the id is a new one with the prefix,
// or else with the name's id.
func CreateRenamable[R Resource](ctx context.Context, c *Call, parent, name, prefix string, r R) (R, error) {
	id := ID(name)
	c.SetName(r, name)
	holder, err := Get[R](ctx, c, FullName[R](parent, id))
	isTaken := err == nil && c.NameOf(holder) != name
	if isTaken || name == "" {
		id = c.NewID(cmp.Or(prefix, id[:min(len(id), 50)]))
	}
	return Create(ctx, c, parent, id, r)
}

// Put creates the resource with a cloud's name, or updates it. change gets an empty resource in the first case.
func Put[R Resource](ctx context.Context, c *Call, parent, name string, change func(R) error) (r R, err error) {
	for range maxAttempts {
		if r, err = Find[R](ctx, c, parent, name); err == nil {
			return Update(ctx, c, r.GetName(), change)
		}
		if !Is(err, autoscaling.NotFound) {
			break
		}
		r = newMessage[R]()
		if err = change(r); err != nil {
			break
		}
		if r, err = CreateNamed(ctx, c, parent, name, r); !Is(err, autoscaling.AlreadyExists) {
			break
		}
	}
	return r, err
}
