package builtin

import (
	"context"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/intake"
)

// maxRedirectConnections bounds the connections to a pool's redirect-from, which are closed after one response.
const maxRedirectConnections = 256

// startRedirect answers plain HTTP on the pool's redirect-from, if it has one, until stop is called. to is the address of
// its HTTPS.
func (p *pool) startRedirect(ctx context.Context, to net.Addr, logger hclog.Logger) (stop func(), err error) {
	if p.config.RedirectFrom == "" {
		return func() {}, nil
	}
	bare, err := new(net.ListenConfig).Listen(ctx, "tcp", p.config.RedirectFrom)
	if err != nil {
		return nil, err
	}
	_, port, _ := net.SplitHostPort(to.String()) // that of a listener
	server := &http.Server{
		Handler: p.redirect(port), ReadTimeout: readHeaderTimeout, WriteTimeout: readHeaderTimeout, MaxHeaderBytes: clientMaxHeaders,
		ErrorLog: debugLog(logger),
	}
	server.SetKeepAlivesEnabled(false)
	limits := intake.Limits{Total: maxRedirectConnections, PerSource: maxRedirectConnections / 2}
	listener := clientListener{intake.Listen(bare, limits, nil, p.metrics.refused.Inc), p}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) }) // until it is closed
	return func() {
		_ = server.Close()
		serving.Wait()
	}, nil
}

// redirect sends clients to the same URL with HTTPS at the port. Status 308 keeps the method and the body.
func (p *pool) redirect(port string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if p.answerChallenge(w, r) {
			return
		}
		host := (&url.URL{Host: r.Host}).Hostname()
		if host == "" || r.URL.Path == "*" || r.Method == http.MethodConnect {
			http.Error(w, "this port only redirects to HTTPS, which needs a host and a path", http.StatusBadRequest)
			return
		}
		w.Header().Set("Location", "https://"+strings.TrimSuffix(net.JoinHostPort(host, port), ":443")+r.URL.RequestURI())
		w.WriteHeader(http.StatusPermanentRedirect)
	}
}
