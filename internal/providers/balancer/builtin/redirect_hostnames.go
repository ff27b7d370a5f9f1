package builtin

import (
	"net/http"
	"net/url"
	"strings"
	"time"
)

// addRedirects records the redirected names of a port. Of several groups with the same name, the last one decides, and
// that is the same on all nodes.
func (t *routeTable) addRedirects(port GroupPort) {
	for _, name := range port.RedirectHostnames {
		t.redirects[name] = port.RedirectTo
	}
}

// findRedirect returns the host to which a request's host is redirected, or "".
func (t *routeTable) findRedirect(host string) string {
	if len(t.redirects) == 0 {
		return ""
	}
	return t.redirects[normalHost(host)]
}

// answerRedirect responds to a request for a redirected name. The client keeps its scheme and its port.
func (f *httpFront) answerRedirect(w http.ResponseWriter, r *http.Request) (answered bool) {
	host := f.pool.table.Load().findRedirect(r.Host)
	if host == "" {
		return false
	}
	if port := (&url.URL{Host: r.Host}).Port(); port != "" {
		host += ":" + port
	}
	scheme := "http"
	if r.TLS != nil || f.pool.forwarding.markedScheme(r) == "https" {
		scheme = "https"
	}
	if r.ProtoMajor == 1 { // the client needs a connection for the other name anyway
		w.Header().Set("Connection", "close")
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(readHeaderTimeout)) // for the body
	}
	writeRedirect(w, r, scheme+"://"+host)
	f.pool.metrics.answered(http.StatusPermanentRedirect)
	return true
}

// pathAndQuery returns them as the client has sent them. The result starts with a slash, so it cannot extend a host.
func pathAndQuery(r *http.Request) string {
	if strings.HasPrefix(r.RequestURI, "/") {
		return r.RequestURI
	}
	if uri := r.URL.RequestURI(); strings.HasPrefix(uri, "/") { // of a whole URL
		return uri
	}
	return "/"
}
