package translate

import (
	"path"
	"regexp"
	"strconv"
	"strings"

	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/internal/autoscaling"
)

// serviceFlags are the flags that name a service.
type serviceFlags struct {
	image            string
	hostnames        []hostname
	ports, keptPorts []int32
	// volumes has the names of volumes by path.
	volumes map[string]string
}

// hostname is a name that the pool serves, with its path. port is 0 if the service's ports decide.
type hostname struct {
	name string
	port int32
}

var volumeName = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9_.-]+$`)

func (t *translator) readFlags() {
	t.readFlag("--image", "SERVICE=IMAGE", "=", t.options.Images, func(f *serviceFlags, value string) bool {
		f.image = value
		return true
	})
	t.readFlag("--port", "SERVICE=PORT", "=", t.options.Ports, func(f *serviceFlags, value string) bool {
		port, ok := parsePort(value)
		if ok {
			f.ports = append(f.ports, port)
		}
		return ok
	})
	t.readFlag("--port", "SERVICE=PORT", "=", t.options.KeptPorts, func(f *serviceFlags, value string) bool {
		port, ok := parsePort(value)
		f.keptPorts = append(f.keptPorts, port)
		return ok
	})
	t.readFlag("--hostname", "SERVICE=NAME[:PORT][/PATH]", "=", t.options.Hostnames, func(f *serviceFlags, value string) bool {
		name, ok := parseHostname(value)
		if ok {
			f.hostnames = append(f.hostnames, name)
		}
		return ok
	})
	t.readFlag("--volume", "SERVICE:PATH=NAME", ":", t.options.Volumes, (*serviceFlags).addVolume)
}

// readFlag hands each value of a flag to the service that it names. read reports whether the value is well formed.
func (t *translator) readFlag(flag, syntax, separator string, values []string, read func(*serviceFlags, string) bool) {
	for _, typed := range values {
		place := Position{File: flag + " " + typed}
		name, value, _ := strings.Cut(typed, separator)
		s := t.named(name)
		inactive, isInactive := t.Project.DisabledServices[name]
		switch {
		case value == "":
			t.refuse(place, "write %s", syntax)
		case isInactive:
			t.warn(place, name, "the flag is ignored, because the service needs --profile "+inactive.Profiles[0])
		case s == nil:
			names := sortedKeys(t.Project.Services)
			t.refuse(place, "%s is none of the services %s%s", name, strings.Join(names, ", "), manifest.Suggest(name, names))
		case !read(&s.flags, value):
			t.refuse(place, "write %s", syntax)
		}
	}
}

// named returns the active service with a name or an id, or nil.
func (t *translator) named(name string) *service {
	for _, s := range t.services {
		if s.Name == name || s.ID == name {
			return s
		}
	}
	return nil
}

func (f *serviceFlags) addVolume(value string) bool {
	i := strings.LastIndexByte(value, '=')
	if i <= 0 || !volumeName.MatchString("p_"+value[i+1:]) || i == len(value)-1 {
		return false
	}
	if f.volumes == nil {
		f.volumes = map[string]string{}
	}
	f.volumes[path.Clean(value[:i])] = value[i+1:]
	return true
}

func parseHostname(text string) (hostname, bool) {
	address, prefix := autoscaling.SplitHostname(text)
	if strings.Contains(prefix, ":") { // the port comes before the path
		return hostname{}, false
	}
	name, number, hasPort := strings.Cut(address, ":")
	port, isPort := parsePort(number)
	isWellFormed := isPort || !hasPort
	return hostname{strings.ToLower(name) + prefix, port}, isWellFormed && name != ""
}

func parsePort(text string) (int32, bool) {
	port, err := strconv.ParseUint(text, 10, 16)
	return int32(port), err == nil && port > 0
}
