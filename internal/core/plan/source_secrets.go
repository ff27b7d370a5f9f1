package plan

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// OpenSourceSecrets returns the values of the secrets that a metric source names, by id.
func OpenSourceSecrets(r fsm.Reader, s *autoscaling.MetricSource, open providers.OpenSecret) (map[string]string, error) {
	values := map[string]string{}
	for _, id := range slices.Sorted(maps.Keys(s.Secrets())) {
		secret, problem := openSecret(r, s.Namespace, id, open)
		if problem != "" {
			return nil, errors.New(problem.String())
		}
		// A value from a file often ends with a line break, and may begin with a byte order mark.
		values[id] = strings.TrimRight(strings.TrimPrefix(secret.Value, "\ufeff"), "\r\n")
	}
	return values, nil
}
