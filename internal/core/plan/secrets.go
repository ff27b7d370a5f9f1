package plan

import (
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// Secrets returns the current secrets of an instance's version by variable or path, or why it cannot have all of them.
func Secrets(r fsm.Reader, i *autoscaling.Instance, open providers.OpenSecret) (map[string]providers.Secret, note.Note) {
	g, v := r.Group(i.Group), r.ConfigurationVersion(i.Configuration, i.Version)
	if g == nil || v == nil || len(v.Template.Secrets()) == 0 {
		return nil, ""
	}
	return openSecrets(r, g.Namespace, v.Template.Secrets(), open)
}

// Secrets returns the secrets that the call needs by variable, or why it cannot have all of them.
func (c Command) Secrets(r fsm.Reader, open providers.OpenSecret) (map[string]providers.Secret, note.Note) {
	if c.Action != CreateCommand && c.Action != StartCommand {
		return nil, ""
	}
	return openSecrets(r, r.Group(c.Job.Group).Namespace, c.Job.Job.Spec.SecretEnv, open)
}

func openSecrets(
	r fsm.Reader, namespace string, ids map[string]string, open providers.OpenSecret,
) (map[string]providers.Secret, note.Note) {
	secrets := map[string]providers.Secret{}
	for _, key := range slices.Sorted(maps.Keys(ids)) {
		s, problem := openSecret(r, namespace, ids[key], open)
		if problem != "" {
			return nil, problem
		}
		secrets[key] = *s
	}
	return secrets, ""
}

// PullSecret returns the current image_pull_secret of a version, if it has one, or why hosts cannot have it.
func PullSecret(
	r fsm.Reader, configuration autoscaling.UID, version int32, open providers.OpenSecret,
) (*providers.Secret, note.Note) {
	v := r.ConfigurationVersion(configuration, version)
	if v == nil || v.Template.ImagePullSecret == "" {
		return nil, ""
	}
	return openSecret(r, r.Configuration(configuration).Namespace, v.Template.ImagePullSecret, open)
}

func openSecret(r fsm.Reader, namespace, id string, open providers.OpenSecret) (*providers.Secret, note.Note) {
	s := r.Secret(namespace, id)
	if s == nil {
		return nil, note.SecretMissing(id)
	}
	name := autoscaling.SecretResource(s.Namespace, s.ID)
	value, err := open(name, s.KeyID, s.Sealed)
	if err != nil {
		return nil, note.SecretLocked(id, err)
	}
	return &providers.Secret{Name: name, KeyID: s.KeyID, Sealed: s.Sealed, Value: value}, ""
}

// emptySecrets returns the variables of a template's secrets without values, for checks.
func emptySecrets(t *autoscaling.Template) map[string]providers.Secret {
	if len(t.SecretEnv) == 0 {
		return nil
	}
	secrets := map[string]providers.Secret{}
	for variable := range t.SecretEnv {
		secrets[variable] = providers.Secret{}
	}
	return secrets
}
