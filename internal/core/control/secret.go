package control

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/distribution/reference"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// MaxSecrets is how many secrets a namespace may have.
const MaxSecrets = 1000

// SecretName names a secret.
type SecretName struct {
	Namespace string
	ID        string
}

// FindSecret looks a secret up.
func FindSecret(r fsm.Reader, name SecretName) (*autoscaling.Secret, error) {
	n, err := FindNamespace(r, name.Namespace)
	if err != nil {
		return nil, err
	}
	if s := r.Secret(n.ID, name.ID); s != nil {
		return s, nil
	}
	return nil, notFound(autoscaling.SecretResource(n.ID, name.ID))
}

// SetSecretRequest has a sealed value. The namespace is named by its id, to which the value is bound.
type SetSecretRequest struct {
	Name   SecretName
	KeyID  string
	Sealed []byte
	// Same is what the secret had sealed when it was found to have this value already. It then stays as it is.
	Same []byte
}

// SetSecret creates a secret or replaces its value. Groups whose launches failed, perhaps of the old value, try again.
func (o Operations) SetSecret(tx *fsm.Tx, req SetSecretRequest) (*autoscaling.Secret, error) {
	if err := autoscaling.ValidateMeta("name", &autoscaling.Meta{ID: req.Name.ID}); err != nil {
		return nil, err
	}
	if _, err := FindNamespace(tx.Reader, req.Name.Namespace); err != nil {
		return nil, err
	}
	if err := checkControlsSecret(tx, "set", req.Name.Namespace, req.Name.ID); err != nil {
		return nil, err
	}
	s := autoscaling.Secret{Namespace: req.Name.Namespace, ID: req.Name.ID, CreateTime: tx.Now()}
	if was := tx.Secret(s.Namespace, s.ID); was != nil {
		if req.Same != nil && bytes.Equal(was.Sealed, req.Same) {
			return was, nil
		}
		s = *was
	} else if err := checkLimit("secrets", tx.Secrets(s.Namespace), MaxSecrets); err != nil {
		return nil, err
	}
	if err := checkKeepsExternalSources(tx, req.Name); err != nil {
		return nil, err
	}
	s.Version, s.KeyID, s.Sealed, s.UpdateTime = s.Version+1, req.KeyID, req.Sealed, tx.Now()
	tx.PutSecret(&s)
	if s.Version > 1 {
		tx.Emit(byCaller(tx, autoscaling.Event{Type: autoscaling.EventSecretUpdated, Namespace: s.Namespace, Subject: s.ID}))
	}
	for _, t := range TargetsOfSecret(tx.Reader, s.Namespace, s.ID) {
		o.putChangedTarget(tx, t, new(*t)) // what waits for the target is tried again
	}
	retryLaunches(tx, s.Namespace, SecretUsers(tx.Reader, s.Namespace)[s.ID])
	return &s, nil
}

// DeleteSecret deletes a secret. It is refused with IN_USE while a group, target or metric source uses it or the newest version
// of a configuration names it. Other versions do not count, because they cannot be deleted singly.
func (o Operations) DeleteSecret(tx *fsm.Tx, name SecretName) error {
	s, err := FindSecret(tx.Reader, name)
	if err != nil {
		return err
	}
	inUse := func(format, by string) error {
		err := autoscaling.Errorf(autoscaling.InUse, format, s.ID, by)
		err.Resource = autoscaling.SecretResource(s.Namespace, s.ID)
		return err
	}
	if groups := SecretUsers(tx.Reader, s.Namespace)[s.ID]; len(groups) > 0 {
		return inUse("secret %s is used by group %s", strings.Join(groups[:min(len(groups), 10)], ", "))
	}
	if targets := TargetsOfSecret(tx.Reader, s.Namespace, s.ID); len(targets) > 0 {
		return inUse("secret %s is used by notification target %s", targets[0].ID)
	}
	if sources := SourcesOfSecret(tx.Reader, s.Namespace, s.ID); len(sources) > 0 {
		return inUse("secret %s is used by metric source %s", sources[0].ID)
	}
	for c := range tx.Configurations(s.Namespace) {
		v := tx.ConfigurationVersion(c.UID, c.Latest)
		if v != nil && v.Template.ImagePullSecret == s.ID {
			return inUse("secret %s is the image_pull_secret of configuration %s", c.ID)
		}
		if slices.Contains(secretsOf(v), s.ID) {
			return inUse("secret %s is in secretEnv or files of configuration %s", c.ID)
		}
	}
	tx.DeleteSecret(s.Namespace, s.ID)
	return nil
}

// SecretUsers returns the ids of the groups that use each secret of a namespace: in the version that they name, in those
// of their refresh, or in that of an instance.
func SecretUsers(r fsm.Reader, namespace string) map[string][]string {
	type version struct {
		configuration autoscaling.UID
		number        int32
	}
	users := map[string][]string{}
	for g := range r.Groups(namespace) {
		named, _ := assess.NamedVersion(r, g)
		ids, seen := secretsOf(named), map[version]bool{}
		add := func(v version) {
			if !seen[v] {
				seen[v], ids = true, append(ids, secretsOf(r.ConfigurationVersion(v.configuration, v.number))...)
				ids = append(ids, secretsOfHooks(r, g, v.configuration, v.number)...)
			}
		}
		ids = append(ids, secretsOfHooks(r, g, "", 0)...) // of their present jobs
		ids = append(ids, secretsOfWaits(r, g)...)
		if f := g.Refresh; f != nil { // a rollback runs the former jobs, whose secrets no client can see
			ids = append(ids, secretsOfHooks(r, g, f.Source.Configuration, f.Source.Version)...)
			ids = append(ids, secretsOfHooks(r, g, f.EarlierSource.Configuration, f.EarlierSource.Version)...)
		}
		if g.Refresh.Governs() {
			add(version{g.Refresh.Source.Configuration, g.Refresh.Source.Version})
		}
		if g.Refresh.Advances() {
			add(version{g.Refresh.Target.Configuration, g.Refresh.Target.Version})
		}
		for i := range r.InstancesAndJobs(g.UID) {
			add(version{i.Configuration, i.Version})
		}
		slices.Sort(ids)
		for _, id := range slices.Compact(ids) {
			users[id] = append(users[id], g.ID)
		}
	}
	return users
}

// secretsOf returns the ids of the secrets that a version names, in order. The version may be nil.
func secretsOf(v *autoscaling.ConfigurationVersion) []string {
	if v == nil {
		return nil
	}
	var ids []string
	for _, id := range v.Template.Secrets() {
		ids = append(ids, id)
	}
	if id := v.Template.ImagePullSecret; id != "" {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// checkSecrets checks the secrets of a new version. was is the version before, or nil.
func checkSecrets(tx *fsm.Tx, namespace string, t *autoscaling.Template, was *autoscaling.ConfigurationVersion) error {
	if err := checkAddedSecrets(tx, t, was); err != nil { // first, so that such a caller does not learn which secrets exist
		return err
	}
	if err := CheckSecretsOfTargets(tx.Reader, namespace, t); err != nil {
		return err
	}
	return checkSecretsExist(tx.Reader, namespace, t)
}

// checkSecretsExist names all secrets of the template that are missing, and the first field that has one.
func checkSecretsExist(r fsm.Reader, namespace string, t *autoscaling.Template) error {
	var firstField string
	var missing []any
	check := func(field, id string) {
		if id == "" || r.Secret(namespace, id) != nil {
			return
		}
		firstField = cmp.Or(firstField, field)
		if n := note.SecretMissing(id); !slices.Contains(missing, any(n)) {
			missing = append(missing, n)
		}
	}
	check("image_pull_secret", t.ImagePullSecret)
	for _, id := range slices.Sorted(maps.Values(t.SecretEnv)) {
		check("secret_env", id)
	}
	for _, f := range t.Files {
		check("files", f.Secret)
	}
	if len(missing) == 0 {
		return nil
	}
	return assess.MissingDependency(firstField, note.All(missing...))
}

// checkAddedSecrets refuses a caller who is limited to groups a secret variable or file that the version before does not
// have. Whoever decides what an instance runs can read its secrets.
func checkAddedSecrets(tx *fsm.Tx, t *autoscaling.Template, was *autoscaling.ConfigurationVersion) error {
	if !tx.LimitedToGroups {
		return nil
	}
	ids := t.Secrets()
	for _, key := range slices.Sorted(maps.Keys(ids)) {
		if was == nil || was.Template.Secrets()[key] != ids[key] {
			return autoscaling.Errorf(autoscaling.PermissionDenied,
				"%s is limited to groups and cannot add %s to secretEnv or files: "+
					"that needs the role editor in the whole namespace",
				tx.Principal, key)
		}
	}
	return checkPullSecretKept(tx, t, was)
}

// checkSecretsOpen returns why an instance of the version cannot get its secrets now.
func (o Operations) checkSecretsOpen(r fsm.Reader, namespace string, v *autoscaling.ConfigurationVersion) *autoscaling.Error {
	for _, id := range secretsOf(v) {
		s := r.Secret(namespace, id)
		if s == nil {
			return assess.MissingDependency("configuration", note.SecretMissing(id))
		}
		if o.CheckKey == nil {
			continue
		}
		if err := o.CheckKey(s.KeyID); err != nil {
			return assess.MissingDependency("configuration", note.SecretLocked(id, err))
		}
	}
	return nil
}

// checkPullSecretKept is for callers who are limited to groups. Hosts send the secret to the image's registry, so
// whoever chooses the registry can read it.
func checkPullSecretKept(tx *fsm.Tx, t *autoscaling.Template, was *autoscaling.ConfigurationVersion) error {
	const denied = "%s is limited to groups and cannot %s: that needs the role editor in the whole namespace"
	switch {
	case t.ImagePullSecret == "":
		return nil
	case was == nil, was.Template.ImagePullSecret != t.ImagePullSecret:
		return autoscaling.Errorf(autoscaling.PermissionDenied, denied, tx.Principal, "set image_pull_secret")
	case registryOf(was.Template.Image) != registryOf(t.Image):
		return autoscaling.Errorf(autoscaling.PermissionDenied, denied, tx.Principal,
			"change the image's registry while image_pull_secret is set")
	}
	return nil
}

// registryOf returns the registry as engines read it from the name of an image; "" if no engine would pull it.
func registryOf(image string) string {
	name, err := reference.ParseNormalizedNamed(image)
	if err != nil {
		return ""
	}
	return reference.Domain(name)
}
