package process

import (
	"cmp"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/providers"
)

// argumentsLimit bounds the total size of command, arguments and environment. The kernel's own limit depends on the
// host.
const argumentsLimit = 1 << 20

// UsedFields returns the fields of a configuration that have a meaning for a process. CPU and memory are limits where
// asserver can make control groups, and the base of the usage everywhere.
func (p *Provider) UsedFields() []string {
	return []string{"command", "args", "env", "cpu_millis", "memory_mib", "ports"}
}

// IgnoresUnusedFields implements providers.FieldIgnorer: the first release accepted them.
func (p *Provider) IgnoresUnusedFields() {}

// ValidateSpec returns an error if no process can be made from the specification. It ignores fields that are not used:
// configurations of older versions may have them.
func (p *Provider) ValidateSpec(spec providers.MachineSpec) error {
	for _, check := range []func(providers.MachineSpec) error{
		checkCommand, checkEnvironment, checkPorts, checkSizes, checkProviderConfig,
	} {
		if err := check(spec); err != nil {
			return err
		}
	}
	file, err := findCommand(spec.Command[0], pathVariable(spec))
	if err == nil {
		err = checkAllowed(p.allowed, file)
	}
	if err != nil {
		return notRunnable(spec, invalid("command: %w", err))
	}
	return nil
}

func invalid(format string, args ...any) error {
	return providers.Errorf(providers.InvalidConfiguration, format, args...)
}

func checkCommand(spec providers.MachineSpec) error {
	if len(spec.Command) == 0 || spec.Command[0] == "" {
		return invalid("command: a process needs a command to execute")
	}
	size := 0
	for _, arg := range arguments(spec) {
		if strings.ContainsRune(arg, 0) {
			return invalid("command: %q holds a NUL byte", arg)
		}
		size += len(arg)
	}
	for name, value := range spec.Variables() {
		size += len(name) + len(value)
	}
	if size > argumentsLimit {
		return invalid("command, args and env: %d bytes, more than %d", size, argumentsLimit)
	}
	return nil
}

// ownVariables describe the instance to its command. A configuration cannot set them.
var ownVariables = []string{"AS_INSTANCE", "AS_GROUP", "AS_ADDRESS"}

func checkEnvironment(spec providers.MachineSpec) error {
	for _, name := range slices.Sorted(maps.Keys(spec.Variables())) {
		switch {
		case name == "" || strings.ContainsAny(name, "=\x00"):
			return invalid("env: %q is not a name for a variable", name)
		case strings.ContainsRune(spec.Env[name], 0):
			return invalid("env: the value of %s holds a NUL byte", name)
		case slices.Contains(ownVariables, name):
			return invalid("env: %s is set by the provider", name)
		}
	}
	return spec.CheckPortVariable()
}

func checkPorts(spec providers.MachineSpec) error {
	for i, port := range spec.Ports {
		if port < 1 || port > 65535 {
			return invalid("ports: %d is not between 1 and 65535", port)
		}
		if slices.Contains(spec.Ports[:i], port) {
			return invalid("ports: %d is given twice", port)
		}
	}
	return nil
}

func checkSizes(spec providers.MachineSpec) error {
	switch {
	case len(spec.Disks) > 0:
		return invalid("disks: a process has no disks of its own")
	case spec.CPUMillis < 0:
		return invalid("cpu_millis: %d is negative", spec.CPUMillis)
	case spec.MemoryMiB < 0:
		return invalid("memory_mib: %d is negative", spec.MemoryMiB)
	case spec.StopTimeout < 0:
		return invalid("stop_timeout: %s is negative", spec.StopTimeout)
	}
	return nil
}

func arguments(spec providers.MachineSpec) []string { return slices.Concat(spec.Command, spec.Args) }

// environment returns the variables of the command. Of asserver's own variables it has only the three inherited ones, so
// that no secret of the server reaches an instance. The configuration may name another token.
func environment(spec providers.MachineSpec, address, tokenFile string) []string {
	variables := make(map[string]string)
	for _, name := range inherited {
		if value, ok := os.LookupEnv(name); ok {
			variables[name] = value
		}
	}
	if spec.Token != "" {
		variables["AS_TOKEN_FILE"] = tokenFile
	}
	if spec.Warm {
		variables["AS_WARM_FILE"] = filepath.Join(filepath.Dir(tokenFile), warmFile)
	}
	maps.Copy(variables, spec.Variables())
	variables["AS_INSTANCE"] = spec.Instance
	variables["AS_GROUP"] = spec.Group
	variables["AS_ADDRESS"] = address
	if len(spec.Ports) > 0 {
		variables["PORT"] = portVariable(spec)
	}
	var list []string
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		list = append(list, name+"="+variables[name])
	}
	return list
}

// portVariable returns the value of PORT.
func portVariable(spec providers.MachineSpec) string {
	if spec.Job != nil {
		return cmp.Or(spec.Env["PORT"], "0") // it has no port, but its settings must still parse
	}
	if len(spec.Ports) == 0 {
		return spec.Env["PORT"]
	}
	return strconv.Itoa(int(spec.Ports[0]))
}

var inherited = []string{"PATH", "HOME", "LANG"}

// pathVariable returns the PATH in which the instance's command is looked up.
func pathVariable(spec providers.MachineSpec) string {
	if path, ok := spec.Env["PATH"]; ok {
		return path
	}
	return os.Getenv("PATH")
}

// findCommand returns the file to execute, from an absolute path or a name that is looked up in path. A relative path
// would depend on the working directory. "asserver" is this program, so that the examples run wherever it is installed.
func findCommand(name, path string) (string, error) {
	if name == "asserver" {
		return os.Executable()
	}
	if filepath.IsAbs(name) {
		return executable(name)
	}
	if strings.ContainsRune(name, '/') {
		return "", errors.New(name + " must be an absolute path or the name of a file in PATH")
	}
	for _, directory := range filepath.SplitList(path) {
		if !filepath.IsAbs(directory) {
			continue
		}
		if file, err := executable(filepath.Join(directory, name)); err == nil {
			return file, nil
		}
	}
	return "", errors.New(name + " was not found in PATH on this node")
}

func executable(path string) (string, error) {
	file, err := exec.LookPath(path) // a path with a slash: checks only this file
	if err != nil {
		return "", err
	}
	return file, nil
}
