package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
)

// RunsJobs implements providers.JobRunner.
func (c *Cloud) RunsJobs() {}

// job is what the command of a job does. It is zero for other machines.
type job struct {
	exit  providers.Exit
	lasts time.Duration
}

func jobOf(spec providers.MachineSpec) (j job, err error) {
	if spec.Job == nil {
		return j, nil
	}
	j.exit.Known = true
	command := strings.Join(slices.Concat(spec.Command, spec.Args), " ")
	switch program, argument, _ := strings.Cut(command, " "); program {
	case "true":
	case "false":
		j.exit.Code = 1
	case "sleep":
		j.lasts, err = time.ParseDuration(argument + "s")
	default:
		_, err = fmt.Sscanf(command, "exit %d", &j.exit.Code)
	}
	if err != nil {
		return j, providers.Errorf(providers.Failed, "sim runs true, false, exit N and sleep SECONDS, not %q", command)
	}
	return j, nil
}
