package openstack

import (
	"context"
	"net/http"

	"github.com/asctl/as/internal/providers/compute/cloud"
)

// consoleLines is more than a boot and a shutdown print.
const consoleLines = 5000

// Console implements cloud.Console.
func (p *platform) Console(ctx context.Context, s cloud.Server) (string, error) {
	var response struct{ Output string }
	action := map[string]any{"os-getConsoleOutput": map[string]int{"length": consoleLines}}
	err := p.request(ctx, "compute", http.MethodPost, "servers/"+s.ID+"/action", action, &response)
	return response.Output, err
}
