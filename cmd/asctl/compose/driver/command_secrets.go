package driver

import (
	"context"
	"slices"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The server can mask a credential in any field only if a secret has it. No configuration names that secret, so the
// server cannot tell which version needs it.

// keptCommandSecrets is how many a service keeps, for the versions that may still run or return.
const keptCommandSecrets = 5

// setCommandSecret never fails: the service runs without the secret, as in a cluster that has no master key.
func (p *project) setCommandSecret(ctx context.Context, service *translate.Service) {
	s := service.CommandSecret
	if s.Value == "" || p.Flags.DryRun {
		return
	}
	secret, err := p.sendSecret(ctx, service, s, false)
	if err != nil {
		p.Note("warning: %v; alerts may show the values of its variables", err)
		return
	}
	p.commandSecrets = append(p.commandSecrets, output.Last(secret.Name))
}

// recentCommandSecrets returns the ids of the newest ones of a service.
func recentCommandSecrets(service string, stored map[string]*pb.Secret) (ids []string) {
	prefix := secretPrefix(translate.Secret{ID: translate.CommandSecretID(service)})
	for id := range stored {
		if projectSecretID.ReplaceAllString(id, "$1") == prefix {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, func(a, b string) int { return stored[b].CreateTime.AsTime().Compare(stored[a].CreateTime.AsTime()) })
	return ids[:min(len(ids), keptCommandSecrets)]
}
