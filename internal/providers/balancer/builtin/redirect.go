package builtin

import (
	"cmp"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
)

// maxRedirectConnections is the number of connections that a pool's redirect-from has for itself.
const maxRedirectConnections = 256

// maxRedirectedBody is how much of a body a node reads only to deliver a redirect.
const maxRedirectedBody = 32 << 20

// redirectCaching bounds how long a browser loops after a redirect has been turned around. It would keep a 308 forever.
const redirectCaching = "max-age=300"

// newRedirectFront returns the front of redirect-from. from is its address, and to that of the pool's HTTPS.
func newRedirectFront(p *pool, from, to net.Addr, logger hclog.Logger) *httpFront {
	_, plainPort, _ := net.SplitHostPort(from.String()) // both are those of listeners
	_, port, _ := net.SplitHostPort(to.String())
	f := newHTTPFront(p, logger)
	f.redirect = p.redirect(plainPort, port)
	return f
}

// answerPlain responds to a request on redirect-from, unless a trusted proxy has received it with HTTPS.
func (f *httpFront) answerPlain(w http.ResponseWriter, r *http.Request) (answered bool) {
	if f.redirect == nil || f.pool.forwarding.markedScheme(r) == "https" {
		return false
	}
	w.Header().Set("Connection", "close")
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(readHeaderTimeout)) // for the body
	if !f.answerReady(w, r) {
		f.redirect(w, r)
	}
	return true
}

// redirect sends clients to the same URL with HTTPS at the port, and those of a redirected name on to the other name in
// the same hop. Status 308 keeps the method and the body.
func (p *pool) redirect(plainPort, port string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		asksAboutServer := r.Method == http.MethodOptions && r.RequestURI == "*"
		if asksAboutServer || p.answerChallenge(w, r) {
			return
		}
		asked := url.URL{Host: r.Host}
		host := asked.Hostname()
		if host == "" || r.URL.Path == "*" || r.Method == http.MethodConnect {
			http.Error(w, "this port only redirects to HTTPS, which needs a host and a path", http.StatusBadRequest)
			return
		}
		host = cmp.Or(p.table.Load().findRedirect(host), host)
		publicPort := port
		if asked.Port() == "" && plainPort != "80" { // a router forwards port 80 to this one, and so 443 to the other
			publicPort = "443"
		}
		writeRedirect(w, r, "https://"+strings.TrimSuffix(net.JoinHostPort(host, publicPort), ":443"))
	}
}

// writeRedirect sends the client to the same path and query at the origin. In HTTP/1 it then reads the body until the
// connection's deadline, since closing with unread data would reset a client that has not read the response yet.
func writeRedirect(w http.ResponseWriter, r *http.Request, origin string) {
	w.Header().Set("Location", origin+pathAndQuery(r))
	w.Header().Set("Cache-Control", redirectCaching)
	w.Header().Set("Content-Length", "0")
	w.WriteHeader(http.StatusPermanentRedirect)
	sendsBody := r.ProtoMajor == 1 && r.ContentLength != 0 && !expectsContinue(r)
	if sendsBody {
		_ = http.NewResponseController(w).Flush() // the read fails, too
		_, _ = io.CopyN(io.Discard, r.Body, maxRedirectedBody)
	}
}
