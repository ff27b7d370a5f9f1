package server

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestEveryTypeOfMetricSourceCanNameAService(t *testing.T) {
	for _, kind := range ProviderTypes() {
		if kind.Kind != "metric-source" {
			continue
		}
		p := providersOf(t, fmt.Sprintf("metric-source: {plain: {type: %[1]s}, own: {type: %[1]s, namespace: shop}, "+
			"all: {type: %[1]s, namespace: shop, shared: true}, wrong: {type: %[1]s, namespace: '*'}}", kind.Name))
		readers := p.ownership().Sources
		if readers["own"] != "shop" || readers["all"] != "" || readers["plain"] != "" {
			t.Errorf("%s: the readers are %v", kind.Name, readers)
		}
		if mistakes := fmt.Sprint(p.Validate(1)); !strings.Contains(mistakes, "metric-source.wrong.namespace:") {
			t.Errorf("%s: %s", kind.Name, mistakes)
		}
		// The digest is of this JSON, and older nodes have to get the same.
		for name, differs := range map[string]bool{"plain": false, "own": true} {
			text, err := json.Marshal(p.MetricSource[name])
			hasKey := strings.Contains(string(text), "namespace") || strings.Contains(string(text), "shared")
			if err != nil || hasKey != differs {
				t.Errorf("%s, %s: %s, %v", kind.Name, name, text, err)
			}
		}
	}
}
