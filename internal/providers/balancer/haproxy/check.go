package haproxy

import (
	"context"
	"fmt"
	"net/netip"
	"strings"

	"github.com/asctl/as/internal/providers"
)

// check returns why the backend in one process cannot have this package's servers.
func (p *pool) check(ctx context.Context, n int, process *process) error {
	reply, err := process.ask(ctx, "show cli level")
	if err != nil {
		return err
	}
	if level := strings.TrimSpace(reply); level == "user" || level == "operator" {
		return p.refused(process, "Permission denied at level "+level)
	}
	r, err := p.read(ctx, process)
	if err != nil {
		return err
	}
	if len(r.servers) > 0 && p.isEmptied(r.mark) {
		if _, err := p.converge(ctx, n, process); err != nil {
			return err
		}
	}
	s, err := p.readSection(ctx, n, process)
	if err != nil {
		return err
	}
	if s.externalCheck {
		return p.unfit(process, externalCheckObstacle)
	}
	t, err := p.acceptedTemplate(ctx, n, process, s)
	if err != nil {
		return err
	}
	if t.has("no-check") {
		return p.unfit(process, `"no-check" keeps instances from entering service: remove it from server-options`)
	}
	if t.has("track") {
		return p.unfit(process, `"track" replaces the check of each instance: remove it from server-options`)
	}
	if t.has("id") {
		return p.unfit(process, `the server keyword "id" gives all instances the same id: remove it`)
	}
	for _, warning := range warningsOf(s, t, r.sticky()) {
		if _, logged := p.copies[n].warned.LoadOrStore(warning, true); !logged {
			process.log.Warn("a setting of haproxy does not suit added servers",
				"pool", p.name, "socket", process.socket, "problem", warning)
		}
	}
	if err := p.try(ctx, n, process, t, r); err != nil {
		return err
	}
	return process.checkMaster(ctx)
}

func (p *pool) unfit(process *process, obstacle string) error {
	return providers.Errorf(providers.InvalidConfiguration,
		"pool %s: backend %s of haproxy at %s: %s", p.name, p.Backend, process.socket, obstacle)
}

const externalCheckObstacle = `"option external-check" can crash HAProxy with added servers: use "option httpchk" or "option tcp-check"`

// warningsOf returns the settings that do not reach added servers or that hinder draining, with what to change.
func warningsOf(s section, t template, cookie bool) (warnings []string) {
	for _, keyword := range t.omitted {
		warnings = append(warnings,
			fmt.Sprintf("%q of default-server is left out: move it to the lines of the static servers", keyword))
	}
	sticky := cookie || s.sticks
	for _, o := range []struct {
		found bool
		text  string
	}{
		{s.persist, `"option persist" sends sticky sessions to servers that drain or are down: remove it`},
		{s.conditional, `"default-server" between .if and .endif is not evaluated: move it out of the block`},
		{t.has("agent-check"), `"agent-check" can put a draining server back into service: remove it`},
		{t.has("cookie"), `the server keyword "cookie" gives all instances the same value: remove it, each gets its own`},
		{t.has("on-marked-down") && sticky, `"on-marked-down" keeps sticky sessions on a draining server: remove it`},
	} {
		if o.found {
			warnings = append(warnings, o.text)
		}
	}
	return warnings
}

// discard is the address of servers that never get traffic.
var discard = netip.MustParseAddrPort("127.0.0.1:9")

// try adds a server for a moment, in maintenance, because HAProxy tells in no other way whether it accepts one. HAProxy
// logs it, so a backend that has servers is tried again only if its algorithm or the keywords have changed.
func (p *pool) try(ctx context.Context, n int, process *process, t template, r reading) error {
	at := p.Backend + "/" + prefix + "trial"
	add := t.add(at, discard, 0)
	trial := r.backend.text("algo") + " " + add
	if last := p.copies[n].trial.Load(); len(r.servers) > 0 && last == trial {
		return nil
	}
	reply, err := process.ask(ctx, add, "del server "+at)
	if err != nil {
		return err
	}
	// Another node may try at the same time.
	if strings.Contains(reply, "New server registered") || strings.Contains(reply, "Already exists") {
		p.copies[n].trial.Store(trial)
		return nil
	}
	return p.refused(process, complaintIn(reply)+algorithmAdvice(reply, r))
}

// algorithmAdvice returns what to change if the complaint is about the backend's algorithm.
func algorithmAdvice(complaint string, r reading) string {
	if !strings.Contains(complaint, "dynamic load balancing") {
		return ""
	}
	algorithm := r.backend.text("algo")
	if algorithm == "static-rr" {
		return ` Replace "balance static-rr" with "balance roundrobin"`
	}
	return fmt.Sprintf(` Add "hash-type consistent" to "balance %s", or use roundrobin, leastconn or random`, algorithm)
}

// refused returns the error for changes that HAProxy does not accept.
func (p *pool) refused(process *process, complaint string) error {
	class, advice := providers.Failed, ""
	switch {
	case strings.Contains(complaint, "Permission denied"):
		class, advice = providers.Unauthorized, `; add "level admin" to its "stats socket" line`
	case strings.Contains(complaint, "not accepted for dynamic"):
		advice = "; remove it from server-options"
	}
	return providers.Errorf(class, "pool %s: haproxy at %s refuses to change backend %s: %s%s",
		p.name, process.socket, p.Backend, complaint, advice)
}
