package builtin

import (
	"net/http"
	"path"
	"strings"
)

// purpose is what a request's head says about its part in a page. Browsers send Sec-Fetch headers only over HTTPS and
// to localhost, so each field also has an older sign.
type purpose struct {
	isNavigation bool // it asks for a new page
	isOfPage     bool // a page of this host has made it
	isAsset      bool // it asks for a file, which only one version may have
	isStatic     bool // an asset that is a script, a style, a font or an image
	// hidesCookie is set for a request from another site, such as the return from a login. The browser leaves its
	// cookie out, but would let the response replace it.
	hidesCookie bool
}

func purposeOf(r *http.Request) purpose {
	site := r.Header.Get("Sec-Fetch-Site")
	onlyReads := r.Method == http.MethodGet || r.Method == http.MethodHead
	p := purpose{
		isOfPage:    site == "same-origin" || isReferredByOwnHost(r),
		hidesCookie: site == "cross-site" && !onlyReads,
	}
	if !onlyReads || r.ContentLength != 0 || asksForUpgrade(r) {
		return p // a form belongs to the page that it was on
	}
	destination := r.Header.Get("Sec-Fetch-Dest")
	p.isNavigation = destination == "document"
	if destination == "" {
		p.isNavigation = strings.Contains(r.Header.Get("Accept"), "text/html")
	}
	extension := path.Ext(r.URL.Path)
	p.isAsset = !p.isNavigation && len(extension) > 1
	p.isStatic = p.isAsset && isStatic(destination, strings.ToLower(extension[1:]))
	return p
}

func isReferredByOwnHost(r *http.Request) bool {
	_, rest, _ := strings.Cut(r.Header.Get("Referer"), "://")
	host, _, _ := strings.Cut(rest, "/")
	return host != "" && strings.EqualFold(withoutPort(host), withoutPort(r.Host))
}

// withoutPort is needed because a proxy in front often drops the port from Host.
func withoutPort(host string) string {
	colon := strings.LastIndexByte(host, ':')
	if colon > strings.LastIndexByte(host, ']') {
		return host[:colon]
	}
	return host
}

func isStatic(destination, extension string) bool {
	switch destination {
	case "script", "worker", "style", "font", "image":
		return true
	}
	switch extension {
	case "js", "mjs", "wasm", "css", "woff", "woff2", "ttf", "otf",
		"png", "jpg", "jpeg", "gif", "svg", "webp", "avif", "ico":
		return true
	}
	return false
}

// misses reports whether the response says that its target does not have the asset. Servers of single-page applications
// say so with their page, and others with a redirect to it.
func (p purpose) misses(response *http.Response) bool {
	status := response.StatusCode
	if status == http.StatusNotFound {
		return p.isAsset
	}
	isPage := strings.HasPrefix(strings.ToLower(response.Header.Get("Content-Type")), "text/html")
	return p.isStatic && isPage && status < http.StatusBadRequest && status != http.StatusNotModified
}
