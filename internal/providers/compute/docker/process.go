package docker

import (
	"cmp"
	"context"
	"path"
	"regexp"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/providers"
)

// labelOwnCheck is "true" if the container's health check is that of its configuration, and not the image's.
const labelOwnCheck = "as.health-command"

const maxHostnameLength = 64 // of Linux

// signalName matches the signals of Linux as engines take them: by name, with or without SIG, or by number.
var signalName = regexp.MustCompile(`(?i)^((SIG)?(HUP|INT|QUIT|ILL|TRAP|ABRT|IOT|BUS|FPE|KILL|USR1|SEGV|USR2|PIPE|` +
	`ALRM|TERM|STKFLT|CHLD|CONT|STOP|TSTP|TTIN|TTOU|URG|XCPU|XFSZ|VTALRM|PROF|WINCH|IO|POLL|PWR|SYS|` +
	`RTMIN(\+([1-9]|1[0-5]))?|RTMAX(-([1-9]|1[0-4]))?)|[1-9]|[12][0-9]|3[014-9]|[45][0-9]|6[0-4])$`)

// healthCommand replaces the image's HEALTHCHECK. For what it omits, the engine takes the image's value or its default.
type healthCommand struct {
	Test        []string `json:"test"`
	Interval    string   `json:"interval"`
	Timeout     string   `json:"timeout"`
	Retries     int32    `json:"retries"`
	StartPeriod string   `json:"startPeriod"`
}

// parse returns nil if h is nil.
func (h *healthCommand) parse() (*container.HealthConfig, error) {
	if h == nil {
		return nil, nil
	}
	if h.Test != nil && !isCheckCommand(h.Test) {
		return nil, invalid("provider_config: healthCommand: test %q must be [CMD, PROGRAM, ARGUMENT...] or "+
			"[CMD-SHELL, COMMAND]; to turn the check off, set healthcheck: false", h.Test)
	}
	if h.Retries < 0 {
		return nil, invalid("provider_config: healthCommand: retries %d must not be negative", h.Retries)
	}
	interval, badInterval := parseCheckTime("interval", h.Interval)
	timeout, badTimeout := parseCheckTime("timeout", h.Timeout)
	startPeriod, badStartPeriod := parseCheckTime("startPeriod", h.StartPeriod)
	check := &container.HealthConfig{
		Test: h.Test, Interval: interval, Timeout: timeout, Retries: int(h.Retries), StartPeriod: startPeriod,
	}
	return check, cmp.Or(badInterval, badTimeout, badStartPeriod)
}

func isCheckCommand(test []string) bool {
	if len(test) < 2 || strings.TrimSpace(test[1]) == "" {
		return false
	}
	return test[0] == "CMD" || test[0] == "CMD-SHELL"
}

func parseCheckTime(key, text string) (time.Duration, error) {
	d, err := time.ParseDuration(cmp.Or(text, "0s"))
	isTooShort := d != 0 && d < container.MinimumDuration
	if err != nil || isTooShort {
		return 0, invalid("provider_config: healthCommand: %s %q must be a duration of at least 1ms, such as 5s", key, text)
	}
	return d, nil
}

// isOff reports whether a key that is true by default is set to false.
func isOff(key *bool) bool { return key != nil && !*key }

// checkProcessKeys checks the keys about the container's process, apart from ulimits.
func checkProcessKeys(x extras) error {
	switch {
	case x.WorkingDir != nil && !path.IsAbs(*x.WorkingDir):
		return invalid("provider_config: workingDir %q must be an absolute path", *x.WorkingDir)
	case x.Hostname != nil && !isHostname(*x.Hostname):
		return invalid("provider_config: hostname %q must be at most %d letters, digits, dots, hyphens and underscores",
			*x.Hostname, maxHostnameLength)
	case x.StopSignal != nil && !signalName.MatchString(*x.StopSignal):
		return invalid("provider_config: stopSignal %q must be a signal of Linux, such as SIGQUIT", *x.StopSignal)
	case x.HealthCommand != nil && isOff(x.Healthcheck):
		return invalid("provider_config: healthcheck: false turns healthCommand off: remove one of them")
	}
	_, err := x.HealthCommand.parse()
	return err
}

func isHostname(name string) bool {
	return len(name) <= maxHostnameLength && hostName.MatchString(name)
}

// configureProcess gives a container the valid keys that say how its process starts, is checked and is stopped.
func (x extras) configureProcess(config *container.Config) {
	config.WorkingDir = textOf(x.WorkingDir)
	config.Hostname = textOf(x.Hostname)
	config.StopSignal = textOf(x.StopSignal)
	if isOff(x.Entrypoint) && len(config.Entrypoint) == 0 {
		config.Entrypoint = []string{} // unlike nil, it clears the image's; unlike [""], it keeps the image's CMD
	}
	config.Healthcheck, _ = x.HealthCommand.parse()
	if config.Healthcheck != nil && config.Healthcheck.Test != nil {
		config.Labels[labelOwnCheck] = "true"
	}
	if isOff(x.Healthcheck) {
		config.Healthcheck = &container.HealthConfig{Test: []string{"NONE"}}
	}
}

// clearEntrypoint makes the command the entry point if that is to be empty. Podman takes an empty one for none given.
func (e *engine) clearEntrypoint(ctx context.Context, config *container.Config, spec providers.MachineSpec) error {
	x, _ := extrasOf(spec) // was validated
	isCleared := isOff(x.Entrypoint) && len(config.Entrypoint) == 0
	if !isCleared || !e.podman.Load() {
		return nil
	}
	config.Entrypoint = config.Cmd
	config.Cmd = nil
	if len(config.Entrypoint) > 0 {
		return nil
	}
	image, err := e.findImage(ctx, config.Image)
	switch {
	case err != nil:
		return err
	case image == nil || image.Config == nil || len(image.Config.Cmd) == 0:
		return invalid("provider_config: with entrypoint: false, image %s has no command: set args", config.Image)
	}
	config.Entrypoint = image.Config.Cmd
	return nil
}

func textOf(key *string) string {
	if key == nil {
		return ""
	}
	return *key
}
