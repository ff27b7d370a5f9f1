package docker

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
)

const (
	openFiles = "nofile"
	unlimited = -1
)

// ulimitNames are the limits that a configuration may set. rtprio is not among them: real-time threads escape cpuMillis.
var ulimitNames = []string{
	"core", "cpu", "data", "fsize", "locks", "memlock", "msgqueue", "nice", openFiles, "nproc", "rss", "rttime",
	"sigpending", "stack",
}

// ulimits has a number, or soft and hard, for each limit by name.
type ulimits map[string]json.RawMessage

// parse returns the limits in the order of their names.
func (u ulimits) parse() (all []*container.Ulimit, _ error) {
	for _, name := range slices.Sorted(maps.Keys(u)) {
		limit, isWellFormed := decodeUlimit(name, u[name])
		problem := ""
		switch {
		case name == "rtprio":
			problem = "cannot be set, because real-time threads are not bound by cpuMillis"
		case !slices.Contains(ulimitNames, name):
			problem = "is no limit; the limits are " + strings.Join(ulimitNames, ", ")
		case !isWellFormed:
			problem = "must be a whole number or {soft: N, hard: N}, with -1 for unlimited, not " + string(u[name])
		case name == openFiles && min(limit.Soft, limit.Hard) <= 0:
			problem = "must be a positive number, such as 65536: Linux always limits open files"
		case uint64(limit.Soft) > uint64(limit.Hard): // unlimited is the largest
			problem = "must not have a soft limit above its hard limit: " + string(u[name])
		}
		if problem != "" {
			return nil, invalid("provider_config: ulimits: %q %s", name, problem)
		}
		all = append(all, &limit)
	}
	return all, nil
}

func decodeUlimit(name string, value json.RawMessage) (_ container.Ulimit, isWellFormed bool) {
	var pair struct{ Soft, Hard *int64 }
	decoder := json.NewDecoder(bytes.NewReader(value))
	decoder.DisallowUnknownFields()
	var err error
	if bytes.HasPrefix(value, []byte("{")) {
		err = decoder.Decode(&pair)
	} else {
		err = decoder.Decode(&pair.Soft)
		pair.Hard = pair.Soft
	}
	if err != nil || pair.Soft == nil || pair.Hard == nil {
		return container.Ulimit{}, false
	}
	return container.Ulimit{Name: name, Soft: *pair.Soft, Hard: *pair.Hard}, min(*pair.Soft, *pair.Hard) >= unlimited
}

// isUlimitRefused reports whether a start has failed because the runtime may not set a limit. It has no code for that.
func isUlimitRefused(err error) bool {
	return strings.Contains(err.Error(), "setting rlimit") || strings.Contains(err.Error(), "setrlimit")
}
