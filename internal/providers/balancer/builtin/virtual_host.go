package builtin

import (
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// virtualHost has the routes of one host or wildcard. It never changes once its table is in use.
type virtualHost struct {
	prefixes map[string]*route // nil: the path does not matter
	longest  int               // the length of the longest prefix

	// The other paths go to whole. Without it they go to fallback, and without that they get 404.
	whole    *route
	fallback *virtualHost

	prefixOwners []string // the namespaces of the groups in prefixes
	wholeOwners  []string // and of those in whole
}

// find returns the route of a path, or nil. The loop ends, because a fallback is a shorter wildcard or has none itself.
func (v *virtualHost) find(requestPath string) *route {
	for ; v != nil; v = v.fallback {
		if r := v.findPrefix(requestPath); r != nil {
			return r
		}
		if v.whole != nil {
			return v.whole
		}
	}
	return nil
}

// findPrefix returns the route of the longest prefix, or nil. It takes one lookup for each segment that a prefix is
// long enough to have, however many prefixes there are.
func (v *virtualHost) findPrefix(requestPath string) *route {
	if v.prefixes == nil {
		return nil
	}
	prefix := withoutParameters(path.Clean(requestPath))
	if len(prefix) > v.longest {
		prefix = withoutLastSegment(prefix[:v.longest+1])
	}
	for ; prefix != ""; prefix = withoutLastSegment(prefix) {
		if r := v.prefixes[prefix]; r != nil {
			return r
		}
	}
	return nil
}

// withoutParameters takes from each segment what follows a semicolon, as in /api;jsessionid=1.
func withoutParameters(p string) string {
	if !strings.Contains(p, ";") {
		return p
	}
	segments := strings.Split(p, "/")
	for n, segment := range segments {
		segments[n], _, _ = strings.Cut(segment, ";")
	}
	return strings.Join(segments, "/")
}

func withoutLastSegment(p string) string { return p[:max(strings.LastIndexByte(p, '/'), 0)] }

// routingPath returns the decoded path of a request. An escaped slash stays escaped, since it separates no segments.
func routingPath(u *url.URL) string {
	hasEscapedSlash := u.RawPath != "" && strings.Count(u.Path, "/") > strings.Count(u.RawPath, "/")
	if !hasEscapedSlash {
		return u.Path
	}
	segments := strings.Split(u.RawPath, "/")
	for n, segment := range segments {
		decoded, _ := url.PathUnescape(segment) // the server has validated it
		segments[n] = strings.ReplaceAll(decoded, "/", "%2F")
	}
	return strings.Join(segments, "/")
}

// addName leads a host name to a route, which has its groups.
func (t *routeTable) addName(name string, r *route) {
	host, prefix := autoscaling.SplitHostname(strings.TrimPrefix(name, "*"))
	v := t.byName[host]
	if v == nil {
		v = &virtualHost{}
		t.byName[host] = v
	}
	if prefix == "" {
		v.whole = r
		v.wholeOwners = r.namespaces()
		return
	}
	if v.prefixes == nil {
		v.prefixes = map[string]*route{}
	}
	v.prefixes[prefix] = r
	v.longest = max(v.longest, len(prefix))
	v.prefixOwners = append(v.prefixOwners, r.namespaces()...)
}

// linkFallbacks sends the paths outside a host's prefixes where they would go without them, unless that is another
// namespace. Its groups would get the host's cookies, and could run scripts as its origin.
func (t *routeTable) linkFallbacks() {
	for host, v := range t.byName {
		isOwner := func(namespace string) bool { return slices.Contains(v.prefixOwners, namespace) }
		isStranger := func(namespace string) bool { return !isOwner(namespace) }
		wildcard := t.findWildcard(host)
		switch {
		case v.prefixes == nil:
		case v.whole != nil: // several namespaces have it only while an administrator moves the site
			if !slices.ContainsFunc(v.wholeOwners, isOwner) {
				v.whole = nil
			}
		case wildcard != nil:
			if slices.ContainsFunc(wildcard.owners(), isOwner) {
				v.fallback = wildcard
			}
		case t.rest != nil && !slices.ContainsFunc(t.rest.namespaces(), isStranger):
			v.fallback = &virtualHost{whole: t.rest}
		}
	}
}

// owners returns the namespaces that the host belongs to.
func (v *virtualHost) owners() []string {
	if v.prefixes != nil {
		return v.prefixOwners
	}
	return v.wholeOwners
}

// namespaces returns that of each of the route's groups.
func (r *route) namespaces() (namespaces []string) {
	for _, g := range *r.groups.Load() {
		namespaces = append(namespaces, g.Namespace)
	}
	return namespaces
}
