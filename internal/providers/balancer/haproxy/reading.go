package haproxy

import (
	"context"
	"regexp"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
)

// reading is what one process has of a pool at one moment.
type reading struct {
	mark      mark
	servers   map[target]server // this package's
	backend   row               // statistics of the backend
	rows      []row             // statistics of its servers
	variables map[string]string
	tables    []string // the names of all stick tables
}

func (r reading) isTCP() bool { return r.backend.text("mode") == "tcp" }

// sticky reports whether the backend binds clients to servers by a cookie.
func (r reading) sticky() bool {
	return r.backend.text("mode") == "http" && r.backend.text("cookie") != ""
}

// read reads the pool in one exchange, so that all of it comes from the same process even during a reload.
func (p *pool) read(ctx context.Context, process *process) (reading, error) {
	// For a name, "show stat" takes the first proxy that has it, which may be a frontend. -1 selects all proxies.
	for _, proxy := range []string{p.Backend, "-1"} {
		reply, err := process.ask(ctx,
			"get var "+p.markVariable(), "get var "+p.optionsVariable(), "get var "+reloadingVariable, "get var "+reloadedVariable,
			"show table", "show servers state "+p.Backend, "show stat "+proxy+" 6 -1") // 6: backends and servers
		if err != nil {
			return reading{}, err
		}
		if strings.Contains(reply, "Can't find backend") {
			break
		}
		r, found, err := p.parseReading(reply)
		if err != nil {
			return reading{}, providers.Errorf(providers.Failed, "pool %s at %s: %w", p.name, process.socket, err)
		}
		if found {
			p.work.see(process.socket, r, time.Now())
			return r, nil
		}
	}
	return reading{}, providers.Errorf(providers.NotFound,
		"pool %s: haproxy at %s has no backend %s", p.name, process.socket, p.Backend)
}

var (
	variableLine   = regexp.MustCompile(`(?m)^(proc\.\w+): type=str value=<(.*)>`)
	stickTableLine = regexp.MustCompile(`# table: ([^,]+),`)
)

// parseReading returns false if the statistics lack the backend.
func (p Pool) parseReading(reply string) (r reading, found bool, err error) {
	state, _, _ := strings.Cut(reply, tableStart)
	r = reading{servers: parseServers(state), variables: map[string]string{}}
	for _, match := range variableLine.FindAllStringSubmatch(state, -1) {
		r.variables[match[1]] = match[2]
	}
	for _, match := range stickTableLine.FindAllStringSubmatch(state, -1) {
		r.tables = append(r.tables, match[1])
	}
	r.mark = parseMark(r.variables[p.markVariable()])
	if strings.Contains(reply, "No such proxy") { // a number is taken for an id
		return r, false, nil
	}
	rows, err := parseTable(reply)
	for _, row := range rows {
		switch {
		case row.text("pxname") != p.Backend:
		case row.text("type") == typeBackend:
			r.backend, found = row, true
		default:
			r.rows = append(r.rows, row)
		}
	}
	return r, found, err
}
