package autoscaling

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
)

// MaxHostnameLength is the limit of DNS.
const MaxHostnameLength = 253

var hostnamePattern = regexp.MustCompile(`^(\*\.)?([a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?(\.|$))+$`)

// NormalHost returns the form in which a host is stored and compared: in lower case, without a trailing dot.
func NormalHost(name string) string {
	if !strings.HasSuffix(name, "..") { // which stays invalid
		name = strings.TrimSuffix(name, ".")
	}
	return strings.ToLower(name)
}

// HostnamesOverlap reports whether a request can match the hosts of both names. A wildcard stands for one or more labels.
func HostnamesOverlap(a, b string) bool {
	a = HostOf(a)
	b = HostOf(b)
	covers := func(wildcard, name string) bool {
		return strings.HasPrefix(wildcard, "*") && strings.HasSuffix(name, wildcard[1:])
	}
	return a == b || covers(a, b) || covers(b, a)
}

// Equal reports whether both have the same settings.
func (b BalancerRef) Equal(other BalancerRef) bool {
	return b.SamePool(other) && b.Port == other.Port && b.Weight == other.Weight && b.DrainTimeout == other.DrainTimeout &&
		b.HealthPath == other.HealthPath && b.SlowStart == other.SlowStart && slices.Equal(b.Hostnames, other.Hostnames) &&
		slices.Equal(b.RedirectHostnames, other.RedirectHostnames) &&
		b.Concurrency == other.Concurrency && b.QueueTimeout == other.QueueTimeout && b.Affinity == other.Affinity &&
		b.RequestHeaders == other.RequestHeaders && b.HealthTimeout == other.HealthTimeout
}

// SamePool reports whether both name the same pool of the same balancer.
func (b BalancerRef) SamePool(other BalancerRef) bool {
	return b.Provider == other.Provider && b.Pool == other.Pool
}

// SameCheck reports whether both have an instance checked in the same way.
func (b BalancerRef) SameCheck(other BalancerRef) bool {
	sameRequest := b.HealthPath == other.HealthPath && b.CheckHost() == other.CheckHost()
	return b.SameTarget(other) && sameRequest && b.HealthTimeout == other.HealthTimeout
}

// RoutingField returns the name of a field that is set and that only the built-in balancer supports, or "".
func (b BalancerRef) RoutingField() string {
	switch {
	case len(b.Hostnames) > 0:
		return "hostnames"
	case b.HealthPath != "":
		return "health_path"
	case b.HealthTimeout != 0:
		return "health_timeout"
	case b.SlowStart != 0:
		return "slow_start"
	}
	return b.HTTPField()
}

// CheckHost returns the Host of health checks: the first name that is no wildcard, or else a name that the first
// wildcard matches. It is "" without host names.
func (b BalancerRef) CheckHost() string {
	if len(b.Hostnames) == 0 {
		return ""
	}
	host := cmp.Or(b.MainHost(), HostOf(b.Hostnames[0]))
	if domain, isWildcard := strings.CutPrefix(host, "*"); isWildcard {
		return "www" + domain
	}
	return host
}

// CheckPrefix returns the path prefix of the name that CheckHost stands for, or "".
func (b BalancerRef) CheckPrefix() string {
	for _, name := range b.Hostnames {
		if host, prefix := SplitHostname(name); host == b.MainHost() || b.MainHost() == "" {
			return prefix
		}
	}
	return ""
}

// ServesHost reports whether requests for the host can come through the entry.
func (b BalancerRef) ServesHost(host string) bool {
	return len(b.Hostnames) == 0 || slices.ContainsFunc(b.Hostnames, func(name string) bool { return HostnamesOverlap(name, host) })
}

// WithoutRouting returns the balancers without host names and health paths. It does not change its argument.
func WithoutRouting(balancers []BalancerRef) []BalancerRef {
	if !slices.ContainsFunc(balancers, func(b BalancerRef) bool { return b.RoutingField() != "" }) {
		return balancers
	}
	balancers = slices.Clone(balancers)
	for n := range balancers {
		balancers[n].Hostnames, balancers[n].HealthPath = nil, ""
		balancers[n].RedirectHostnames = nil
	}
	return balancers
}

// normalizeHostnames does not change its argument, which may be part of the state.
func normalizeHostnames(balancers []BalancerRef) []BalancerRef {
	balancers = slices.Clone(balancers)
	for n, b := range balancers {
		balancers[n].Hostnames = nil
		for _, name := range b.Hostnames {
			balancers[n].Hostnames = append(balancers[n].Hostnames, NormalHostname(name))
		}
		balancers[n].RedirectHostnames = nil
		for _, name := range b.RedirectHostnames {
			balancers[n].RedirectHostnames = append(balancers[n].RedirectHostnames, NormalHostname(name))
		}
	}
	return balancers
}

// checkRouting checks the host names and the health path of b, which is one of all.
func checkRouting(at string, b BalancerRef, all []BalancerRef) error {
	if err := first(
		checkCount(at+".hostnames", len(b.Hostnames), 100),
		checkUnique(at+".hostnames", b.Hostnames, func(name string) string { return name }),
		checkLength(at+".health_path", b.HealthPath, 0, 1024),
		checkRange(at+".health_timeout", b.HealthTimeout, 0, time.Minute),
		checkAffinity(at, b),
	); err != nil {
		return err
	}
	for n, name := range b.Hostnames {
		if err := checkHostname(entry(at+".hostnames", n), name); err != nil {
			return err
		}
	}
	if err := checkRedirects(at, b, all); err != nil {
		return err
	}
	if path := b.HealthPath; path != "" && !isRequestPath(path) {
		return FieldErrorf(at+".health_path", "must be a path that begins with /, such as /up, not %q", path)
	}
	// Targets are told apart by their port, and port 0 could be any.
	if b.Port == 0 && slices.ContainsFunc(all, func(other BalancerRef) bool {
		return b.SamePool(other) && other.Port != 0 && b.RoutingField()+other.RoutingField() != ""
	}) {
		return FieldErrorf(at+".port", "is required, because the group names pool %s more than once with "+
			"hostnames, health_path, health_timeout, slow_start, concurrency, queue_timeout, request_headers or affinity", b.Pool)
	}
	return nil
}

func checkHostname(field, name string) error {
	host := HostOf(name)
	if err := checkLength(field, host, 1, MaxHostnameLength); err != nil && !strings.HasPrefix(name, "/") {
		return err
	}
	var hint string
	switch {
	case hostnamePattern.MatchString(host):
		return checkPrefix(field, name)
	case host == "":
		hint = "; a path follows a name, as in shop.example.com/api"
	case name == "*":
		hint = "; a group without hostnames gets all other names"
	case strings.Contains(host, ":"):
		hint = "; leave out scheme and port"
	case strings.ContainsFunc(name, func(r rune) bool { return r > '~' }):
		hint = "; write an international name in its xn-- form"
	}
	return FieldErrorf(field, "must be a name such as shop.example.com or *.example.com, not %.300q%s", name, hint)
}

func isRequestPath(path string) bool {
	_, err := url.ParseRequestURI(path)
	return err == nil && path[0] == '/' && !strings.ContainsAny(path, " #")
}
