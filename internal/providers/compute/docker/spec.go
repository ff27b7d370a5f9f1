package docker

import (
	"cmp"
	"maps"
	"net"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/distribution/reference"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// UsedFields implements providers.FieldUser.
func (p *Provider) UsedFields() []string {
	return []string{
		"image", "image_pull_secret", "command", "args", "env", "cpu_millis", "memory_mib", "ports", "user_data", "files",
	}
}

// The engine refuses lower limits.
const minMemoryMiB = 6

// These variables tell the containers who they are. A configuration cannot set them.
const (
	envInstance = "AS_INSTANCE"
	envGroup    = "AS_GROUP"
	envUserData = "AS_USER_DATA"
	envPort     = "PORT"
)

// envToken names the file with the token by which the container identifies itself. A configuration can name another one.
const envToken = "AS_TOKEN_FILE"

// extras are the provider_config of a configuration.
type extras struct {
	Network string   `json:"network"` // instead of that in the settings
	Volumes []string `json:"volumes"` // NAME:PATH, with :ro or :rw or neither
	User    string   `json:"user"`    // instead of the image's
	// Healthcheck false turns the image's HEALTHCHECK off.
	Healthcheck *bool `json:"healthcheck"`

	Init       *bool    `json:"init"`       // the engine's init is process 1
	ShmSizeMiB *uint32  `json:"shmSizeMib"` // of /dev/shm
	ExtraHosts []string `json:"extraHosts"` // NAME:ADDRESS, for /etc/hosts
	Ulimits    ulimits  `json:"ulimits"`

	HealthCommand *healthCommand `json:"healthCommand"`
	WorkingDir    *string        `json:"workingDir"`
	Hostname      *string        `json:"hostname"`
	StopSignal    *string        `json:"stopSignal"`
	Entrypoint    *bool          `json:"entrypoint"`   // false clears the image's
	PortVariable  *bool          `json:"portVariable"` // false leaves PORT to env and the image
	KeepImage     *bool          `json:"keepImage"`    // see autoscaling.KeepsImage

	DisposablePaths disposablePaths `json:"disposablePaths"`
	DataPaths       []string        `json:"dataPaths"` // see autoscaling.WithDataPaths
	confinement
}

// ValidateSpec checks what can be checked without the engines.
func (p *Provider) ValidateSpec(spec providers.MachineSpec) error {
	if spec.Image == "" {
		return invalid("image: a container needs an image")
	}
	if _, err := reference.ParseAnyReference(spec.Image); err != nil {
		return invalid("image: %q must be [REGISTRY/]NAME[:TAG][@DIGEST], with NAME in lower case and without a scheme such as https://",
			spec.Image)
	}
	if spec.MemoryMiB > 0 && spec.MemoryMiB < minMemoryMiB {
		return invalid("memory_mib: %d must be at least %d", spec.MemoryMiB, minMemoryMiB)
	}
	for _, name := range []string{envInstance, envGroup, envUserData} {
		if _, set := spec.Variables()[name]; set {
			return invalid("env: %s is set by the provider", name)
		}
	}
	x, err := extrasOf(spec)
	if err != nil {
		return err
	}
	if err := spec.CheckPortVariable(); err != nil && !isOff(x.PortVariable) {
		return err
	}
	if isServiceNetwork(x.Network) {
		return invalid("provider_config: network %q belongs to the service names of a namespace: choose another", x.Network)
	}
	if x.Network == "host" || strings.Contains(x.Network, ":") { // container:NAME
		return invalid("provider_config: network %q must be a network of the engine", x.Network)
	}
	for _, volume := range x.Volumes {
		if _, err := mountOf(volume); err != nil {
			return err
		}
	}
	if err := checkDisposablePaths(x.DisposablePaths, namedMounts(spec)); err != nil {
		return err
	}
	if err := checkPaths("dataPaths", x.DataPaths); err != nil {
		return err
	}
	if err := x.checkConfinement(spec); err != nil {
		return err
	}
	if _, err := x.Ulimits.parse(); err != nil {
		return err
	}
	return cmp.Or(checkExtraHosts(x.ExtraHosts), checkProcessKeys(x), checkFilePaths(spec, path.Clean))
}

var hostName = regexp.MustCompile(`^[a-zA-Z0-9_][a-zA-Z0-9_.-]*$`)

func checkExtraHosts(entries []string) error {
	for _, entry := range entries {
		name, address, _ := strings.Cut(entry, ":")
		isAddress := net.ParseIP(address) != nil || address == "host-gateway"
		if !isAddress || !hostName.MatchString(name) {
			return invalid("provider_config: extraHosts: %q must be NAME:IP or NAME:host-gateway", entry)
		}
	}
	return nil
}

func invalid(format string, args ...any) error {
	return providers.Errorf(providers.InvalidConfiguration, format, args...)
}

func extrasOf(spec providers.MachineSpec) (x extras, err error) {
	return x, spec.DecodeConfig(&x, "docker", "network, volumes, user, healthcheck, healthCommand, init, shmSizeMib, "+
		"extraHosts, ulimits, workingDir, hostname, stopSignal, entrypoint, portVariable, keepImage, disposablePaths, "+
		"dataPaths, readOnly, tmpfs, capDrop, capAdd and noNewPrivileges")
}

var volumeName = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9_.-]+$`)

// mountOf accepts volumes by name only: with a directory of the host, a configuration could change the host.
func mountOf(volume string) (mount.Mount, error) {
	parts := strings.Split(volume, ":")
	readOnly, writable := len(parts) == 3 && parts[2] == "ro", len(parts) == 2 || len(parts) == 3 && parts[2] == "rw"
	if !readOnly && !writable || !volumeName.MatchString(parts[0]) || !path.IsAbs(parts[1]) {
		return mount.Mount{}, invalid("provider_config: volume %q must be NAME:PATH, NAME:PATH:ro or NAME:PATH:rw", volume)
	}
	// An empty volume of that name would take the record's place.
	if mountRecordName.MatchString(parts[0]) || markEntryName.MatchString(parts[0]) {
		return mount.Mount{}, invalid("provider_config: volume %s is a record of the provider: choose another name", parts[0])
	}
	return mount.Mount{Type: mount.TypeVolume, Source: parts[0], Target: parts[1], ReadOnly: readOnly}, nil
}

// namedMounts returns the volumes that a valid specification names.
func namedMounts(spec providers.MachineSpec) (mounts []mount.Mount) {
	x, _ := extrasOf(spec)
	for _, volume := range x.Volumes {
		m, _ := mountOf(volume)
		mounts = append(mounts, m)
	}
	return mounts
}

// createOptions returns the container of a valid specification.
func createOptions(fence providers.Fence, spec providers.MachineSpec, home string) client.ContainerCreateOptions {
	x, _ := extrasOf(spec) // was validated
	config := &container.Config{
		Image: spec.Image, Entrypoint: spec.Command, Cmd: spec.Args, Env: environment(spec), User: x.User,
		Labels: map[string]string{}, ExposedPorts: network.PortSet{},
	}
	maps.Copy(config.Labels, spec.Labels)
	maps.DeleteFunc(config.Labels, func(key, _ string) bool { return strings.HasPrefix(key, ownLabels) })
	for _, label := range []string{labelMachine, labelEnd, labelPark, labelAddress, labelPrivate} { // those of the image do not count
		config.Labels[label] = ""
	}
	maps.Copy(config.Labels, entry{
		instance: spec.Instance, cluster: fence.Cluster, incarnation: fence.Incarnation, epoch: fence.Epoch,
	}.labels())
	config.Labels[labelGroup], config.Labels[labelPull] = spec.Group, pullKey(spec)
	config.Labels[labelSecretFiles] = sealedFiles(spec)
	if len(spec.Secrets) > 0 {
		config.Labels[labelSecrets] = strings.Join(slices.Sorted(maps.Keys(spec.Secrets)), ",")
	}
	config.Labels[labelExclusive] = strconv.FormatBool(spec.Exclusive)
	x.DisposablePaths.configure(config)
	x.configureProcess(config)
	for _, number := range spec.Ports {
		port, _ := network.PortFrom(uint16(number), network.TCP)
		config.ExposedPorts[port] = struct{}{}
	}
	if spec.StopTimeout > 0 {
		seconds := int((spec.StopTimeout + time.Second - 1) / time.Second)
		config.StopTimeout = &seconds
	}
	memory := int64(spec.MemoryMiB) << 20
	host := &container.HostConfig{
		NetworkMode: container.NetworkMode(cmp.Or(x.Network, home)),
		// The same limit for memory and swap together leaves no swap.
		Resources: container.Resources{NanoCPUs: int64(spec.CPUMillis) * 1e6, Memory: memory, MemorySwap: memory},
		Init:      x.Init, ExtraHosts: x.ExtraHosts,
	}
	sharesNetwork := host.NetworkMode.IsHost() || host.NetworkMode.IsContainer() // and with it the host name
	if !sharesNetwork && isHostname(spec.Hostname) {
		config.Hostname = cmp.Or(config.Hostname, spec.Hostname)
	}
	if x.ShmSizeMiB != nil {
		host.ShmSize = int64(*x.ShmSizeMiB) << 20
	}
	host.Mounts = namedMounts(spec)
	host.Ulimits, _ = x.Ulimits.parse()
	return client.ContainerCreateOptions{Name: containerName(spec.Instance), Config: config, HostConfig: host}
}

func environment(spec providers.MachineSpec) []string {
	variables := map[string]string{}
	if spec.Token != "" {
		variables[envToken] = "/" + tokenFile
	}
	if spec.Warm {
		variables[envWarm] = "/" + warmFile
	}
	maps.Copy(variables, spec.Variables())
	variables[envInstance], variables[envGroup] = spec.Instance, spec.Group
	if spec.UserData != "" {
		variables[envUserData] = spec.UserData
	}
	x, _ := extrasOf(spec) // was validated
	if len(spec.Ports) > 0 && !isOff(x.PortVariable) {
		variables[envPort] = strconv.Itoa(int(spec.Ports[0]))
	}
	var list []string
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		list = append(list, name+"="+variables[name])
	}
	return list
}
