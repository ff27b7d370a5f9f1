package translate

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Source is a metric source from x-as. It names each of the service's secrets by its Secret.ID.
type Source struct {
	ID   string
	Spec *pb.MetricSource
}

// withSecrets returns a copy of a source in which the id of each secret has passed the function.
func withSecrets(source *pb.MetricSource, change func(id string) string) *pb.MetricSource {
	return rewritten(source, func(at place, text string) string {
		if strings.HasSuffix(at.field, "secret") {
			return change(text)
		}
		return text
	})
}

// SecretsOf returns the ids of the secrets that a source names.
func SecretsOf(source *pb.MetricSource) (ids []string) {
	withSecrets(source, func(id string) string {
		ids = append(ids, id)
		return id
	})
	return ids
}

// sourceWith returns a copy of a source with the ids that its secrets have in the cluster. secretID may be nil.
func (s *Service) sourceWith(source Source, secretID func(Secret) string) *pb.MetricSource {
	return withSecrets(source.Spec, func(id string) string {
		n := slices.IndexFunc(s.Secrets, func(secret Secret) bool { return secret.ID == id })
		if n < 0 || secretID == nil {
			return id
		}
		return secretID(s.Secrets[n])
	})
}

func (s *service) addSource(id string, m proto.Message) error {
	spec, _ := m.(*pb.MetricSource)
	spec.Labels = s.labels()
	s.Sources = append(s.Sources, Source{ID: id, Spec: spec})
	return nil
}

// resolveSourceSecrets lets a source name a variable of the service in place of a secret.
func (s *service) resolveSourceSecrets() {
	c := s.Configuration
	for n, source := range s.Sources {
		s.Sources[n].Spec = withSecrets(source.Spec, func(name string) string {
			if value := c.Env[name]; value != "" {
				delete(c.Env, name)
				c.SecretEnv[name] = s.addSecret(Secret{Variable: name, Value: Value(value)})
			}
			if id := c.SecretEnv[name]; id != "" {
				return id
			}
			if !autoscaling.ValidID(name) {
				s.refuse(at("x-as", "metricSources"), "each secret of source %s must be the name of a variable in environment, "+
					"such as DATABASE_URL, or the id of a secret; not its value", source.ID)
			}
			return name
		})
	}
}

// checkSources makes sure that each source has one service, whose turn comes before that of its other readers.
func (t *translator) checkSources() {
	owners := map[string]*service{}
	for _, s := range t.services {
		for _, source := range s.Sources {
			if other := owners[source.ID]; other != nil {
				s.refuse(at("x-as", "metricSources"), "service %s has a source %s already: rename one", other.Name, source.ID)
			}
			owners[source.ID] = s
		}
	}
	for _, s := range t.services {
		visitTexts(s.resources(), func(field place, id string) {
			owner := owners[id]
			if !strings.HasSuffix(field.path, "metric.source") || owner == nil || owner == s {
				return
			}
			if _, isAwaited := s.compose.DependsOn[owner.Name]; !isAwaited {
				s.refuse(at("x-as", "rules"), "it reads the source %s of service %s: add that service to depends_on", id, owner.Name)
			}
		})
	}
}
