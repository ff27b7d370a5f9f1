package openstack

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

var uuid = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

// resource is an image, a network, a flavor or a server group.
type resource struct {
	ID, Name          string
	VCPUs, RAM        int32
	Policies, Members []string
}

func (p *platform) Catalog(ctx context.Context) (c autoscaling.Catalog, err error) {
	flavors, err := p.lookup(ctx, "flavor", "")
	for _, f := range flavors {
		c.Types = append(c.Types, autoscaling.MachineType{Name: f.Name, CPUMillis: f.VCPUs * 1000, MemoryMiB: f.RAM})
	}
	return c, err
}

// resolve returns the id for a name or an id.
func (p *platform) resolve(ctx context.Context, kind, name string) (string, error) {
	if name == "" || uuid.MatchString(name) {
		return name, nil
	}
	found, err := p.lookup(ctx, kind, name)
	found = slices.DeleteFunc(slices.Clone(found), func(r resource) bool { return r.Name != name && r.ID != name })
	switch {
	case err != nil:
		return "", err
	case len(found) == 0:
		return "", invalid("the project has no %s named %q", kind, name)
	case len(found) > 1:
		return "", invalid("%d %ss are named %q: use an id, such as %s", len(found), kind, name, found[0].ID)
	}
	return found[0].ID, nil
}

func (p *platform) lookup(ctx context.Context, kind, name string) ([]resource, error) {
	service, query := kind, "?name="+url.QueryEscape(name)
	switch kind {
	case "image":
		query = "?name=eq:" + url.QueryEscape(name) // Glance takes what precedes a colon for an operator
	case "flavor":
		service, query = "compute", "/detail?"
	case "server group":
		return p.lookups.get(ctx, kind, time.Minute, p.serverGroups)
	}
	return p.lookups.get(ctx, kind+query, time.Minute, func(ctx context.Context) ([]resource, error) {
		return list(ctx, p, service, kind+"s", query, func(r resource) string { return r.ID })
	})
}

// list reads all pages that the budget allows. It does not follow Nova's links, which are often wrong behind a proxy.
func list[T any](ctx context.Context, p *platform, service, key, query string, id func(T) string) (all []T, err error) {
	for marker := ""; ; marker = "&marker=" + url.QueryEscape(id(all[len(all)-1])) {
		var page map[string]json.RawMessage
		if err := p.request(ctx, service, http.MethodGet, key+query+marker, nil, &page); err != nil {
			return nil, err
		}
		var items []T
		if err := json.Unmarshal(page[key], &items); err != nil {
			return nil, fmt.Errorf("read the list of %s: %w", key, err)
		}
		if all = append(all, items...); len(items) == 0 || page[key+"_links"] == nil {
			return all, nil
		}
	}
}

// cache shares results among callers. It keeps a refusal for a minute, since Keystone locks accounts after a few.
type cache[T any] struct{ sync.Map }

func (c *cache[T]) get(ctx context.Context, key string, age time.Duration, load func(context.Context) (T, error)) (T, error) {
	var once func() (T, error)
	once = sync.OnceValues(func() (T, error) {
		value, err := load(ctx)
		if providers.ClassOf(err) == providers.Unauthorized {
			age = time.Minute
		} else if err != nil {
			c.Delete(key)
		}
		time.AfterFunc(age, func() { c.CompareAndDelete(key, &once) })
		return value, err
	})
	shared, _ := c.LoadOrStore(key, &once)
	return (*shared.(*func() (T, error)))()
}
