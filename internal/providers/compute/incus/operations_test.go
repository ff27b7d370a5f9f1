package incus

import (
	"fmt"
	"testing"

	"github.com/asctl/as/internal/providers/compute/cloud"
)

// From LXD 6.8 on, a change of state has no resources.
func TestOperationsAreRecognizedByTheirEntity(t *testing.T) {
	c := canned{}
	c.setInstance(`"status": "Stopped", "last_used_at": "1970-01-01T00:00:00Z"`)
	for _, o := range []struct {
		status, metadata string
		want             cloud.State
	}{
		{"running", `{"entity_url": "/1.0/instances/as-i-1?project=shop"}`, cloud.Starting},
		{"failure", `{"entity_url": "/1.0/instances/as-i-1"}`, cloud.Failed},
		{"failure", `{"entity_url": "/1.0/instances/as-i-10"}`, cloud.Off},
		{"failure", `{"entity_url": 7, "progress": {}}`, cloud.Off},
		{"failure", `null`, cloud.Off},
	} {
		c["operations"] = fmt.Sprintf(`{"metadata": {%q: [{"id": "1", "description": "Starting instance", "err": "No space left",
			"resources": null, "metadata": %s}]}}`, o.status, o.metadata)
		wantServer(t, c.platform(), o.want, "")
	}
}
