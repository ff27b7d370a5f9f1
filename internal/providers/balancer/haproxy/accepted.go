package haproxy

import (
	"context"
	"regexp"
	"slices"
	"strings"
)

// acceptance is the template that a process has accepted for the words of default-server.
type acceptance struct {
	defaults []string
	template template
}

// refusedWord matches the complaint about a keyword that is only for servers in files, or about any other word.
var refusedWord = regexp.MustCompile(`'([^']+)' option is not accepted for dynamic|unknown keyword '([^']+)'`)

// acceptedTemplate returns the template without the inherited keywords that "add server" refuses. HAProxy names one in
// each trial, and then each of its values as an unknown keyword. Other complaints are left to the caller's commands.
func (p *pool) acceptedTemplate(ctx context.Context, n int, process *process, s section) (template, error) {
	if last := p.copies[n].accepted.Load(); last != nil && slices.Equal(last.defaults, s.serverDefaults) {
		return last.template, nil
	}
	t, at := p.template(s), p.Backend+"/"+prefix+"trial"
	if len(t.inherited) == 0 {
		return t, nil
	}
	gap := len(t.inherited) // where the last word was removed
	for range len(t.inherited) + 1 {
		reply, err := process.ask(ctx, t.add(at, discard, 0), "del server "+at)
		if err != nil {
			return t, err
		}
		if strings.Contains(reply, "New server registered") {
			p.copies[n].accepted.Store(&acceptance{s.serverDefaults, t})
		}
		named := refusedWord.FindStringSubmatch(reply)
		if named == nil {
			break
		}
		keyword, value := named[1], commandEscaper.Replace(named[2])
		if found := slices.Index(t.inherited, keyword); found >= 0 {
			gap, t.omitted = found, append(t.omitted, keyword)
		} else if gap == len(t.inherited) || t.inherited[gap] != value {
			break
		}
		t.inherited = slices.Delete(t.inherited, gap, gap+1)
	}
	return t, nil
}
