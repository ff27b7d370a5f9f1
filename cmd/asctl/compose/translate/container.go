package translate

import (
	"cmp"
	"math"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"time"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/distribution/reference"
	"github.com/mattn/go-shellwords"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/autoscaling"
)

// translateContainer sets what describes the container, apart from its environment and its mounts.
func (s *service) translateContainer() {
	c := s.compose
	s.settings["keepImage"] = true
	s.settings["portVariable"] = false
	s.translateImage()
	s.translateCommand()
	s.translatePorts()
	s.translateHealthCheck()
	s.translateStop()
	s.translateResources()
	s.translateUlimits()
	for key, value := range map[string]string{
		"user": c.User, "workingDir": c.WorkingDir, "hostname": c.Hostname, "stopSignal": c.StopSignal,
	} {
		if value != "" {
			s.settings[key] = value
		}
	}
	if c.WorkingDir != "" && !path.IsAbs(c.WorkingDir) {
		s.refuse(at("working_dir"), "working_dir %q must be an absolute path", c.WorkingDir)
	}
	if len(c.Hostname) > 64 {
		s.refuse(at("hostname"), "hostname has %d characters, and may have 64", len(c.Hostname))
	}
	if c.Init != nil {
		s.settings["init"] = *c.Init
	}
	s.translateExtraHosts()
}

var hostName = regexp.MustCompile(`^[a-zA-Z0-9_][a-zA-Z0-9_.-]*$`)

func (s *service) translateExtraHosts() {
	var entries []string
	for _, name := range sortedKeys(s.compose.ExtraHosts) {
		for _, address := range s.compose.ExtraHosts[name] {
			_, err := netip.ParseAddr(address)
			isAddress := err == nil || address == "host-gateway"
			if !isAddress || !hostName.MatchString(name) {
				s.refuse(at("extra_hosts"), "each entry of extra_hosts must be NAME:IP or NAME:host-gateway")
			}
			entries = append(entries, name+":"+address)
		}
	}
	if entries != nil {
		s.settings["extraHosts"] = anyList(entries)
	}
}

func (s *service) translateImage() {
	if s.Builder != "" {
		s.Configuration.Image = s.builtImage()
		return
	}
	image := cmp.Or(s.flags.image, s.compose.Image)
	s.Configuration.Image = image
	_, err := reference.ParseAnyReference(image)
	switch {
	case image == "":
		s.refuse(nil, "it has no image: add one, or name it with --image %s=IMAGE", s.Name)
	case err != nil:
		s.refuse(at("image"), "image %q must be [REGISTRY/]NAME[:TAG][@DIGEST], with NAME in lower case", image)
	case s.compose.Build != nil && s.flags.image == "" && !autoscaling.IsPushedImage(image):
		s.warn(at("build"), "build is not run, since hosts pull the image; to build it and send it without a registry, add --build")
	}
}

// translateCommand follows Docker: an empty entry point clears the image's, and an empty command clears nothing.
func (s *service) translateCommand() {
	entrypoint := s.compose.Entrypoint
	isEmpty := len(entrypoint) == 0 || slices.Equal(entrypoint, []string{""})
	switch {
	case !isEmpty:
		s.Configuration.Command = entrypoint
	case entrypoint != nil:
		s.settings["entrypoint"] = false
	}
	s.Configuration.Args = s.compose.Command
	for _, key := range []string{"entrypoint", "command"} {
		words := shellwords.NewParser()
		if _, err := words.Parse(valueOf(s.origin.Find(key)).Value); err == nil && words.Position >= 0 {
			s.warn(at(key), "%s ends before its first ;, &, |, < or >, as in Compose: no shell runs it; write sh -c '…'", key)
		}
	}
}

// Compose's default for stop_grace_period, and the longest that AS allows.
const (
	defaultStopTimeout = 10 * time.Second
	maxStopTimeout     = time.Hour
)

func (s *service) translateStop() {
	timeout := defaultStopTimeout
	if s.compose.StopGracePeriod != nil {
		timeout = time.Duration(*s.compose.StopGracePeriod)
	}
	switch {
	case timeout > maxStopTimeout && s.x.queue != nil:
		s.refuse(at("stop_grace_period"), "stop_grace_period %s is above 1h: remove it; %s", timeout, adviseBusyTime(int(timeout.Seconds())))
		return
	case timeout < 0 || timeout > maxStopTimeout:
		s.refuse(at("stop_grace_period"), "stop_grace_period %s must be between 0s and 1h", timeout)
		return
	case timeout < time.Second:
		s.warn(at("stop_grace_period"), "stop_grace_period becomes 1s, the shortest that AS has")
		timeout = time.Second
	}
	s.Configuration.StopTimeout = durationpb.New(timeout)
}

// The engine refuses lower limits, and AS higher ones.
const (
	minMemoryMiB = 6
	minCPUs      = 0.01
	maxResource  = 1 << 30
)

func (s *service) translateResources() {
	cpus := s.compose.CPUS
	cpusAt := at("cpus")
	memory := s.compose.MemLimit
	memoryAt := at("mem_limit")
	var limits types.Resource
	if d := s.compose.Deploy; d != nil && d.Resources.Limits != nil {
		limits = *d.Resources.Limits
	}
	if limits.NanoCPUs != 0 {
		cpus = limits.NanoCPUs.Value()
		cpusAt = at("deploy", "resources", "limits", "cpus")
	}
	if limits.MemoryBytes != 0 {
		memory = limits.MemoryBytes
		memoryAt = at("deploy", "resources", "limits", "memory")
	}
	switch {
	case cpus >= minCPUs && cpus <= maxResource/1000:
		s.Configuration.CpuMillis = int32(math.Round(float64(cpus) * 1000))
	case cpus != 0:
		s.refuse(cpusAt, "cpus %v must be 0 for no limit, or between %v and %d", cpus, minCPUs, maxResource/1000)
	}
	s.Configuration.MemoryMib = s.mebibytes(memoryAt, memory)
	if mib := s.Configuration.MemoryMib; mib > 0 && mib < minMemoryMiB {
		s.refuse(memoryAt, "a memory limit of %d bytes is below %d MiB: write a unit, as in 512m", memory, minMemoryMiB)
	}
	if mib := s.mebibytes(at("shm_size"), s.compose.ShmSize); mib > 0 {
		s.settings["shmSizeMib"] = mib
	}
}

// mebibytes rounds a size up. It returns 0 for a size that it refuses.
func (s *service) mebibytes(key []string, size types.UnitBytes) int32 {
	name := key[len(key)-1]
	if size < 0 || size>>20 >= maxResource {
		s.refuse(key, "%s of %d bytes is out of range: write a size such as 512m", name, size)
		return 0
	}
	mib := int32(size >> 20)
	if size%(1<<20) != 0 {
		mib++
		s.warn(key, "%s is rounded up to %d MiB", name, mib)
	}
	return mib
}

var ulimitNames = []string{
	"core", "cpu", "data", "fsize", "locks", "memlock", "msgqueue", "nice", "nofile", "nproc", "rss", "rttime",
	"sigpending", "stack",
}

func (s *service) translateUlimits() {
	limits := map[string]any{}
	for _, name := range sortedKeys(s.compose.Ulimits) {
		u := cmp.Or(s.compose.Ulimits[name], &types.UlimitsConfig{})
		soft := cmp.Or(u.Single, u.Soft)
		hard := cmp.Or(u.Single, u.Hard)
		switch {
		case !slices.Contains(ulimitNames, name):
			s.refuse(at("ulimits", name), "AS cannot set the ulimit %s: remove it", name)
		case name == "nofile" && min(soft, hard) <= 0:
			s.refuse(at("ulimits", name), "the ulimit nofile must be a positive number, such as 65536")
		case min(soft, hard) < -1 || uint64(soft) > uint64(hard): // -1 is the largest
			s.refuse(at("ulimits", name), "the ulimit %s must be -1 or more, and soft must not be above hard", name)
		case soft == hard:
			limits[name] = soft
		default:
			limits[name] = map[string]any{"soft": soft, "hard": hard}
		}
	}
	if len(limits) > 0 {
		s.settings["ulimits"] = limits
	}
}

func anyList(texts []string) []any {
	list := make([]any, len(texts))
	for i, text := range texts {
		list[i] = text
	}
	return list
}
