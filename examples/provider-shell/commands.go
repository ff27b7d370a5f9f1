package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/plugin"
	"github.com/asctl/as/proto/provider/v1"
)

// commands are the commands of the file. Each is run by sh with the variable AS_MACHINE, the name of the machine.
type commands struct {
	// Validate fails if no machine can be made from a configuration. It has the arguments and variables of Create,
	// those of the instance and the place being empty. It may be left out.
	Validate string `yaml:"validate"`
	// Create makes a machine without starting it. Its arguments are the command and the arguments of the configuration;
	// its variables are those of specVariables.
	Create string `yaml:"create"`
	Start  string `yaml:"start"`
	// Stop has AS_STOP_TIMEOUT, in seconds.
	Stop   string `yaml:"stop"`
	Delete string `yaml:"delete"`
	// List writes a line for each machine: NAME STATE CREATED [ADDRESS...]. STATE is one of states, CREATED a time as
	// 2026-12-23T22:30:00Z. If AS_MACHINE is not empty, only that machine is needed.
	List string `yaml:"list"`
}

func readCommands(file string) (commands, error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return commands{}, err
	}
	var c commands
	decoder := yaml.NewDecoder(bytes.NewReader(content))
	decoder.KnownFields(true)
	if err := decoder.Decode(&c); err != nil {
		return c, fmt.Errorf("%s: %w", file, err)
	}
	for name, command := range map[string]string{
		"create": c.Create, "start": c.Start, "stop": c.Stop, "delete": c.Delete, "list": c.List,
	} {
		if command == "" {
			return c, fmt.Errorf("%s: %s: required", file, name)
		}
	}
	return c, nil
}

// platform is a plugin.Platform that runs the commands.
type platform struct{ commands commands }

// Validate implements plugin.Validator.
func (p platform) Validate(ctx context.Context, spec *providerv1.MachineSpec) error {
	return executeFor(ctx, p.commands.Validate, "", spec)
}

// Create implements plugin.Platform.
func (p platform) Create(ctx context.Context, name string, spec *providerv1.MachineSpec) error {
	return executeFor(ctx, p.commands.Create, name, spec)
}

// executeFor runs a command that learns of the specification.
func executeFor(ctx context.Context, command, machine string, spec *providerv1.MachineSpec) error {
	words := slices.Concat(spec.GetCommand(), spec.GetArgs())
	_, err := execute(ctx, command, machine, specVariables(spec), words...)
	return err
}

// specVariables are what create learns of the configuration and the place.
func specVariables(spec *providerv1.MachineSpec) []string {
	var env, ports []string
	for name, value := range spec.GetEnv() {
		env = append(env, name+"="+value)
	}
	slices.Sort(env)
	for _, port := range spec.GetPorts() {
		ports = append(ports, strconv.Itoa(int(port)))
	}
	return []string{
		"AS_INSTANCE=" + spec.GetInstance(), "AS_GROUP=" + spec.GetGroup(), "AS_ZONE=" + spec.GetZone(),
		"AS_IMAGE=" + spec.GetImage(), "AS_INSTANCE_TYPE=" + spec.GetInstanceType(),
		"AS_CPU_MILLIS=" + strconv.Itoa(int(spec.GetCpuMillis())), "AS_MEMORY_MIB=" + strconv.Itoa(int(spec.GetMemoryMib())),
		"AS_PORTS=" + strings.Join(ports, " "), "AS_ENV=" + strings.Join(env, "\n"), "AS_USER_DATA=" + spec.GetUserData(),
		"AS_PROVIDER_CONFIG=" + spec.GetProviderConfig(),
	}
}

// Start implements plugin.Platform.
func (p platform) Start(ctx context.Context, _, name string) error {
	_, err := execute(ctx, p.commands.Start, name, nil)
	return err
}

// Stop implements plugin.Platform.
func (p platform) Stop(ctx context.Context, _, name string, timeout time.Duration) error {
	_, err := execute(ctx, p.commands.Stop, name, []string{"AS_STOP_TIMEOUT=" + strconv.Itoa(int(timeout.Seconds()))})
	return err
}

// Delete implements plugin.Platform.
func (p platform) Delete(ctx context.Context, _, name string) error {
	_, err := execute(ctx, p.commands.Delete, name, nil)
	return err
}

// List implements plugin.Platform.
func (p platform) List(ctx context.Context, _, name string) ([]plugin.Machine, error) {
	output, err := execute(ctx, p.commands.List, name, nil)
	if err != nil {
		return nil, err
	}
	var machines []plugin.Machine
	for line := range strings.Lines(output) {
		m, err := parseMachine(strings.Fields(line))
		if err != nil {
			return nil, plugin.Errorf(plugin.Unavailable, "list: %q must be NAME STATE CREATED [ADDRESS...]: %v", line, err)
		}
		machines = append(machines, m)
	}
	return machines, nil
}

// states are the words for states: ours, and those of Docker.
var states = map[string]plugin.State{
	"created": plugin.Created, "running": plugin.Running, "stopped": plugin.Stopped,
	"paused": plugin.Running, "restarting": plugin.Running,
	"removing": plugin.Stopped, "exited": plugin.Stopped, "dead": plugin.Stopped,
}

func parseMachine(words []string) (plugin.Machine, error) {
	if len(words) < 3 {
		return plugin.Machine{}, fmt.Errorf("%d words", len(words))
	}
	state, known := states[words[1]]
	if !known {
		return plugin.Machine{}, fmt.Errorf("state %q is unknown", words[1])
	}
	created, err := time.Parse(time.RFC3339, words[2])
	return plugin.Machine{Name: words[0], State: state, CreateTime: created, Addresses: words[3:]}, err
}

// classes are what the exit status of a command says beside "failed", as in sysexits.h.
var classes = map[int]plugin.Class{
	69: plugin.Unavailable, 75: plugin.OutOfCapacity, 77: plugin.Unauthorized, 78: plugin.InvalidConfiguration,
}

// execute runs one command and returns its output. The last line of its errors is for users.
func execute(ctx context.Context, command, machine string, variables []string, args ...string) (string, error) {
	var output, problems bytes.Buffer
	shell := exec.CommandContext(ctx, "sh", append([]string{"-c", command, "sh"}, args...)...)
	shell.Env = append(append(os.Environ(), "AS_MACHINE="+machine), variables...)
	shell.Stdout, shell.Stderr = &output, &problems
	shell.WaitDelay = time.Second // for programs that the command has left behind
	// A command that is repeated, after its deadline or a restart of the plug-in, no longer runs.
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	shell.Cancel = func() error { return syscall.Kill(-shell.Process.Pid, syscall.SIGKILL) }
	err := shell.Run()
	if err == nil {
		return output.String(), nil
	}
	lines := strings.Split(strings.TrimSpace(problems.String()), "\n")
	message := strings.TrimSpace(lines[len(lines)-1] + " (" + err.Error() + ")")
	var exit *exec.ExitError
	if !errors.As(err, &exit) || !exit.Exited() { // killed: what it has done is not known
		return "", errors.New(message)
	}
	class, ok := classes[exit.ExitCode()]
	if !ok {
		class = plugin.Failed
	}
	return "", plugin.Errorf(class, "%s", message)
}
