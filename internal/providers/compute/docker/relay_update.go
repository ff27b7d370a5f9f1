package docker

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

const (
	// relayTimeout is how long a relay may take to start or to reload.
	relayTimeout = 20 * time.Second
	// reloadRetry is the time after which a reload is requested again. HAProxy misses a signal while it starts.
	reloadRetry = 2 * time.Second
	// The pause between two looks at a relay grows by relayPause each time.
	relayPause = 10 * time.Millisecond
)

// configureRelay returns when the relay's file and its worker have the routes. Each round reads the relay's state and
// takes the next step from there, so it also completes what another call has begun.
//
// Only a change of the ports needs a reload. Targets change in the worker: each reload leaves a process behind for as
// long as one of its connections lasts.
func (e *engine) configureRelay(ctx context.Context, id string, r relay) error {
	var commands []string
	var reloaded time.Time
	var unwritten error // on a full disk, the worker still gets its targets
	deadline := time.Now().Add(relayTimeout)
	for round := 0; ; round++ { // ends at the deadline
		report, complaint, err := e.runInRelay(ctx, id, relayReport, commands...)
		if err != nil {
			return e.unlessRelayExited(ctx, id, r, err)
		}
		state := parseRelayState(report)
		if !state.hasFileOf(r) && unwritten == nil {
			unwritten = e.writeRelayFile(ctx, id, r)
		}
		commands = nil
		switch {
		case state.layout == r.layout():
			commands = state.commandsFor(r.routes)
			if len(commands) == 0 && state.listensAs(r) {
				return unwritten
			}
		case unwritten != nil:
			return unwritten
		case state.layout != "" && time.Since(reloaded) >= reloadRetry:
			if err := e.reloadRelay(ctx, id, r); err != nil {
				return err
			}
			reloaded = time.Now()
		}
		if time.Now().After(deadline) {
			return e.unlessRelayExited(ctx, id, r, e.relayTimedOut(ctx, id, r, state, complaint))
		}
		if err := providers.Pause(ctx, time.Duration(round)*relayPause); err != nil {
			return e.failed(err, "configure the relay of %s", r.name)
		}
	}
}

// relayTimedOut returns the error of a relay that is still in the state at the deadline.
func (e *engine) relayTimedOut(ctx context.Context, id string, r relay, state relayState, complaint string) error {
	hasPorts := state.layout == r.layout() && state.listensAs(r)
	if state.layout == "" || hasPorts || strings.TrimSpace(complaint) != "" {
		return e.relayFailed(r, "does not take its configuration"+lastOutput(complaint))
	}
	log := ""
	if c, _ := e.inspect(ctx, id); c != nil {
		log = e.lastWords(ctx, c)
	}
	return e.notReloaded(r, log)
}

func (e *engine) relayFailed(r relay, problem string) error {
	return providers.Errorf(providers.Failed, "host %s: the relay of %s %s; see `docker logs %s` there. "+
		"`relay-image` must have HAProxy 2.6 or later and BusyBox, as %s does",
		e.host, r.name, problem, r.relayName(r.name), defaultRelayImage)
}

// unlessRelayExited returns why the relay does not run, or else the error.
func (e *engine) unlessRelayExited(ctx context.Context, id string, r relay, err error) error {
	c, _ := e.inspect(ctx, id)
	const killed = "host %s: the relay of %s was killed%s, and is started again"
	switch {
	case c == nil || c.State.ExitCode == 0:
		return err
	case c.State.OOMKilled:
		return providers.Errorf(providers.Failed, killed, e.host, r.name, " for lack of memory")
	case c.State.ExitCode == 128+int(syscall.SIGKILL): // also by a removal that has outlasted its call
		return providers.Errorf(providers.Failed, killed, e.host, r.name, "")
	}
	return e.relayFailed(r, fmt.Sprintf("has exited with status %d%s", c.State.ExitCode, e.lastWords(ctx, c)))
}

func (e *engine) writeRelayFile(ctx context.Context, id string, r relay) error {
	archive := fileArchive(file{tar.Header{Name: relayFile, Mode: 0o444}, r.config()})
	options := client.CopyToContainerOptions{DestinationPath: "/", Content: bytes.NewReader(archive)}
	if _, err := e.client().CopyToContainer(ctx, id, options); err != nil {
		return e.failed(err, "write the configuration of the relay of %s", r.name)
	}
	return nil
}

// runInRelay runs a shell script, and returns its standard output and its standard error.
func (e *engine) runInRelay(ctx context.Context, id, script string, args ...string) (stdout, stderr string, _ error) {
	failed := func(err error) error { // also a relay that has just stopped or was removed: the next call repairs it
		return providers.Errorf(providers.UnknownOutcome, "host %s: run a command in relay %.12s: %w", e.host, id, err)
	}
	created, err := e.client().ExecCreate(ctx, id, client.ExecCreateOptions{
		Cmd: append([]string{"sh", "-c", script, "sh"}, args...), AttachStdout: true, AttachStderr: true,
	})
	if err != nil {
		return "", "", failed(err)
	}
	attached, err := e.client().ExecAttach(ctx, created.ID, client.ExecAttachOptions{})
	if err != nil {
		return "", "", failed(err)
	}
	defer attached.Close()
	defer context.AfterFunc(ctx, attached.Close)()
	var output, complaint strings.Builder
	_, err = stdcopy.StdCopy(&output, &complaint, attached.Reader)
	if err != nil {
		return "", "", failed(cmp.Or(ctx.Err(), err))
	}
	if why := startFailure(output.String()); why != nil { // the engine reports it as output
		complaint.WriteString(why.Error())
		output.Reset()
	}
	return output.String(), complaint.String(), nil
}

// A relay is trusted to have its routes for a time that doubles within these bounds. It starts short, because the last
// call of a deposed leader may still arrive.
const (
	minRelayTrust = 30 * time.Second
	maxRelayTrust = 10 * time.Minute
)

// verifiedRelays remembers which routes the relays of an engine were last seen with.
type verifiedRelays struct {
	mu   sync.Mutex
	byID map[string]verifiedRelay
}

type verifiedRelay struct {
	fence  providers.Fence
	routes string
	time   time.Time
	trust  time.Duration
}

func (v *verifiedRelays) holds(fence providers.Fence, r relay) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	last := v.byID[r.container.ID]
	return last.fence == fence && last.routes == fmt.Sprint(r.routes) && time.Since(last.time) < last.trust
}

// take returns and forgets what is known of the relay, before a change that may fail halfway.
func (v *verifiedRelays) take(r relay) verifiedRelay {
	if r.container == nil {
		return verifiedRelay{}
	}
	return v.forget(r.container.ID)
}

func (v *verifiedRelays) forget(id string) verifiedRelay {
	v.mu.Lock()
	defer v.mu.Unlock()
	last := v.byID[id]
	delete(v.byID, id)
	return last
}

func (v *verifiedRelays) note(fence providers.Fence, id string, r relay, last verifiedRelay) {
	next := verifiedRelay{fence: fence, routes: fmt.Sprint(r.routes), time: time.Now(), trust: minRelayTrust}
	if last.fence == fence && last.routes == next.routes {
		next.trust = min(2*last.trust, maxRelayTrust)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.byID == nil {
		v.byID = map[string]verifiedRelay{}
	}
	v.byID[id] = next
}
