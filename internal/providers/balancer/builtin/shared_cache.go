package builtin

import (
	"net/http"
	"strconv"
	"strings"
	"time"
)

// isShared reports whether some shared cache may use the response for other clients without asking. The node does not
// know which cache is in front, so one header that allows it is enough, whatever those for other caches say.
//
// A cache may also guess a lifetime from Last-Modified. That does not count: every file server sends it, and the pages
// of single-page applications would get no cookie.
func isShared(header http.Header) bool {
	for name, lines := range header {
		// RFC 9213 defines CDN-Cache-Control, and vendors name their own headers after it.
		isForCDN := strings.HasSuffix(name, "-Cache-Control") || name == "Surrogate-Control"
		if isForCDN && parseDirectives(lines).allowSharing(false) {
			return true
		}
	}
	return isFreshForNginx(header) || parseDirectives(header["Cache-Control"]).allowSharing(expiresLater(header))
}

// cacheDirectives holds the values of a header such as Cache-Control by name.
type cacheDirectives map[string]string

func parseDirectives(lines []string) cacheDirectives {
	directives := cacheDirectives{}
	for _, line := range lines {
		for directive := range strings.SplitSeq(strings.ToLower(line), ",") {
			directive, _, _ = strings.Cut(directive, ";") // the headers for CDNs allow parameters
			name, value, _ := strings.Cut(strings.TrimSpace(directive), "=")
			directives[name] = strings.Trim(value, `"`)
		}
	}
	return directives
}

func (d cacheDirectives) has(name string) bool {
	_, found := d[name]
	return found
}

func (d cacheDirectives) seconds(name string) (float64, bool) {
	value, _, _ := strings.Cut(d[name], "+") // Surrogate-Control may add a period of staleness
	seconds, err := strconv.ParseFloat(value, 64)
	return seconds, err == nil
}

// allowSharing reports whether a shared cache that follows the directives need not ask. With "public, max-age=0",
// which Express sends with each file, it has to ask. Expires counts only if they state no lifetime.
func (d cacheDirectives) allowSharing(isFreshByExpires bool) bool {
	if d.has("private") && !d.has("public") {
		return false
	}
	mayReuse := !d.has("no-cache") && !d.has("no-store")
	stale, _ := d.seconds("stale-while-revalidate")
	if mayReuse && stale > 0 {
		return true
	}
	for _, name := range []string{"s-maxage", "max-age"} {
		if seconds, isStated := d.seconds(name); isStated {
			return seconds > 0
		}
	}
	isFresh := mayReuse && isFreshByExpires
	return isFresh || d.has("public")
}

// expiresLater reports whether Expires lies after the response's date. An invalid value, such as 0, is in the past.
func expiresLater(header http.Header) bool {
	if header["Expires"] == nil {
		return false
	}
	date, err := http.ParseTime(header.Get("Date"))
	if err != nil {
		date = time.Now()
	}
	expires, err := http.ParseTime(header.Get("Expires"))
	return err == nil && expires.After(date)
}

// isFreshForNginx reads X-Accel-Expires, which has a number of seconds, or a Unix time after an @.
func isFreshForNginx(header http.Header) bool {
	value, isTime := strings.CutPrefix(header.Get("X-Accel-Expires"), "@")
	seconds, err := strconv.ParseInt(value, 10, 64)
	if isTime {
		seconds -= time.Now().Unix()
	}
	return err == nil && seconds > 0
}
