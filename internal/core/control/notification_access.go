package control

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// A target with AllNamespaces lives in one namespace and hears of all. The checks of this file keep the editors of that
// namespace from reading or redirecting what it hears: through the target, or through the secret that it names.

// TargetDenial is the error for a caller below admin@*. action completes "may not".
func TargetDenial(principal, action string, t *autoscaling.NotificationTarget) error {
	err := autoscaling.Errorf(autoscaling.PermissionDenied,
		"%s may not %s notification target %s: with all_namespaces, that needs admin@*", principal, action, t.ID)
	err.Resource = targetResource(t)
	err.Metadata = map[string]string{"permission": "ADMINISTER"}
	return err
}

func checkControlsTarget(tx *fsm.Tx, action string, t *autoscaling.NotificationTarget) error {
	if !t.AllNamespaces || tx.Rights == nil || tx.Rights.AdministersAll() {
		return nil
	}
	return TargetDenial(tx.Principal, action, t)
}

// controlledTarget looks up a target that the caller is about to act on.
func controlledTarget(tx *fsm.Tx, action string, name NotificationTargetName) (*autoscaling.NotificationTarget, error) {
	t, err := FindNotificationTarget(tx.Reader, name)
	if err != nil {
		return nil, err
	}
	return t, checkControlsTarget(tx, action, t)
}

// TargetsOfSecret returns the targets whose URL, password or signing secret a secret holds.
func TargetsOfSecret(r fsm.Reader, namespace, secret string) []*autoscaling.NotificationTarget {
	var found []*autoscaling.NotificationTarget
	for t := range r.NotificationTargets(namespace) {
		if t.NamesSecret(secret) {
			found = append(found, t)
		}
	}
	return found
}

// checkControlsSecret refuses a caller who does not control all the targets that name a secret.
func checkControlsSecret(tx *fsm.Tx, action, namespace, secret string) error {
	for _, t := range TargetsOfSecret(tx.Reader, namespace, secret) {
		if err := checkControlsTarget(tx, action+" secret "+secret+" of", t); err != nil {
			return err
		}
	}
	return nil
}

// checkTargetSecret checks a secret that a target names. Whoever chooses the receiver can read it, or sign with it.
func checkTargetSecret(tx *fsm.Tx, t *autoscaling.NotificationTarget, id, field string) error {
	if err := checkMaySendSecret(tx, field, t.Namespace, id); err != nil {
		return err
	}
	if !t.AllNamespaces {
		return nil
	}
	if reader := readerOfSecret(tx.Reader, t, id); reader != "" {
		return autoscaling.FieldErrorf(field, "%s names secret %s, so its editors can read it: "+
			"a target with all_namespaces needs a secret of its own", reader, id)
	}
	return nil
}

// checkMaySendSecret refuses a secret that is missing, or that the caller must not send to a receiver of their choice.
func checkMaySendSecret(tx *fsm.Tx, field, namespace, id string) error {
	if tx.Secret(namespace, id) == nil {
		return assess.MissingDependency(field, note.SecretMissing(id))
	}
	if err := checkControlsSecret(tx, "use", namespace, id); err != nil {
		return err
	}
	if BelongsToHostGroup(tx.Reader, autoscaling.SecretResource(namespace, id)) {
		return checkAdministersHosts(tx, "use secret "+id+", which is part of a host group")
	}
	return nil
}

// readerOfSecret describes what lets editors read a secret that the target is about to name, or returns "". Any version
// of a configuration counts, because a group can launch each.
func readerOfSecret(r fsm.Reader, t *autoscaling.NotificationTarget, secret string) string {
	targets := TargetsOfSecret(r, t.Namespace, secret)
	if slices.ContainsFunc(targets, func(other *autoscaling.NotificationTarget) bool { return other.AllNamespaces }) {
		return "" // only administrators have added to its users
	}
	for _, other := range targets {
		if other.ID != t.ID {
			return "notification target " + other.ID
		}
	}
	if sources := SourcesOfSecret(r, t.Namespace, secret); len(sources) > 0 {
		return "metric source " + sources[0].ID
	}
	for c := range r.Configurations(t.Namespace) {
		for v := range r.ConfigurationVersions(c.UID) {
			if slices.Contains(secretsOf(v), secret) {
				return "configuration " + c.ID
			}
		}
	}
	return ""
}

// CheckSecretsOfTargets keeps the secrets of targets with AllNamespaces out of a configuration.
func CheckSecretsOfTargets(r fsm.Reader, namespace string, template *autoscaling.Template) error {
	named := secretsOf(&autoscaling.ConfigurationVersion{Template: *template})
	if len(named) == 0 {
		return nil
	}
	for t := range r.NotificationTargets(namespace) {
		if at := slices.IndexFunc(named, t.NamesSecret); t.AllNamespaces && at >= 0 {
			return autoscaling.Errorf(autoscaling.InUse, "secret %s belongs to notification target %s, which has all_namespaces: "+
				"give the configuration a secret of its own", named[at], t.ID)
		}
	}
	return nil
}

// forgetAlerts deletes the alerts of a target that loses AllNamespaces, which the viewers of its namespace could then
// read.
func forgetAlerts(tx *fsm.Tx, target autoscaling.UID) {
	for _, d := range slices.Collect(tx.Deliveries(target)) {
		if d.IsAlert() {
			tx.DeleteDelivery(target, d.ID)
		}
	}
}
