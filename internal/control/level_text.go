package control

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// checkMetricLevel refuses a metric that older nodes do not measure, and a query that they would join into one line,
// where a comment hides all that follows it.
func checkMetricLevel(r fsm.Reader, m autoscaling.Metric) error {
	if m.IsOfQueue() {
		return needLevel(r, 4, "the metric "+m.Name)
	}
	if strings.ContainsAny(m.Query, "\n\r\t") {
		return needLevel2(r, "a query with line breaks or tabs")
	}
	return nil
}

// checkEnvLevel refuses names of variables with which older nodes would reject every change of the configuration.
func checkEnvLevel(r fsm.Reader, t *autoscaling.Template) error {
	for _, name := range slices.Sorted(maps.Keys(t.Env)) {
		if strings.ContainsAny(name, ".-") {
			return needLevel2(r, fmt.Sprintf("the dot or dash in the variable %s", name))
		}
	}
	return nil
}

// checkMeta validates metadata. Older nodes cannot read dialect fields, and would reject every change of a resource with
// longer labels or names than they allow.
func checkMeta(r fsm.Reader, idField string, m *autoscaling.Meta) error {
	if err := autoscaling.ValidateMeta(idField, m); err != nil {
		return err
	}
	if len(m.DialectFields) > 0 {
		return needLevel2(r, "dialect_fields")
	}
	for _, texts := range []map[string]string{m.Labels, m.ExternalNames} {
		for key, value := range texts {
			if len(key) > 63 || len(value) > 255 {
				return needLevel2(r, "a label or external name with a key of over 63 bytes or a value of over 255")
			}
		}
	}
	return nil
}
