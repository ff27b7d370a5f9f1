package docker

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/asctl/as/internal/providers"
)

// errNoReload is the cause of the error of a relay that responds, but keeps its old ports. A new container needs no
// reload to get them.
var errNoReload = errors.New("does not reload")

// reloadRelay sends the signal from an exec. One through the engine's API would count as a manual stop, and suspend the
// restart policy.
func (e *engine) reloadRelay(ctx context.Context, id string, r relay) error {
	_, complaint, err := e.runInRelay(ctx, id, "kill -USR2 1")
	if err != nil || complaint == "" {
		return err
	}
	return e.notReloaded(r, ": "+explainKill(complaint))
}

func (e *engine) notReloaded(r relay, details string) error {
	return providers.Errorf(providers.Failed, "host %s: the relay of %s %w%s. It is replaced when its connections have "+
		"ended, or after `docker rm -f %s`", e.host, r.name, errNoReload, details, r.relayName(r.name))
}

// explainKill quotes the first error of kill in a container. Only a security module makes it fail with EACCES.
func explainKill(complaint string) string {
	first, _, _ := strings.Cut(strings.TrimSpace(complaint), "\n")
	quoted := fmt.Sprintf("%.200q", first)
	if !strings.Contains(first, "Permission denied") {
		return quoted
	}
	return quoted + "; if AppArmor denies signals in containers, load its profile runc, " +
		"or set the sysctl kernel.apparmor_restrict_unprivileged_unconfined=0"
}

// relaySockets returns the relay's /proc/net/tcp and tcp6.
func (e *engine) relaySockets(ctx context.Context, id string) (string, error) {
	table, complaint, err := e.runInRelay(ctx, id, "cat /proc/net/tcp*")
	if err == nil && table == "" { // even an empty table has titles
		return "", providers.Errorf(providers.UnknownOutcome, "host %s: relay %.12s does not list its connections%s",
			e.host, id, lastOutput(complaint))
	}
	return table, err
}

// relayServes reports whether the relay may have both a listener and a client.
func (e *engine) relayServes(ctx context.Context, id string, r relay) bool {
	table, err := e.relaySockets(ctx, id)
	if err != nil {
		return true
	}
	var hasListener, hasClient bool
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if !isSocket(fields) || socketAddress(fields[columnLocal]).Addr() != r.address {
			continue
		}
		if socketAddress(fields[columnRemote]).Port() == 0 {
			hasListener = true
		} else if fields[columnInode] != "0" {
			hasClient = true
		}
	}
	return hasListener && hasClient
}
