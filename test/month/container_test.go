package month

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/client"
)

// groupID names a service in a namespace.
type groupID struct{ namespace, service string }

func (g groupID) String() string { return g.namespace + "/" + g.service }

// parseGroup reads namespaces/NAMESPACE/groups/SERVICE.
func parseGroup(name string) groupID {
	namespace, service, _ := strings.Cut(strings.TrimPrefix(name, "namespaces/"), "/groups/")
	return groupID{namespace, service}
}

// identity is what a service responds, and what a task reports.
type identity struct {
	groupID
	project, version string
}

func (i identity) String() string {
	return fmt.Sprintf("%s (%s, version %s)", i.groupID, i.project, i.version)
}

func parseIdentity(text string) (i identity, ok bool) {
	fields := strings.Fields(text)
	if len(fields) != 3 {
		return i, false
	}
	return identity{parseGroup(fields[0]), fields[1], fields[2]}, true
}

// container is a running container of a service, as its engine describes it.
type container struct {
	identity
	id       string
	instance string
	nodename string // what the program "hostname" prints in it
	started  string
	host     *host
	pid      int // on its host
	created  time.Time
	imageID  string
	isBuilt  bool
	env      map[string]string
	volumes  map[string]string // names by path
}

// containers returns those of the hosts that respond, the oldest first.
func (w *world) containers() (running []container) {
	for _, h := range w.hosts {
		if h.isSilent() {
			continue
		}
		list, err := h.Client.ContainerList(w.Context(), client.ContainerListOptions{})
		w.must(err)
		for _, item := range list.Items {
			loadsDump := item.HostConfig.NetworkMode == "none"
			if loadsDump || !strings.Contains(item.Command, " sh serve ") {
				continue
			}
			if c, serves := w.inspect(h, item.ID); serves {
				running = append(running, c)
			}
		}
	}
	slices.SortFunc(running, func(a, b container) int { return a.created.Compare(b.created) })
	return running
}

func (w *world) inspect(h *host, id string) (c container, serves bool) {
	found, err := h.Client.ContainerInspect(w.Context(), id, client.ContainerInspectOptions{})
	if err != nil || !found.Container.State.Running { // it has ended since the listing
		return c, false
	}
	c = container{host: h, pid: found.Container.State.Pid, env: map[string]string{}, volumes: map[string]string{}}
	c.created, err = time.Parse(time.RFC3339Nano, found.Container.Created)
	w.must(err)
	for _, entry := range found.Container.Config.Env {
		name, value, _ := strings.Cut(entry, "=")
		c.env[name] = value
	}
	for _, mount := range found.Container.Mounts {
		c.volumes[mount.Destination] = mount.Name
	}
	c.id = id
	c.nodename = found.Container.Config.Hostname
	c.started = found.Container.State.StartedAt
	c.imageID = found.Container.Image
	c.isBuilt = found.Container.Config.Labels[builtLabel] != ""
	c.instance = c.env["AS_INSTANCE"]
	c.identity = identity{parseGroup(c.env["AS_GROUP"]), c.env["PROJECT"], c.env["TAG"] + "." + c.env["COLOR"]}
	return c, c.env["TAG"] != brokenTag
}

func containersOf(g groupID, running []container) []container {
	return slices.DeleteFunc(slices.Clone(running), func(c container) bool { return c.groupID != g })
}

func (c container) mounts(v *volume) bool {
	return c.host == v.host && slices.Contains(slices.Collect(maps.Values(c.volumes)), v.name)
}

// call requests a service by its name, from inside the container. nsenter is cheaper than "docker exec".
func (c container) call(name string) (i identity, ok bool) {
	wget := c.host.Command("timeout", "10", "nsenter", "-t", fmt.Sprint(c.pid), "-n", "-m",
		"/sh", "-c", "exec -a wget /sh -q -Y off -O - http://"+name+":8080/")
	out, _ := wget.Output() // a failure prints no identity
	return parseIdentity(string(out))
}

// markerFile returns where the host's disk has the markers of a volume.
func (h *host) markerFile(volume string) string {
	return filepath.Join(h.Path("data"), "volumes", volume, "_data", "markers")
}
