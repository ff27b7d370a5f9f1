package rest

import (
	"mime"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/sys/intake"
)

// A browser on the operator's machine sends requests to this server for any page that
// it shows, so neither loopback nor a firewall keeps such pages out. These checks do.
// A page with a host name that was pointed at this server (DNS rebinding) sends that name
// as Host. A page of another site names its origin in Origin or Sec-Fetch-Site, which a
// page cannot forge.

// guarded applies these checks to every request, and sends browsers the policy for the
// response. It also sets the deadline of the response, which every page needs.
func (h *handler) guarded(hosts []string, next http.Handler) http.Handler {
	own := newHostNames(hosts)
	origins := http.NewCrossOriginProtection()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer intake.FromContext(r.Context()).Clear()
		setAnswerDeadline(w)
		setBrowserPolicy(w.Header())
		if !h.admitHeader(w, r) {
			return
		}
		r = r.WithContext(rpc.WithConnection(withResponse(r.Context()), r.RemoteAddr, r.TLS))
		switch {
		case !own.include(r.Host) && !isProbe(r):
			h.refuse(w, http.StatusForbidden, autoscaling.PermissionDenied,
				"the Host header names %q, which is neither an IP address, localhost nor a name in http-hosts", r.Host)
		case origins.Check(r) != nil:
			h.refuse(w, http.StatusForbidden, autoscaling.PermissionDenied,
				"%s was sent by a page of another site (Origin %q); only pages of this server may change something", r.Method, r.Header.Get("Origin"))
		case isFromBrowser(r) && r.ContentLength != 0 && !isJSON(r.Header.Get("Content-Type")):
			h.refuse(w, http.StatusUnsupportedMediaType, autoscaling.InvalidArgument,
				"the Content-Type %q is not accepted from a browser; send application/json", r.Header.Get("Content-Type"))
		case !isPlainPath(r.URL):
			h.refuse(w, http.StatusBadRequest, autoscaling.InvalidArgument,
				"the path %q must not have encoded slashes, colons or dots, dot segments or control characters", r.URL.EscapedPath())
		default:
			next.ServeHTTP(w, r)
		}
	})
}

// isProbe reports whether a request asks only for the node's health, which anyone may know. Load balancers send their own
// Host with it.
func isProbe(r *http.Request) bool {
	return (r.Method == http.MethodGet || r.Method == http.MethodHead) && (r.URL.Path == "/livez" || r.URL.Path == "/readyz")
}

// setBrowserPolicy forbids browsers to guess types, to embed or frame a response in
// other pages, and to run anything in it. A handler that serves pages replaces the
// Content-Security-Policy.
func setBrowserPolicy(h http.Header) {
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
	h.Set("Referrer-Policy", "no-referrer")
}

// hostNames are the host names of the server, besides IP addresses, in lower case.
type hostNames map[string]bool

func newHostNames(hosts []string) hostNames {
	own := hostNames{"localhost": true}
	for _, host := range hosts {
		own[canonicalHost(host)] = true
	}
	return own
}

func canonicalHost(host string) string { return strings.ToLower(strings.TrimSuffix(host, ".")) }

// include reports whether a Host header names the server; the port is ignored. An IP
// address cannot be rebound. A request without Host comes from an HTTP/1.0 client, such
// as a health check, and never from a browser.
func (n hostNames) include(host string) bool {
	if host == "" {
		return true
	}
	if _, err := netip.ParseAddr(host); err == nil {
		return true
	}
	u, err := url.Parse("http://" + host)
	if err != nil || u.User != nil || u.Host != host {
		return false
	}
	if _, err := netip.ParseAddr(u.Hostname()); err == nil {
		return true
	}
	return n[canonicalHost(u.Hostname())]
}

// isFromBrowser reports whether a browser sent a request that may change
// something: other programs set neither header.
func isFromBrowser(r *http.Request) bool {
	switch r.Method {
	case http.MethodGet, http.MethodHead, http.MethodOptions:
		return false
	}
	return r.Header.Get("Origin") != "" || r.Header.Get("Sec-Fetch-Site") != ""
}

func isJSON(contentType string) bool {
	mediaType, _, err := mime.ParseMediaType(contentType)
	return err == nil && mediaType == "application/json"
}

// isPlainPath reports whether every proxy on the way reads a path as this server does:
// its separators are not encoded, and it has no dot segments.
func isPlainPath(u *url.URL) bool {
	for _, c := range u.Path {
		if c < ' ' || c == 0x7f {
			return false
		}
	}
	for segment := range strings.SplitSeq(u.Path, "/") {
		if segment == "." || segment == ".." {
			return false
		}
	}
	escaped := u.EscapedPath()
	if !strings.Contains(escaped, "%") {
		return true
	}
	escaped = strings.ToLower(escaped)
	for _, code := range []string{"%2f", "%5c", "%3a", "%2e"} {
		if strings.Contains(escaped, code) {
			return false
		}
	}
	return true
}
