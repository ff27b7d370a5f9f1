package apply

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/cmd/asctl/manifest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// An apply resets what the files do not set. This file has the exceptions, and names the rest.

// protections are the fields of a group that stay if a person has set them.
var protections = []string{"deletion_protection", "new_instances_protected", "keep_protected_unhealthy"}

func (p *planner) keepProtection(t *Turn) {
	had := t.had.ProtoReflect()
	for _, name := range without(protections, slices.Concat(t.GroupPaths, t.last.protections)) {
		field := had.Descriptor().Fields().ByName(protoreflect.Name(name))
		isNone := field.Enum() != nil && t.had.GetDeletionProtection() == pb.Group_DeletionProtection_NONE
		if had.Has(field) && !isNone {
			t.Group.ProtoReflect().Set(field, had.Get(field))
			p.note("service %s keeps its %s, which the files do not set", t.Name, field.JSONName())
		}
	}
}

// keepModes spares a service the deploy that only the umask of another checkout would cause. A file that is no longer
// writable for all is deployed, since programs such as MySQL ignore one that is.
func (p *planner) keepModes(t *Turn) {
	const writableForAll = 0o002
	if t.ran == nil || len(t.UmaskBits) == 0 {
		return
	}
	same := new(*t.Service)
	same.Configuration = proto.CloneOf(t.Configuration)
	for _, f := range same.Configuration.Files {
		for _, old := range t.ran.Files {
			ignored := t.UmaskBits[f.Path] &^ (modeOf(old) & writableForAll)
			if old.Path == f.Path && modeOf(old)&^ignored == modeOf(f)&^ignored {
				f.Mode = old.Mode
			}
		}
	}
	if !p.Deploys(same) {
		t.Configuration = same.Configuration
	}
}

func modeOf(f *pb.File) uint32 {
	mode, _ := strconv.ParseUint(cmp.Or(f.Mode, "0444"), 8, 32) // it has been validated
	return uint32(mode)
}

// derived are the fields that follow from others, or whose loss has a message of its own.
var derived = []string{
	"failover", "allow_jobs", "shared_volumes", "ports", "env", "secret_env",
}

// noteResets names the settings that go because the files lack them. A person may have made them.
func (p *planner) noteResets(t *Turn) {
	if t.ran == nil {
		return
	}
	paths := without(slices.Concat(t.Documents[0].Omitted(t.ran), t.Documents[1].Omitted(t.had)), derived)
	if t.had.Exclusive && t.Group.GetMaxSize() != 1 { // the files end that
		paths = without(paths, []string{"exclusive", "replace_unknown"})
	}
	if len(without(t.had.ServiceNames, t.Group.ServiceNames)) > 0 {
		paths = Union(paths, []string{"service_names"})
	}
	if t.had.GetMinSize() != t.Group.GetMinSize() && !slices.Contains(t.GroupPaths, "min_size") {
		paths = append(paths, "min_size")
	}
	if t.had.GetMaxSize() != t.Group.GetMaxSize() && !slices.Contains(t.GroupPaths, "max_size") {
		paths = append(paths, "max_size")
	}
	if len(t.had.Balancers) > len(t.Group.Balancers) {
		paths = Union(paths, []string{"balancers"})
	}
	var names []string
	for _, path := range paths {
		names = append(names, manifest.CamelCase(path))
	}
	for _, name := range without(variablesOf(t.ran), variablesOf(t.Configuration)) {
		names = append(names, "variable "+name)
	}
	for _, key := range without(keysOf(t.had.Labels), keysOf(t.Group.Labels)) {
		names = append(names, "label "+key)
	}
	if len(names) > 0 {
		p.note("service %s: this resets what the files do not set: %s", t.Name, strings.Join(names, ", "))
	}
}

func variablesOf(c *pb.Configuration) []string { return append(keysOf(c.Env), keysOf(c.SecretEnv)...) }

func keysOf(m map[string]string) []string { return slices.Sorted(maps.Keys(m)) }
