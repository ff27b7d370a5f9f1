package autoscaling

import "strings"

// MainHost returns the host of the entry's first name that is no wildcard, or "". Its redirects lead there.
func (b BalancerRef) MainHost() string {
	for _, name := range b.Hostnames {
		if !strings.HasPrefix(name, "*") {
			return HostOf(name)
		}
	}
	return ""
}

// checkRedirects checks the redirected names of b, which is one of all. A redirect leads to a host that is served, and
// no such host is redirected, so there are no loops.
func checkRedirects(at string, b BalancerRef, all []BalancerRef) error {
	field := at + ".redirect_hostnames"
	if len(b.RedirectHostnames) > 0 && b.MainHost() == "" {
		return FieldErrorf(field, "needs a name in hostnames that is no wildcard, to which it redirects")
	}
	if err := first(
		checkCount(field, len(b.RedirectHostnames), 100),
		checkUnique(field, b.RedirectHostnames, func(name string) string { return name }),
	); err != nil {
		return err
	}
	for n, name := range b.RedirectHostnames {
		if err := checkRedirect(entry(field, n), name); err != nil {
			return err
		}
		for _, other := range all {
			if b.SamePool(other) && other.Serves(name) {
				return FieldErrorf(entry(field, n), "%s is in hostnames too: a name is either served or redirected", name)
			}
		}
	}
	return nil
}

func checkRedirect(field, name string) error {
	if HasPathPrefix(name) || strings.HasPrefix(name, "*") {
		return FieldErrorf(field, "must be a name such as www.example.com, without scheme, wildcard or path, not %.80q", name)
	}
	return checkHostname(field, name)
}
