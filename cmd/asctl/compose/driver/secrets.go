package driver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// maxSecretPrefix is what SetSecret allows with name_by_value.
	maxSecretPrefix = 50
	// unnamedSuffix stands for the digits of a secret that the server has not named.
	unnamedSuffix = "-new"
)

// projectSecretID matches the ids of the secrets that apply has created, and no others are ever deleted.
var projectSecretID = regexp.MustCompile(`^(compose-.*)-[0-9a-f]{12}$`)

func secretPrefix(s translate.Secret) string {
	prefix := "compose-" + s.ID
	return strings.TrimRight(prefix[:min(len(prefix), maxSecretPrefix)], "-")
}

// secretsIn returns the ids of the secrets that a configuration names. It may be nil.
func secretsIn(c *pb.Configuration) []string {
	ids := slices.Sorted(maps.Values(c.GetSecretEnv()))
	for _, f := range c.GetFiles() {
		ids = append(ids, f.Secret)
	}
	return append(ids, c.GetImagePullSecret())
}

// assumeSecrets takes each value for unchanged. It is for when the server cannot be asked.
func (p *project) assumeSecrets() {
	p.cluster.Secrets = map[string]apply.Secret{}
	for _, service := range p.model.Services {
		for _, s := range service.Secrets {
			c := p.cluster.Configurations[service.ID]
			id := c.GetSecretEnv()[s.Variable]
			if n := slices.IndexFunc(c.GetFiles(), func(f *pb.File) bool { return f.Path == s.Path }); n >= 0 {
				id = c.Files[n].Secret
			}
			if s.Hook != "" {
				id = p.cluster.Hook(service.ID, s.Hook).GetJob().GetSecretEnv()[s.Variable]
			}
			p.cluster.Secrets[s.ID] = apply.Secret{ID: secretPrefix(s) + unnamedSuffix}
			if projectSecretID.MatchString(id) {
				p.cluster.Secrets[s.ID] = apply.Secret{ID: id, Exists: true, IsSet: true}
			}
		}
	}
}

// nameSecrets asks the server for the id of each value. Only the server can tell it, since it has the key.
func (p *project) nameSecrets(ctx context.Context) error {
	p.assumeSecrets()
	if p.cluster.Namespace == nil {
		return nil
	}
	stored, err := changeset.ListByID[*pb.Secret](ctx, p.conn, resource.Secrets, p.namespace)
	if err != nil {
		return err
	}
	p.cluster.SecretCount = len(stored)
	named := map[string]apply.Secret{}
	for _, service := range p.model.Services {
		for _, s := range service.Secrets {
			planned, err := p.sendSecret(ctx, service, s, true)
			isOptional := translate.IsKeyHook(s.Hook) && p.cluster.Hook(service.ID, s.Hook) == nil
			if isOptional && status.Code(err) == codes.FailedPrecondition {
				named[s.ID] = apply.Secret{ID: secretPrefix(s) + unnamedSuffix, Refusal: err.Error()}
				continue
			}
			if err != nil {
				return err
			}
			id := output.Last(planned.Name)
			named[s.ID] = apply.Secret{ID: id, Exists: stored[id] != nil, IsSet: stored[id].GetVersion() == planned.Version}
		}
	}
	p.cluster.Secrets = named
	return nil
}

func (p *project) sendSecret(ctx context.Context, service *translate.Service, s translate.Secret, dryRun bool,
) (*pb.Secret, error) {
	secret, err := pb.NewSecretServiceClient(p.conn).SetSecret(ctx, &pb.SetSecretRequest{
		Name: p.namespace + "/secrets/" + secretPrefix(s), Value: []byte(s.Value), NameByValue: true, ValidateOnly: dryRun,
	})
	if err != nil {
		return nil, fmt.Errorf("service %s: the secret for %s: %w", service.Name, cmp.Or(s.Use(), "its command"), err)
	}
	return secret, nil
}

// unsetSecrets returns the secrets of a service that do not have their values yet.
func (p *project) unsetSecrets(service *translate.Service) []translate.Secret {
	return slices.DeleteFunc(slices.Clone(service.Secrets), func(s translate.Secret) bool { return p.cluster.Secrets[s.ID].IsSet })
}

// setSecrets stores the values of a service.
func (p *project) setSecrets(ctx context.Context, service *translate.Service) error {
	for _, s := range p.unsetSecrets(service) {
		id := p.cluster.SecretID(s)
		if !p.Flags.DryRun {
			secret, err := p.sendSecret(ctx, service, s, false)
			if err != nil {
				return err
			}
			if output.Last(secret.Name) != id {
				return errors.New("the master key has changed meanwhile: repeat the command")
			}
		}
		p.cluster.Secrets[s.ID] = apply.Secret{ID: id, Exists: true, IsSet: true}
		p.Report(resource.Secrets, p.namespace+"/secrets/"+id, "set")
	}
	p.setCommandSecret(ctx, service)
	return nil
}

// withoutNewSecrets takes the secrets that do not exist yet from a configuration, so that a dry run accepts it.
func (p *project) withoutNewSecrets(c *pb.Configuration) {
	isNew := map[string]bool{}
	for _, s := range p.cluster.Secrets {
		isNew[s.ID] = !s.Exists
	}
	maps.DeleteFunc(c.SecretEnv, func(_, id string) bool { return isNew[id] })
	for _, f := range c.Files {
		if isNew[f.Secret] {
			f.Secret = ""
		}
	}
	if isNew[c.ImagePullSecret] {
		c.ImagePullSecret = ""
	}
}

// sourceAwaitsSecret reports whether the resource is a metric source with a secret that does not exist yet.
func (p *project) sourceAwaitsSecret(m proto.Message) bool {
	source, isSource := m.(*pb.MetricSource)
	for _, s := range p.cluster.Secrets {
		if isSource && !s.Exists && slices.Contains(translate.SecretsOf(source), s.ID) {
			return true
		}
	}
	return false
}

// deleteUnusedSecrets deletes the secrets of Compose files that no group can run or roll back to.
func (p *project) deleteUnusedSecrets(ctx context.Context, word string) error {
	stored, err := changeset.ListByID[*pb.Secret](ctx, p.conn, resource.Secrets, p.namespace)
	if err != nil {
		return err
	}
	maps.DeleteFunc(stored, func(id string, s *pb.Secret) bool {
		return !projectSecretID.MatchString(id) || len(s.Groups) > 0
	})
	if len(stored) == 0 {
		return nil
	}
	needed, err := p.neededSecrets(ctx, stored)
	if err != nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(stored)) {
		if slices.Contains(needed, id) {
			continue
		}
		_, err := resource.Secrets.Delete(ctx, p.conn, stored[id].Name, resource.Deletion{})
		switch {
		case status.Code(err) == codes.NotFound, client.Reason(err) == "IN_USE": // another command was faster
		case err != nil:
			return fmt.Errorf("delete secret %s: %w", id, err)
		default:
			p.Report(resource.Secrets, stored[id].Name, word)
		}
	}
	return nil
}

// neededSecrets returns the secrets of the newest versions, and of those that asctl group rollback returns to.
func (p *project) neededSecrets(ctx context.Context, stored map[string]*pb.Secret) (ids []string, err error) {
	configurations, err := changeset.ListByID[*pb.Configuration](ctx, p.conn, resource.Configurations, p.namespace)
	if err != nil {
		return nil, err
	}
	ids = slices.Clone(p.commandSecrets)
	for id, c := range configurations {
		ids = append(ids, secretsIn(c)...)
		ids = append(ids, recentCommandSecrets(id, stored)...)
	}
	groups, err := changeset.ListByID[*pb.Group](ctx, p.conn, resource.Groups, p.namespace)
	if err != nil {
		return nil, err
	}
	for _, g := range groups {
		source := g.Refresh.GetSource()
		c := configurations[output.Last(source.GetName())]
		if c == nil {
			continue
		}
		request := &pb.ListConfigurationVersionsRequest{Parent: c.Name, Filter: fmt.Sprintf("version = %d", source.Version)}
		response, err := pb.NewConfigurationServiceClient(p.conn).ListConfigurationVersions(ctx, request)
		if err != nil {
			return nil, err
		}
		for _, v := range response.Versions {
			ids = append(ids, secretsIn(v)...)
		}
	}
	return ids, nil
}
