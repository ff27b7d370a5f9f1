package autoscaling

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// An entry of BalancerRef.Hostnames is a host, such as shop.example.com, and may end in a path prefix, such as /api.
// Requests are routed by both. Ownership, quotas, certificates and health checks go by the host alone.

const maxPrefixLength = 255

// prefixPattern allows only the unreserved characters of RFC 3986, which mean the same with and without escapes.
var prefixPattern = regexp.MustCompile(`^(/[A-Za-z0-9._~-]+)+$`)

// SplitHostname returns the two parts of a host name. The prefix is empty or starts with a slash.
func SplitHostname(name string) (host, prefix string) {
	slash := strings.IndexByte(name, '/')
	if slash < 0 {
		return name, ""
	}
	return name[:slash], name[slash:]
}

// HostOf returns a host name without its prefix.
func HostOf(name string) string {
	host, _ := SplitHostname(name)
	return host
}

// HasPathPrefix reports whether a host name ends in a path.
func HasPathPrefix(name string) bool { return strings.Contains(name, "/") }

// NormalHostname returns the form in which a host name is stored and compared. The prefix keeps its case, and loses a
// trailing slash.
func NormalHostname(name string) string {
	host, prefix := SplitHostname(name)
	if !strings.HasSuffix(prefix, "//") { // which stays invalid
		prefix = strings.TrimSuffix(prefix, "/")
	}
	return NormalHost(host) + prefix
}

// ClaimedNames returns the names that the entry serves, with their prefixes, and then those that it redirects.
func (b BalancerRef) ClaimedNames() []string { return slices.Concat(b.Hostnames, b.RedirectHostnames) }

// Hosts returns the hosts that the entry serves or redirects, each once.
func (b BalancerRef) Hosts() (hosts []string) {
	for _, name := range b.ClaimedNames() {
		if host := HostOf(name); !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// Serves reports whether the entry has this very host, with or without a prefix.
func (b BalancerRef) Serves(host string) bool {
	return slices.ContainsFunc(b.Hostnames, func(name string) bool { return HostOf(name) == host })
}

func checkPrefix(field, name string) error {
	_, prefix := SplitHostname(name)
	switch {
	case prefix == "":
		return nil
	case len(prefix) > maxPrefixLength:
		return FieldErrorf(field, "has a path of %d characters, and may have %d", len(prefix), maxPrefixLength)
	case strings.Contains(prefix, "*"):
		return FieldErrorf(field, "must have no * in its path, as %q has: /api covers all that is below it", name)
	case !prefixPattern.MatchString(prefix), path.Clean(prefix) != prefix:
		return FieldErrorf(field, "must have a path such as /api or /api/v2, not %q: each segment has letters, digits, "+
			"-, ., _ or ~, and is neither . nor ..", prefix)
	}
	return nil
}
