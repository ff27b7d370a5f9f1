package translate

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// extension is the x-as of a service.
type extension struct {
	hostnames  []hostname
	healthPath string
	once       *bool
	group      *pb.Group
	// disposablePaths are clean, and in order.
	disposablePaths   []string
	redirectHostnames []string
	// queue is nil without that key.
	queue map[string]any
}

var extensionKeys = []string{
	"hostnames", "healthPath", "once", "group", "rules", "scheduledTasks", "imagePullSecret", "hostSelector",
	"disposablePaths", "redirectHostnames", "queue", "metricSources", "hooks",
}

func (s *service) readExtension() {
	value := s.model()["x-as"]
	keys, isMapping := value.(map[string]any)
	if value != nil && !isMapping {
		s.refuse(at("x-as"), "x-as must be a mapping with %s", strings.Join(extensionKeys, ", "))
	}
	for _, key := range sortedKeys(keys) {
		value := keys[key]
		if value == nil && slices.Contains(extensionKeys, key) && key != "queue" { // which would look as if it were on
			continue
		}
		switch key {
		case "hostnames":
			s.readHostnames(value)
		case "redirectHostnames":
			s.readRedirects(value)
		case "healthPath":
			s.x.healthPath, _ = value.(string)
			if !strings.HasPrefix(s.x.healthPath, "/") {
				s.refuse(at("x-as", key), "x-as.healthPath must be a path, such as /up")
			}
		case "once":
			once, err := strconv.ParseBool(fmt.Sprint(value))
			if err != nil {
				s.refuse(at("x-as", key), "x-as.once must be true or false")
			}
			s.x.once = &once
		case "group":
			s.readGroup(value)
		case "disposablePaths":
			s.readDisposablePaths(value)
		case "rules":
			s.readList(key, ruleKind, "rule", value, s.addRule)
		case "hooks":
			s.readList(key, hookKind, "hook", value, s.addHook)
		case "queue":
			s.readQueue(value)
		case "metricSources":
			s.readList(key, sourceKind, "source", value, s.addSource)
		case "scheduledTasks":
			s.readList(key, taskKind, "task", value, s.addTask)
		case "imagePullSecret", "hostSelector":
			s.readConfigurationField(key, value)
		default:
			s.refuse(at("x-as", key), "x-as has no key %.80q%s", key,
				cmp.Or(manifest.Suggest(key, extensionKeys), ": it has "+strings.Join(extensionKeys, ", ")))
		}
	}
}

// model returns the service as merged YAML.
func (s *service) model() map[string]any { return below(s.t.Model, "services", s.Name) }

// below returns the mapping at a path, or nil.
func below(m map[string]any, path ...string) map[string]any {
	for _, key := range path {
		m, _ = m[key].(map[string]any)
	}
	return m
}

// listOf returns a list, or a single value as a list of one.
func listOf(value any) []any {
	if list, isList := value.([]any); isList {
		return list
	}
	return []any{value}
}

func (s *service) readHostnames(value any) {
	for _, item := range listOf(value) {
		text, _ := item.(string)
		name, ok := parseHostname(text)
		if !ok {
			s.refuse(at("x-as", "hostnames"),
				"x-as.hostnames must be a list of NAME[:PORT][/PATH], such as [shop.example.com] or [shop.example.com:8000/api]")
			continue
		}
		s.x.hostnames = append(s.x.hostnames, name)
	}
}

func (s *service) readGroup(value any) {
	key := at("x-as", "group")
	spec, isMapping := value.(map[string]any)
	if !isMapping {
		s.refuse(key, "x-as.group must be a mapping with the fields of a group, such as {maxSize: 4}")
		return
	}
	spec = maps.Clone(spec)
	hasMax := spec["maxSize"] != nil || spec["max_size"] != nil
	if !hasMax { // a manifest must have it
		spec["maxSize"] = maxGroupSize
	}
	d := s.parseSpec(key, groupKind, spec)
	if d == nil {
		return
	}
	s.x.group, _ = d.Spec.(*pb.Group)
	s.GroupPaths = d.Paths
	if !hasMax {
		s.x.group.MaxSize = nil
		s.GroupPaths = slices.DeleteFunc(s.GroupPaths, func(path string) bool { return path == "max_size" })
	}
	if s.x.group.Configuration != nil || s.x.group.HostGroup != nil {
		s.refuse(key, "x-as.group cannot set configuration or hostGroup: the group runs the service's container")
	}
}

func (s *service) readConfigurationField(key string, value any) {
	d := s.parseSpec(at("x-as"), configurationKind, map[string]any{"provider": "any", key: value})
	if d == nil {
		return
	}
	given, _ := d.Spec.(*pb.Configuration)
	c := s.Configuration
	c.ImagePullSecret = cmp.Or(given.ImagePullSecret, c.ImagePullSecret)
	if given.HostSelector != nil {
		c.HostSelector = given.HostSelector
	}
	if given.ImagePullSecret != "" && !autoscaling.ValidID(given.ImagePullSecret) {
		s.refuse(at("x-as", key), "x-as.imagePullSecret must be the id of a secret, not its value")
	}
}

// parseSpec reads a part of x-as as the spec of a manifest, and moves each mistake to its line in the Compose file. It
// returns nil after a mistake.
func (s *service) parseSpec(key []string, kind manifest.Kind, spec map[string]any) *manifest.Document {
	metadata := map[string]any{"name": "any"}
	if kind.InGroup {
		metadata["group"] = "any"
	}
	text, err := yaml.Marshal(map[string]any{"kind": kind.Name, "metadata": metadata, "spec": spec})
	var documents []*manifest.Document
	if err == nil {
		documents, err = manifest.Parse("", text, []manifest.Kind{kind})
	}
	name := strings.Join(key[:min(2, len(key))], ".")
	if problems, ok := errors.AsType[manifest.Problems](err); ok {
		for _, p := range problems {
			s.refuse(slices.Concat(key, specPath(text, p.Line)), "%s: %s", name, p.Message)
		}
		return nil
	}
	if err != nil {
		s.refuse(key, "%s: %v", name, err)
		return nil
	}
	for _, note := range documents[0].Notes {
		_, message, _ := strings.Cut(note, ": ")
		s.warn(key, "%s: %s", name, message)
	}
	return documents[0]
}

// specPath returns the path below spec of the key that a manifest has in a line.
func specPath(text []byte, line int) (path []string) {
	var document yaml.Node
	if yaml.Unmarshal(text, &document) != nil {
		return nil
	}
	for node := document.Content[0]; node != nil; { // ends, because each step goes one level down
		var next *yaml.Node
		var name string
		for i, child := range node.Content {
			switch {
			case child.Line > line:
			case node.Kind == yaml.SequenceNode:
				name = strconv.Itoa(i)
				next = child
			case i%2 == 0:
				name = child.Value
				next = node.Content[i+1]
			}
		}
		if next != nil {
			path = append(path, name)
		}
		node = next
	}
	return path[min(1, len(path)):]
}
