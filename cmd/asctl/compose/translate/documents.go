package translate

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

var (
	configurationKind = manifest.Kind{Name: "Configuration", Empty: &pb.Configuration{}}
	groupKind         = manifest.Kind{Name: "Group", Empty: &pb.Group{}}
	hookKind          = manifest.Kind{Name: "LifecycleHook", Empty: &pb.LifecycleHook{}, InGroup: true}
	ruleKind          = manifest.Kind{Name: "Rule", Empty: &pb.Rule{}, InGroup: true, OneOf: "kind"}
	sourceKind        = manifest.Kind{Name: "MetricSource", Empty: &pb.MetricSource{}, OneOf: "kind"}
	taskKind          = manifest.Kind{Name: "ScheduledTask", Empty: &pb.ScheduledTask{}, InGroup: true, OneOf: "action"}
)

// Manifest returns the service's configuration, its group, its sources, its hooks, its rules and its tasks as YAML, in that order.
func (s *Service) Manifest(namespace string, secretID func(Secret) string) ([]byte, error) {
	c := s.ConfigurationWith(secretID)
	c.Name = "namespaces/" + namespace + "/configurations/" + s.ID
	g := proto.CloneOf(s.Group)
	g.Name = "namespaces/" + namespace + "/groups/" + s.ID
	if g.Paused { // Write takes it from the state
		g.State = pb.Group_PAUSED
	}
	var texts [][]byte
	var failures []error
	write := func(kind manifest.Kind, m proto.Message) {
		text, err := manifest.Write(kind, m)
		texts = append(texts, text)
		failures = append(failures, err)
	}
	write(configurationKind, c)
	write(groupKind, g)
	for _, source := range s.Sources {
		m := s.sourceWith(source, secretID)
		m.Name = "namespaces/" + namespace + "/metricSources/" + source.ID
		write(sourceKind, m)
	}
	for _, hook := range s.Hooks {
		h := s.hookWith(hook, secretID)
		h.Name = g.Name + "/lifecycleHooks/" + hook.ID
		write(hookKind, h)
	}
	for _, rule := range s.Rules {
		r := proto.CloneOf(rule.Spec)
		r.Name = g.Name + "/rules/" + rule.ID
		write(ruleKind, r)
	}
	for _, task := range s.Tasks {
		t := proto.CloneOf(task.Spec)
		t.Name = g.Name + "/scheduledTasks/" + task.ID
		write(taskKind, t)
	}
	return bytes.Join(texts, []byte("---\n")), errors.Join(failures...)
}

// ConfigurationWith returns a copy of the configuration. secretID returns the id that a secret has in the cluster; if
// it is nil, that is Secret.ID.
func (s *Service) ConfigurationWith(secretID func(Secret) string) *pb.Configuration {
	c := proto.CloneOf(s.Configuration)
	if secretID == nil {
		return c
	}
	for _, secret := range s.Secrets {
		if secret.Variable != "" && secret.Hook == "" {
			c.SecretEnv[secret.Variable] = secretID(secret)
		}
		for _, f := range c.Files {
			if f.Path == secret.Path {
				f.Secret = secretID(secret)
			}
		}
	}
	return c
}

// Reveal returns a copy of a version of the service, which may be nil, with the values of the secrets that the files still
// have. The copy must be neither stored nor printed.
func (s *Service) Reveal(version *pb.Configuration, secretID func(Secret) string) *pb.Configuration {
	c := proto.CloneOf(version)
	for _, secret := range s.Secrets {
		if id, isSet := c.GetSecretEnv()[secret.Variable]; isSet && id == secretID(secret) {
			proto.Merge(c, &pb.Configuration{Env: map[string]string{secret.Variable: string(secret.Value)}})
		}
		for _, f := range c.GetFiles() {
			if f.Path == secret.Path && f.Secret == secretID(secret) {
				f.Content = string(secret.Value)
			}
		}
	}
	return c
}

// Documents returns what Manifest returns as documents, whose position is that of the service.
func (s *Service) Documents(namespace string, secretID func(Secret) string) ([]*manifest.Document, error) {
	text, err := s.Manifest(namespace, secretID)
	if err != nil {
		return nil, err
	}
	documents, err := manifest.Parse(s.At.File, text, []manifest.Kind{configurationKind, groupKind, sourceKind, hookKind, ruleKind, taskKind})
	for i, d := range documents {
		documents[i] = &manifest.Document{
			File: s.At.File, Line: s.At.Line, Kind: d.Kind, Namespace: d.Namespace, Group: d.Group, Name: d.Name,
			Labels: d.Labels, Spec: d.Spec, Paths: d.Paths,
		}
	}
	return documents, err
}

// composeKeys has the key of a service that a field of its manifests comes from.
var composeKeys = map[string][]string{
	"image": {"image"}, "command": {"entrypoint"}, "args": {"command"}, "env": {"environment"},
	"secretEnv": {"environment"}, "files": {"volumes"}, "ports": {"ports"}, "balancers": {"x-as", "hostnames"},
	"sharedVolumes": {"volumes"}, "shared_volumes": {"volumes"}, "serviceNames": {"networks"},
	"service_names": {"networks"},
}

// finish completes the configuration.
func (s *service) finish() {
	var volumes []any
	for _, m := range s.mounts {
		volumes = append(volumes, m.String())
	}
	if volumes != nil {
		s.settings["volumes"] = volumes
	}
	var err error
	s.Configuration.ProviderConfig, err = structpb.NewStruct(s.settings)
	if err != nil || !IsText(strings.Join(slices.Concat(s.Configuration.Command, s.Configuration.Args), "")) {
		s.refuse(nil, "its command or one of its settings is not text in UTF-8: save the variables' file as UTF-8")
		s.Configuration.ProviderConfig = nil
	}
}

// checkManifests applies the server's own rules.
func (s *service) checkManifests() {
	if s.Configuration.ProviderConfig == nil || !autoscaling.ValidID(s.ID) { // which is refused already
		return
	}
	_, err := s.Documents("any", nil)
	if problems, ok := errors.AsType[manifest.Problems](err); ok {
		for _, p := range problems {
			s.refuseField(p.Message)
		}
		return
	}
	if err == nil {
		err = checkGroup(s.Group)
	}
	if err != nil {
		s.refuseField(err.Error())
	}
}

func checkGroup(g *pb.Group) error {
	spec, err := convert.GroupSpec(g, "any")
	if err != nil {
		return err
	}
	autoscaling.NormalizeGroup(&spec)
	spec.Desired = cmp.Or(spec.Desired, spec.Min)
	return autoscaling.ValidateGroup(&spec)
}

// refuseField reports a message that begins with a field of a manifest at the key that the field comes from.
func (s *service) refuseField(message string) {
	field := message
	if end := strings.IndexAny(message, ":[. "); end >= 0 {
		field = message[:end]
	}
	key, isKnown := composeKeys[field]
	if !isKnown {
		key = at("x-as", "group", field)
	}
	s.refuse(key, "AS refuses %s", s.hide(place{}.below(field), message))
}
