package haproxy

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// template is how servers are added to one backend of one process.
type template struct {
	backend   string
	inherited []string // from default-server, which HAProxy applies to servers in its files only
	own       []string // from the pool's settings; they win
	omitted   []string // keywords of default-server that added servers cannot have
}

// notInherited are the keywords of default-server that mean nothing for a server with an IP address, or that this
// package decides, with the numbers of their values.
var notInherited = map[string]int{
	"init-addr": 1, "resolvers": 1, "resolve-prefer": 1, "resolve-net": 1, "resolve-opts": 1,
	"weight": 1, "init-state": 1, "check": 0, "no-check": 0, "disabled": 0, "enabled": 0,
}

// staticOnly are the keywords of default-server that would defeat the check, the drain or the cookie of each instance,
// with the numbers of their values.
var staticOnly = map[string]int{"track": 1, "agent-check": 0, "cookie": 1}

// commandEscaper makes a word of the configuration one word of a command.
var commandEscaper = strings.NewReplacer(`\`, `\\`, " ", `\ `, "\t", `\ `, ";", `\;`)

func (p Pool) template(s section) template {
	t := template{backend: p.Backend, own: []string{"check"}}
	for n := 0; n < len(s.serverDefaults); n++ {
		if values, skip := notInherited[s.serverDefaults[n]]; skip {
			n += values
		} else if values, omit := staticOnly[s.serverDefaults[n]]; omit {
			t.omitted = append(t.omitted, s.serverDefaults[n])
			n += values
		} else {
			t.inherited = append(t.inherited, commandEscaper.Replace(s.serverDefaults[n]))
		}
	}
	if p.SlowStart > 0 {
		t.own = append(t.own, "slowstart", fmt.Sprint(p.SlowStart.Milliseconds()))
	}
	if p.ServerOptions != defaultOptions {
		t.own = append(t.own, strings.Fields(p.ServerOptions)...)
		return t
	}
	for option := range slices.Chunk(strings.Fields(defaultOptions), 2) {
		if !slices.Contains(t.inherited, option[0]) {
			t.own = append(t.own, option...)
		}
	}
	return t
}

// switches are keywords that "no-" before them takes back. "add server" does not accept all of those forms.
var switches = []string{"ssl", "check-ssl", "send-proxy", "send-proxy-v2", "backup", "agent-check"}

// words returns the keywords that make an added server behave like one in the files.
func (t template) words() (words []string) {
	all := slices.Concat(t.inherited, t.own)
	for _, word := range all {
		if off, negated := strings.CutPrefix(word, "no-"); negated && slices.Contains(switches, off) {
			words = slices.DeleteFunc(words, func(w string) bool { return w == off })
		} else {
			words = append(words, word)
		}
	}
	if slices.Contains(words, "port") || slices.Contains(words, "addr") {
		return words
	}
	// The check of a server in the files uses TLS and the PROXY protocol if its traffic does. That of an added one does not.
	if slices.Contains(words, "ssl") && !slices.Contains(all, "no-check-ssl") {
		words = append(words, "check-ssl")
	}
	if slices.ContainsFunc(words, func(w string) bool { return strings.HasPrefix(w, "send-proxy") }) {
		words = append(words, "check-send-proxy")
	}
	return words
}

func (t template) has(keyword string) bool { return slices.Contains(t.words(), keyword) }

func (t template) add(at string, address netip.AddrPort, weight int32) string {
	return fmt.Sprintf("add server %s %s %s weight %d", at, address, strings.Join(t.words(), " "), weight)
}

// drainMode returns the mode of a draining server. HAProxy's own mode "drain" goes on serving sticky sessions, so they
// would keep the server busy until its deadline. In maintenance they move to other servers and open requests finish,
// unless on-marked-down has them cut.
func (t template) drainMode() mode {
	if t.has("on-marked-down") {
		return drain
	}
	return maintenance
}
