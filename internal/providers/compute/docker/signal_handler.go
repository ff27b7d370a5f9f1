package docker

import (
	"cmp"
	"context"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// maxLoadTime is how long after its start a program may still lack the handler of its stop signal.
const maxLoadTime = time.Minute

// initProgram matches the inits that wait for signals without a handler.
var initProgram = regexp.MustCompile(`init|tini|catatonit`)

// stopSignals has the numbers on Linux of the signals that programs stop on.
var stopSignals = map[string]int{"HUP": 1, "INT": 2, "QUIT": 3, "USR1": 10, "USR2": 12, "TERM": 15}

// isLoading reports whether the container has just started, and would lose its stop signal: the kernel drops a signal for
// which process 1 has no handler. The worker would then take tasks until it is killed. In doubt, it reports false.
func (e *engine) isLoading(ctx context.Context, c *container.InspectResponse) bool {
	number := stopSignals[strings.TrimPrefix(cmp.Or(c.Config.StopSignal, "SIGTERM"), "SIG")]
	started, err := time.Parse(time.RFC3339Nano, c.State.StartedAt)
	if err != nil || number == 0 || time.Since(started).Abs() > maxLoadTime {
		return false
	}
	top, err := e.client().ContainerTop(ctx, c.ID, client.ContainerTopOptions{Arguments: []string{"-o", "pid,caught,blocked,comm"}})
	if err != nil {
		return false
	}
	lacksSignal := func(mask string) bool {
		bits, err := strconv.ParseUint(mask, 16, 64)
		return err == nil && bits&(1<<(number-1)) == 0
	}
	for _, row := range top.Processes {
		if len(row) == 4 && row[0] == strconv.Itoa(c.State.Pid) {
			return lacksSignal(row[1]) && lacksSignal(row[2]) && !initProgram.MatchString(row[3])
		}
	}
	return false
}
