package month

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/providers/resticttest"
)

// discreetVerbs are the commands whose output people paste into tickets and logs.
var discreetVerbs = []string{"apply", "diff", "convert", "explain", "doctor", "volume", "image", "event"}

var credentials = []string{password, token, hookSecret, buildToken, repositoryPassword, resticttest.SecretKey}

func (w *world) checkOutput(args []string, r result) {
	if slices.Contains(discreetVerbs, args[0]) {
		w.checkText("the output of "+args[0], r.output)
	}
}

func (w *world) checkText(what, text string) {
	for line := range strings.Lines(text) {
		if slices.ContainsFunc(credentials, func(value string) bool { return strings.Contains(line, value) }) {
			w.remark("%s has: %s", what, line)
			w.broken(hidesSecrets, "a credential is in %s", what)
			return
		}
	}
}

// checkDiagnoses searches the alerts, and the output of the commands that a step need not have run.
func (m *month) checkDiagnoses(p project) {
	m.enter(p)
	m.query(p.command("convert")...)
	m.query("doctor", "-A")
	for _, s := range p.services {
		m.query("explain", "group", s.name, "-n", p.namespace())
	}
	m.checkText("an alert", strings.Join(m.receiver.received("/alerts"), "\n"))
}
