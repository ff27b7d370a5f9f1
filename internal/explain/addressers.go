package explain

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// addressers maps each host name in the configurations of a namespace, in lower case, to the groups that mention it. It shows
// whether other groups expect to connect to a group.
type addressers map[string][]autoscaling.UID

func addressersOf(r fsm.Reader, namespace string) addressers {
	a := addressers{}
	for g := range r.Groups(namespace) {
		for _, host := range hostsIn(assess.ConfigurationOf(r, g)) {
			a[host] = append(a[host], g.UID)
		}
	}
	return a
}

// address reports whether the configuration of another group uses one of g's service names as a host name.
func (a addressers) address(g *autoscaling.Group) bool {
	isOther := func(uid autoscaling.UID) bool { return uid != g.UID }
	return slices.ContainsFunc(g.ServiceNames, func(name string) bool { return slices.ContainsFunc(a[strings.ToLower(name)], isOther) })
}

// addressersIn reads each namespace once.
func (f *finder) addressersIn(namespace string) addressers {
	if f.addressers == nil {
		f.addressers = map[string]addressers{}
	}
	if f.addressers[namespace] == nil {
		f.addressers[namespace] = addressersOf(f.Reader, namespace)
	}
	return f.addressers[namespace]
}

// hostsIn returns the host names in the environment and the command of the version, which may be nil, in lower case.
func hostsIn(v *autoscaling.ConfigurationVersion) (hosts []string) {
	if v == nil {
		return nil
	}
	texts := slices.Concat(v.Template.Command, v.Template.Args)
	for key, value := range v.Template.Env {
		texts = append(texts, key+"="+value)
	}
	for _, text := range texts {
		text = strings.ToLower(text)
		for start := 0; start < len(text); {
			rest := strings.TrimLeft(text[start:], "abcdefghijklmnopqrstuvwxyz0123456789_-.")
			end := len(text) - len(rest)
			if end > start && surroundHost(text[:start], rest) {
				hosts = append(hosts, text[start:end])
			}
			start = end + 1
		}
	}
	return hosts
}

var hostPrefixes = []string{"//", "@", "host=", "hostname=", "server=", "addr=", "address="}

// surroundHost reports whether a name between the texts is in a URL, before a port, or the value of a setting such as DB_HOST.
func surroundHost(before, after string) bool {
	const spaces = " \t\n\f\r"
	hasPrefix := slices.ContainsFunc(hostPrefixes, func(prefix string) bool { return strings.HasSuffix(before, prefix) })
	endsHost := after == "" || strings.ContainsAny(after[:1], ":/?"+spaces)
	startsItem := before == "" || strings.ContainsAny(before[len(before)-1:], "=,"+spaces)
	hasPort := len(after) > 1 && after[0] == ':' && strings.ContainsAny(after[1:2], "0123456789")
	return hasPrefix && endsHost || startsItem && hasPort
}
