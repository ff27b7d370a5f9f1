package control

import (
	"github.com/distribution/reference"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// checkPullSecret checks the image_pull_secret of a new version. was is the version before, or nil.
func checkPullSecret(tx *fsm.Tx, namespace string, t *autoscaling.Template, was *autoscaling.ConfigurationVersion) error {
	if t.ImagePullSecret == "" {
		return nil
	}
	if err := needLevel(tx.Reader, 3, "image_pull_secret"); err != nil {
		return err
	}
	if err := checkAddedSecrets(tx, t, was); err != nil { // first: such a caller must not learn which secrets exist
		return err
	}
	if tx.Secret(namespace, t.ImagePullSecret) == nil {
		return lifecycle.MissingDependency("image_pull_secret", note.SecretMissing(t.ImagePullSecret))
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
