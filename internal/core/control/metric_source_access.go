package control

import (
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// The leader polls a source from its own network and with its own memory. The checks of this file leave to admin@* the
// sources that can use either freely. Which addresses the others reach is decided by the dialer of each poll.

func checkControlsSource(tx *fsm.Tx, action string, s *autoscaling.MetricSource) error {
	var what string
	switch {
	case tx.Rights == nil, tx.Rights.AdministersAll():
		return nil
	case s.External:
		what = "an external source"
	case s.RunsProgram():
		what = "a jq expression other than a path with an optional `| length`"
	default:
		return nil
	}
	err := autoscaling.Errorf(autoscaling.PermissionDenied,
		"%s may not %s metric source %s: %s needs admin@*", tx.Principal, action, s.ID, what)
	err.Resource = sourceResource(s)
	err.Metadata = map[string]string{"permission": "ADMINISTER"}
	return err
}

// controlledSource looks up a source that the caller is about to act on.
func controlledSource(tx *fsm.Tx, action string, name MetricSourceName) (*autoscaling.MetricSource, error) {
	s, err := FindMetricSource(tx.Reader, name)
	if err != nil {
		return nil, err
	}
	return s, checkControlsSource(tx, action, s)
}

// SourcesOfSecret returns the metric sources that name a secret.
func SourcesOfSecret(r fsm.Reader, namespace, secret string) []*autoscaling.MetricSource {
	var found []*autoscaling.MetricSource
	for s := range r.MetricSources(namespace) {
		if s.Secrets()[secret] != "" {
			found = append(found, s)
		}
	}
	return found
}

// checkKeepsExternalSources refuses a caller who could redirect an external source by a new value of the secret.
func checkKeepsExternalSources(tx *fsm.Tx, secret SecretName) error {
	for _, s := range SourcesOfSecret(tx.Reader, secret.Namespace, secret.ID) {
		if s.External {
			return checkControlsSource(tx, "set secret "+secret.ID+" of", s)
		}
	}
	return nil
}

// checkSourceSecrets checks the secrets that a source names. Whoever runs the program behind it can read them.
func checkSourceSecrets(tx *fsm.Tx, s *autoscaling.MetricSource) error {
	fields := s.Secrets()
	for _, id := range slices.Sorted(maps.Keys(fields)) {
		field := string(s.Type) + "." + fields[id]
		if !autoscaling.ValidID(id) { // it may be the value, so it is not quoted
			return autoscaling.FieldErrorf(field, "must be the id of a secret, not its value")
		}
		if err := checkMaySendSecret(tx, field, s.Namespace, id); err != nil {
			return err
		}
	}
	return nil
}
