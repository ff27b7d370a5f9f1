package docker

import (
	"net/http"
	"sync/atomic"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers/sshtunnel"
	"github.com/asctl/as/internal/trust/secret"
)

// connection has the client of an engine. A client negotiates the API version in its first call, and can never raise
// it. So an engine that was upgraded and rejects that version needs a new client.
type connection struct {
	settings Host
	tunnel   *sshtunnel.Tunnel // nil unless the host was added
	latest   atomic.Pointer[client.Client]
}

func (c *connection) client() *client.Client { return c.latest.Load() }

// renewClient replaces the client, without a call to the engine. Calls that are under way finish with the old one.
func (c *connection) renewClient() error {
	next, err := c.newClient()
	if err != nil {
		return err
	}
	if old := c.latest.Swap(next); old != nil {
		return old.Close() // only its idle connections
	}
	return nil
}

// newClient returns a client without connections.
func (c *connection) newClient() (*client.Client, error) {
	var options []client.Opt
	if c.settings.TLS.CAFile != "" {
		config, err := secret.ClientTLS(c.settings.TLS)
		if err != nil {
			return nil, err
		}
		options = append(options, client.WithHTTPClient(&http.Client{
			Transport: &http.Transport{TLSClientConfig: config}, CheckRedirect: client.CheckRedirect,
		}))
	}
	options = append(options, client.WithHost(c.settings.Endpoint))
	if c.tunnel != nil { // after WithHost, which sets a dialer, too
		options = append(options, client.WithDialContext(c.dialSSH))
	}
	return client.New(options...)
}
