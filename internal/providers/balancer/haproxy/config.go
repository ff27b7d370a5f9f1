package haproxy

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/providers"
)

// section is what matters of a backend in HAProxy's configuration, with what it inherits from its defaults. The runtime
// API shows none of it.
type section struct {
	serverDefaults []string // the words of all default-server lines
	conditional    bool     // a default-server line is between .if and .endif; it is left out
	persist        bool     // option persist
	externalCheck  bool     // option external-check
	sticks         bool     // clients are bound to servers by a stick table
}

// readSection returns the backend's section of config-files. Without that setting, a process with a Unix socket runs on
// this host and is asked for its files. The section is empty if the files are unknown. The pool's copy n keeps it.
func (p *pool) readSection(ctx context.Context, n int, process *process) (section, error) {
	files := p.configFiles
	if len(files) == 0 && process.network != "unix" {
		return section{}, nil
	}
	reply, err := process.ask(ctx, "show env")
	if err != nil {
		return section{}, err
	}
	env := map[string]string{}
	for line := range strings.Lines(reply) {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
		env[name] = value
	}
	if len(files) == 0 {
		files = strings.FieldsFunc(env["HAPROXY_CFGFILES"], func(r rune) bool { return r == ';' })
	}
	var all strings.Builder
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil && len(p.configFiles) > 0 {
			return section{}, providers.Errorf(providers.InvalidConfiguration, "pool %s: config-files: %w", p.name, err)
		}
		if err != nil || !filepath.IsAbs(file) { // a relative path starts at HAProxy's directory
			process.unreadable.Do(func() {
				process.log.Warn("cannot read the configuration of haproxy, so default-server does not apply; set config-files",
					"socket", process.socket, "file", file)
			})
			return section{}, nil //nolint:nilerr // a pool works without its defaults
		}
		all.Write(append(text, '\n'))
	}
	s, found := parseSection(all.String(), p.Backend, env)
	if !found && len(p.configFiles) > 0 {
		return s, providers.Errorf(providers.InvalidConfiguration, "pool %s: config-files have no backend %s", p.name, p.Backend)
	}
	if found {
		p.copies[n].section.Store(&s)
	}
	return s, nil
}

// parseSection returns the section of a backend in a configuration.
func parseSection(text, backend string, env map[string]string) (s section, found bool) {
	defaults := map[string]*section{"": {}} // by name; "" is the latest
	current, result, depth := &section{}, &section{}, 0
	for line := range strings.Lines(text) {
		words := splitWords(line, env)
		word := func(n int) string { return strings.Join(words[min(n, len(words)):min(n+1, len(words))], "") }
		inherit := func(from *section) *section {
			if n := slices.Index(words, "from"); n > 0 {
				from = defaults[word(n+1)]
			}
			s := section{}
			if from != nil {
				s = *from
				s.serverDefaults = slices.Clone(s.serverDefaults)
			}
			return &s
		}
		switch word(0) {
		case ".if":
			depth++
		case ".endif":
			depth--
		case "defaults":
			current = inherit(nil)
			defaults[""], defaults[word(1)] = current, current
		case "backend", "listen":
			if current = inherit(defaults[""]); word(1) == backend {
				result, found = current, true
			}
		case "frontend", "peers", "ring", "global":
			current = &section{}
		default:
			current.take(words, depth > 0)
		}
	}
	return *result, found
}

// take notes one line of the section.
func (s *section) take(words []string, conditional bool) {
	if len(words) == 0 {
		return
	}
	switch line := strings.Join(words, " "); {
	case words[0] == "default-server" && conditional:
		s.conditional = true
	case words[0] == "default-server":
		s.serverDefaults = append(s.serverDefaults, words[1:]...)
	case words[0] == "stick":
		s.sticks = true
	case line == "option persist", line == "no option persist":
		s.persist = words[0] != "no"
	case line == "option external-check":
		s.externalCheck = true
	case otherCheck.MatchString(line) && !conditional:
		s.externalCheck = false
	}
}

// otherCheck matches the options that choose a kind of check, such as httpchk and tcp-check. The last one counts.
var otherCheck = regexp.MustCompile(`^option \S+(chk|-check)( |$)`)

// wordPiece is a quoted text, an escaped character, a comment, a space or another character.
var wordPiece = regexp.MustCompile(`"(?:\\.|[^"\\])*"|'[^']*'|\\.|#.*|(?s:.)`)

// splitWords splits a line as HAProxy does. Environment variables are expanded between double quotes only.
func splitWords(line string, env map[string]string) (words []string) {
	lookUp := func(reference string) string {
		name, fallback, _ := strings.Cut(reference, "-")
		if value, set := env[name]; set {
			return value
		}
		return fallback
	}
	word := ""
	for _, piece := range wordPiece.FindAllString(line+"\n", -1) {
		switch {
		case piece[0] == '#' || strings.TrimSpace(piece) == "":
			if word != "" {
				words = append(words, word)
			}
			word = ""
		case len(piece) > 1 && piece[0] == '"':
			word += os.Expand(piece[1:len(piece)-1], lookUp)
		case len(piece) > 1 && piece[0] == '\'':
			word += piece[1 : len(piece)-1]
		default:
			word += strings.TrimPrefix(piece, `\`)
		}
	}
	return words
}
