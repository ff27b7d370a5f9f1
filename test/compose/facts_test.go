package compose

import (
	"archive/tar"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	defaultStopSeconds = 10
	shortID            = 12 // characters, which are the default host name
	unnamedVolume      = "a volume of its own"
)

// facts describe a container. A key starts with that of Compose, if there is one. Zero values are left out.
type facts map[string]string

func (f facts) set(key string, value any) {
	text := fmt.Sprint(value)
	if list, ok := value.([]string); ok {
		text = fmt.Sprintf("%q", list)
	}
	if !slices.Contains([]string{"", "0", "0s", "false", "[]", "map[]"}, text) {
		f[key] = text
	}
}

func (p *project) factsOf(id string, s *service) facts {
	found, err := p.world.host.Client.ContainerInspect(p.Context(), id, client.ContainerInspectOptions{})
	p.must(err)
	c, f := &found.Container, facts{}
	f.addProcess(c)
	f.addLimits(c.HostConfig, s)
	f.addPrivileges(c.HostConfig)
	volumes := p.addMounts(f, c)
	for _, target := range s.fileTargets() {
		if !slices.Contains(volumes, target) {
			p.addFiles(f, id, target)
		}
	}
	return f
}

// ownLabel matches the labels by which AS and Compose know their containers.
var ownLabel = regexp.MustCompile(`^(as\.|com\.docker\.compose\.|compose-(project|service)$)`)

func (f facts) addProcess(c *container.InspectResponse) {
	f.set("image", c.Image)
	f.set("process", append([]string{c.Path}, c.Args...))
	f.set("entrypoint", c.Config.Entrypoint)
	f.set("command", c.Config.Cmd)
	f.set("user", c.Config.User)
	f.set("working_dir", c.Config.WorkingDir)
	f.set("stop_signal", c.Config.StopSignal)
	f["stop_grace_period"] = fmt.Sprint(*cmp.Or(c.Config.StopTimeout, new(defaultStopSeconds)), "s")
	f.set("init", *cmp.Or(c.HostConfig.Init, new(false)))
	f.set("tty", c.Config.Tty)
	f.set("stdin_open", c.Config.OpenStdin)
	f.set("job", c.Config.Labels["as.job"] != "")
	if c.Config.Hostname != c.ID[:shortID] {
		f.set("hostname", c.Config.Hostname)
	}
	for _, variable := range c.Config.Env {
		name, value, isSet := strings.Cut(variable, "=")
		if isSet && !strings.HasPrefix(name, "AS_") {
			f["environment "+name] = fmt.Sprintf("%q", value)
		}
	}
	for key, value := range c.Config.Labels {
		if !ownLabel.MatchString(key) {
			f["labels "+key] = value
		}
	}
	if check := c.Config.Healthcheck; check != nil {
		f.set("healthcheck test", check.Test)
		f.set("healthcheck interval", check.Interval)
		f.set("healthcheck timeout", check.Timeout)
		f.set("healthcheck retries", check.Retries)
		f.set("healthcheck start_period", check.StartPeriod)
	}
	for _, bindings := range c.HostConfig.PortBindings { // AS lets the engine choose a port, for its own use
		isFixed := func(b network.PortBinding) bool { return b.HostPort != "" && !strings.Contains(b.HostPort, "-") }
		if slices.ContainsFunc(bindings, isFixed) {
			f["published ports"] = "true"
		}
	}
}

// addLimits omits two defaults of all containers of AS, which the manual describes: no swap, and more open files.
func (f facts) addLimits(h *container.HostConfig, s *service) {
	f.set("cpus", h.NanoCPUs)
	f.set("cpu_shares", h.CPUShares)
	f.set("cpu_quota", h.CPUQuota)
	f.set("cpuset", h.CpusetCpus)
	f.set("mem_limit", h.Memory)
	f.set("reservation", h.MemoryReservation)
	f.set("pids", *cmp.Or(h.PidsLimit, new(int64(0))))
	f.set("shm_size", h.ShmSize)
	for _, limit := range h.Ulimits {
		if limit.Name != "nofile" || s.Ulimits["nofile"] != nil {
			f["ulimits "+limit.Name] = limit.String()
		}
	}
}

func (f facts) addPrivileges(h *container.HostConfig) {
	f.set("privileged", h.Privileged)
	f.set("read_only", h.ReadonlyRootfs)
	f.addCapabilities(h)
	for _, option := range h.SecurityOpt {
		if name, value, _ := strings.Cut(strings.Replace(option, "=", ":", 1), ":"); name == "no-new-privileges" {
			f.set(name, value != "false")
		} else {
			f["security_opt "+option] = "set"
		}
	}
	f.set("group_add", h.GroupAdd)
	f.set("sysctls", h.Sysctls)
	f.set("devices", h.Devices)
	f.set("dns", h.DNS)
	f.set("dns_search", h.DNSSearch)
	for target := range h.Tmpfs {
		f["tmpfs "+path.Clean(target)] = "mounted"
	}
	f.set("extra_hosts", distinct(h.ExtraHosts))
}

// addCapabilities compares by effect: which of Docker's defaults the container lacks, and what it has beyond them.
func (f facts) addCapabilities(h *container.HostConfig) {
	has := func(list []string, name string) bool { return slices.Contains(list, "CAP_"+name) }
	for _, name := range autoscaling.DefaultCapabilities {
		isNamed := has(h.CapDrop, name)
		isDropped := (isNamed || slices.Contains(h.CapDrop, "ALL")) && !has(h.CapAdd, name)
		if slices.Contains(h.CapAdd, "ALL") {
			isDropped = isNamed
		}
		f.set("cap_drop "+name, isDropped)
	}
	for _, name := range h.CapAdd {
		f.set("cap_add "+name, !slices.Contains(autoscaling.DefaultCapabilities, strings.TrimPrefix(name, "CAP_")))
	}
}

var engineVolume = regexp.MustCompile(`^[0-9a-f]{64}$`)

// addMounts returns the paths of the volumes. A directory that --volume has replaced counts as that volume.
func (p *project) addMounts(f facts, c *container.InspectResponse) (targets []string) {
	for _, m := range c.Mounts {
		name, target := cmp.Or(m.Name, p.volumes[m.Source]), path.Clean(m.Destination)
		if m.Type == mount.TypeTmpfs {
			f["tmpfs "+target] = "mounted"
		}
		if name == "" || target == "/.as" { // which has the token of a read-only container
			continue
		}
		if engineVolume.MatchString(name) {
			name = unnamedVolume
		}
		if !m.RW {
			name += ", read-only"
		}
		f["mount "+target] = name
		targets = append(targets, target)
	}
	return targets
}

// addFiles adds the mode and the content of a file in the container, or of all files below a directory.
func (p *project) addFiles(f facts, id, target string) {
	found, err := p.world.host.Client.CopyFromContainer(p.Context(), id, client.CopyFromContainerOptions{SourcePath: target})
	if errdefs.IsNotFound(err) {
		return
	}
	p.must(err)
	defer func() { _ = found.Content.Close() }()
	archive := tar.NewReader(found.Content)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		p.must(err)
		content, err := io.ReadAll(archive)
		p.must(err)
		if header.Typeflag != tar.TypeDir {
			f["file "+path.Join(path.Dir(target), header.Name)] = fmt.Sprintf("%04o %q", header.Mode&0o7777, content)
		}
	}
}

// difference is a fact in which a service's containers differ.
type difference struct{ service, key, compose, as string }

func (d difference) String() string {
	return fmt.Sprintf("%s: %s is %s with Compose, and %s with AS",
		d.service, d.key, cmp.Or(d.compose, "not set"), cmp.Or(d.as, "not set"))
}

func keysOf(differences []difference) (keys []string) {
	for _, d := range differences {
		keys = append(keys, d.key)
	}
	return distinct(keys)
}

func differencesOf(service string, compose, as []facts) (all []difference) {
	if len(compose) != len(as) {
		all = append(all, difference{service, "replicas", fmt.Sprint(len(compose)), fmt.Sprint(len(as))})
	}
	if len(compose) == 0 {
		return all
	}
	for _, got := range as {
		for _, key := range distinct(slices.Collect(maps.Keys(got)), slices.Collect(maps.Keys(compose[0]))...) {
			d := difference{service, key, compose[0][key], got[key]}
			isAnyVolume := d.compose == unnamedVolume && d.as != ""
			if d.compose != d.as && !isAnyVolume && !got.ignores(key) && !slices.Contains(all, d) {
				all = append(all, d)
			}
		}
	}
	return all
}

// ignores reports whether the key means nothing to the container. A job has no health, and only its whole process counts.
func (f facts) ignores(key string) bool {
	kind, _, _ := strings.Cut(key, " ")
	return f["job"] != "" && slices.Contains([]string{"job", "healthcheck", "entrypoint", "command"}, kind)
}

// exactKeys are translated, so no warning excuses a difference in them.
var exactKeys = []string{
	"image", "process", "entrypoint", "command", "environment", "user", "working_dir", "hostname", "stop_signal",
	"healthcheck", "mount", "replicas", "init", "cap_drop", "no-new-privileges",
}

// isAnnouncedIn reports whether a warning names both the service and the key. For a file of the image that a bound
// directory would hide, the key is that directory.
func (d difference) isAnnouncedIn(output string) bool {
	kind, name, _ := strings.Cut(d.key, " ")
	warnings := strings.Join(warning.FindAllString(output, -1), "\n")
	switch {
	case kind == "file":
		return d.compose == "" && hasLineWith(warnings, d.service, path.Dir(name))
	case slices.Contains(exactKeys, kind):
		return false
	}
	return hasLineWith(warnings, d.service, kind)
}

var warning = regexp.MustCompile(`(?m)^warning: .*$`)

// hasLineWith reports whether a line has the service's whole name, and the text.
func hasLineWith(output, service, text string) bool {
	name := regexp.MustCompile(`(^|[^\w-])` + regexp.QuoteMeta(service) + `([^\w-]|$)`)
	for line := range strings.Lines(output) {
		if name.MatchString(line) && strings.Contains(line, text) {
			return true
		}
	}
	return false
}
