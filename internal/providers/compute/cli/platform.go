package cli

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// maxRuns is the number of programs that run at a time.
const maxRuns = 4

// runsPerCall is the number of runs in a row that a launch needs: named, store, create, and named or get.
const runsPerCall = 4

// Platform implements cloud.Platform by running the cloud's program as the file of commands describes.
type Platform struct {
	settings      *Settings
	file          *file
	gate          cloud.Gate
	recordedStore func() string // the id of the cloud account that has the cluster's servers; "": none is recorded yet
	known         knownStore
	// These semaphores share maxRuns. Listings have a slot of their own, since a call that waits for a server's state learns it
	// from them.
	listSlot, otherSlots chan struct{}
	// lookups limits the runs of get and named that have or wait for a slot. Each call begins with one, so among many slow calls,
	// none would reach its change in time if that had to wait for all of them.
	lookups chan struct{}
}

// NewPlatform reads the file of commands, and runs nothing.
func NewPlatform(s *Settings, d providers.Dependencies, gate cloud.Gate) (*Platform, error) {
	f, err := readFile(s.Commands, s.Env)
	if err != nil {
		return nil, fmt.Errorf("commands: %s: %w", s.Commands, err)
	}
	p := &Platform{
		settings: s, file: f, gate: gate, recordedStore: func() string { return "" },
		listSlot: make(chan struct{}, 1), otherSlots: make(chan struct{}, maxRuns-1), lookups: make(chan struct{}, maxRuns-1),
	}
	if d.RecordedStore != nil {
		p.recordedStore = func() string { return d.RecordedStore(d.Name) }
	}
	return p, nil
}

// List implements cloud.Platform.
func (p *Platform) List(ctx context.Context, cluster string) ([]cloud.Server, error) {
	if err := checkValue("cluster", cluster); err != nil {
		return nil, err
	}
	c, err := p.begin(p.listSlot)
	if err != nil {
		return nil, err
	}
	servers, err := c.readServers(ctx, "list", variables{"$cluster": cluster}, func(_, itsCluster any) bool { return itsCluster == cluster })
	if err == nil {
		p.known.observe(servers, cluster)
	}
	return servers, err
}

// Named implements cloud.Platform.
func (p *Platform) Named(ctx context.Context, name string) ([]cloud.Server, error) {
	if !plainValue.MatchString(name) {
		return nil, providers.Errorf(providers.NotFound, "%w", notPlain("name", name))
	}
	c, err := p.begin(p.otherSlots)
	if err != nil {
		return nil, err
	}
	return c.named(ctx, name)
}

func (c call) named(ctx context.Context, name string) ([]cloud.Server, error) {
	servers, err := c.readServers(ctx, "named", variables{"$name": name}, func(itsName, cluster any) bool {
		return cluster != nil && (itsName == name || itsName == nil)
	})
	return slices.DeleteFunc(servers, func(s cloud.Server) bool { return s.Name != name }), err
}

// Get implements cloud.Platform. Before it reports that the cloud lacks a server, it checks that the credentials belong to
// the cluster's account, since in any other account every server would seem to be gone.
func (p *Platform) Get(ctx context.Context, id string) (cloud.Server, error) {
	if !p.file.isID(id) {
		return cloud.Server{}, providers.Errorf(providers.NotFound, "%q is not the id of a server", id)
	}
	c, err := p.begin(p.otherSlots)
	if err != nil {
		return cloud.Server{}, err
	}
	s, err := c.get(ctx, id)
	if providers.ClassOf(err) != providers.NotFound {
		return s, err
	}
	if err := c.checkStore(ctx); err != nil {
		return cloud.Server{}, err
	}
	return cloud.Server{}, err
}

func (c call) get(ctx context.Context, id string) (cloud.Server, error) {
	item, err := c.read(ctx, "get", variables{"$id": id})
	if err != nil {
		return cloud.Server{}, err
	}
	if item == nil && c.file.commands["get"].nullIsNotFound {
		return cloud.Server{}, providers.Errorf(providers.NotFound, "the cloud does not know server %s", id)
	}
	if item == nil {
		failure := providers.Errorf(providers.UnknownOutcome, "the output of %s for get has no server %s", c.file.program, id)
		failure.Err = NotFoundMismatch("the result is null, and get does not set nullIsNotFound")
		return cloud.Server{}, failure
	}
	value, err := c.file.server.one(ctx, item, nil)
	if err != nil {
		return cloud.Server{}, c.malformed("get", err)
	}
	s, err := c.convert(value)
	switch {
	case err != nil:
		return cloud.Server{}, c.malformed("get", err)
	case s.ID != id:
		return cloud.Server{}, c.malformed("get", fmt.Errorf("it has server %s, not %s", s.ID, id))
	case s.State == deleted && s.Message != "":
		return cloud.Server{}, providers.Errorf(providers.NotFound, "server %s %w: %s", id, cloud.ErrDeleted, s.Message)
	case s.State == deleted:
		return cloud.Server{}, providers.Errorf(providers.NotFound, "server %s %w", id, cloud.ErrDeleted)
	}
	return s, nil
}

// Create implements cloud.Platform. It checks the account first, since no listing would show a server in another one.
func (p *Platform) Create(ctx context.Context, name string, spec providers.MachineSpec) (cloud.Server, error) {
	v, err := p.variablesOf(name, spec)
	if err != nil {
		return cloud.Server{}, err
	}
	c, err := p.begin(p.otherSlots)
	if err == nil {
		err = c.checkStore(ctx)
	}
	if err != nil {
		return cloud.Server{}, err
	}
	if p.file.commands["create"].result == nil {
		_, err := c.once(ctx, "create", v)
		return cloud.Server{}, err // the caller finds the server by its name
	}
	value, err := c.read(ctx, "create", v)
	if err != nil {
		return cloud.Server{}, err
	}
	id, err := p.file.idOf(value)
	if err != nil {
		return cloud.Server{}, c.malformed("create", err)
	}
	return cloud.Server{ID: id, State: cloud.Building}, nil
}

// Start implements cloud.Platform.
func (p *Platform) Start(ctx context.Context, s cloud.Server) error {
	return p.changeServer(ctx, "start", variables{"$id": s.ID})
}

// Stop implements cloud.Platform.
func (p *Platform) Stop(ctx context.Context, s cloud.Server, force bool) error {
	v := variables{"$id": s.ID, "$type": nil, "$force": force}
	if plainValue.MatchString(s.Type) { // an unsafe type is left null: an error would make the server unstoppable
		v["$type"] = s.Type
	}
	return p.changeServer(ctx, "stop", v)
}

// Delete implements cloud.Platform.
func (p *Platform) Delete(ctx context.Context, s cloud.Server) error {
	return p.changeServer(ctx, "delete", variables{"$id": s.ID})
}

func (p *Platform) changeServer(ctx context.Context, name string, v variables) error {
	if err := checkValue("labels", v["$labels"]); err != nil {
		return err
	}
	c, err := p.begin(p.otherSlots)
	if err != nil {
		return err
	}
	return c.change(ctx, name, v)
}

// Catalog implements cloud.Platform. Prices come from the settings.
func (p *Platform) Catalog(ctx context.Context) (catalog autoscaling.Catalog, err error) {
	if p.file.commands["types"] == nil {
		return catalog, nil
	}
	c, err := p.begin(p.otherSlots)
	if err != nil {
		return catalog, err
	}
	items, err := c.readList(ctx, "types", nil)
	for _, item := range items {
		var t struct {
			Name      string `json:"name"`
			CPUMillis int32  `json:"cpuMillis"`
			MemoryMiB int32  `json:"memoryMib"`
		}
		if err := reshape(item, &t); err != nil {
			return autoscaling.Catalog{}, c.malformed("types", fmt.Errorf("a type: %w", err))
		}
		catalog.Types = append(catalog.Types, autoscaling.MachineType{Name: t.Name, CPUMillis: t.CPUMillis, MemoryMiB: t.MemoryMiB})
	}
	return catalog, err
}

// ExtraTime implements cloud.Lagger, so that the setting timeout ends a slow run, and not the scheduler's limit.
func (p *Platform) ExtraTime() time.Duration { return runsPerCall * p.settings.Timeout }

// Lag implements cloud.EventuallyConsistent.
func (p *Platform) Lag() time.Duration { return p.file.lag }

// Problems implements providers.ProblemReporter.
func (p *Platform) Problems() []string {
	if _, err := exec.LookPath(p.file.program); err != nil {
		return []string{fmt.Sprintf(phrase.ProgramIsMissing, p.file.program)}
	}
	return nil
}

// IsUnreachable implements providers.ProblemReporter. A file cannot tell.
func (*Platform) IsUnreachable(string) bool { return false }
