package backups

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/dumps"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

const (
	// RunPresent is the value of LoadOptions.Command for the group's own `backup.restore`.
	RunPresent = "present"
	// anyOwnDump is stored for a team's command with a secret. That differs in a staging copy, and after a rotation.
	anyOwnDump       = "own"
	maxStoredCommand = 16 << 10
	maxStoredWriters = 256
)

var (
	hostnamePattern = regexp.MustCompile(`^[\w.-]{1,128}/[a-zA-Z0-9][a-zA-Z0-9_.-]{0,63}$`)
	variablePattern = regexp.MustCompile(`\$\{?\w+\}?|--no-password`)
	// credentialPattern matches the usual ways to write one into a command.
	credentialPattern = regexp.MustCompile(
		`(?i:pass\w*|pwd|secret\w*|token|key)[= ]["']?[^\s"'-]|://[^/\s:]*:[^-@\s][^@\s]*@|\s-[pa] ?["']?\d*[a-zA-Z]` +
			`|\s(?:-u ?|--user[= ])[^\s:]+:["']?[^\s"'-]|(?i:bearer|basic) [^\s"'-]`)
)

// WayBack is what a backup stores about its restore. A snapshot of an earlier release has none of it.
type WayBack struct {
	Image     string
	Hostnames autoscaling.WriterHostnames
	// These are for a dump. A built-in command is known by its name, and any other by its digest.
	dumpedBy string
	readBy   dumps.Database
	command  []string // that reads it, unless that is built in, or has a credential
	loadPath string
}

func (v Volume) wayBack(r fsm.Reader, hasSecret func([]string) bool) WayBack {
	w := WayBack{Hostnames: v.Home.Hostnames}
	version := assess.ConfigurationOf(r, v.Group)
	if i := v.Instance(r); i != nil {
		version = r.ConfigurationVersion(i.Configuration, i.Version)
	}
	if version != nil {
		w.Image = version.Template.Image
	}
	if v.Method != autoscaling.BackupDump {
		return w
	}
	policy := v.Group.BackupOrDefault()
	w.dumpedBy = commandName(policy.Dump)
	if dumps.Of(policy.Dump) == "" && hasSecret(policy.Dump) {
		w.dumpedBy = anyOwnDump
	}
	w.readBy = dumps.Of(policy.Restore)
	w.loadPath = policy.DumpPath
	literal := variablePattern.ReplaceAllString(strings.Join(policy.Restore, " "), "-")
	mayHaveCredential := hasSecret(policy.Restore) || credentialPattern.MatchString(literal)
	if w.readBy == "" && !mayHaveCredential && isStorable(policy.Restore) {
		w.command = policy.Restore
	}
	return w
}

// StartWords returns the command and the arguments with which a version starts its containers. version may be nil.
func StartWords(version *autoscaling.ConfigurationVersion) []string {
	if version == nil {
		return nil
	}
	return slices.Concat(version.Template.Command, version.Template.Args)
}

func commandName(command []string) string {
	return cmp.Or(string(dumps.Of(command)), digest(command...))
}

func digest(words ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", words))
	return fmt.Sprintf("%x", sum[:12])
}

func isStorable(command []string) bool {
	all := strings.Join(command, " ")
	return len(all) <= maxStoredCommand && !strings.Contains(all, "\x00")
}

func (w WayBack) tags() (t tags) {
	t.add("image", w.Image)
	t.add("hostname", w.Hostnames.Words()...)
	t.add("dump", w.dumpedBy)
	t.add("dump-path", w.loadPath)
	t.add("restore", string(w.readBy))
	if w.command != nil {
		encoded, _ := json.Marshal(w.command) // strings always encode
		t.add("restore-command", string(encoded))
	}
	return t
}

func parseWayBack(t tags) WayBack {
	w := WayBack{
		Image: t.line("image"), Hostnames: parseHostnames(t),
		dumpedBy: t.line("dump"), readBy: dumps.Database(t.line("restore")), loadPath: t.line("dump-path"),
	}
	for _, encoded := range t.values("restore-command") {
		if json.Unmarshal([]byte(encoded), &w.command) != nil || !isStorable(w.command) {
			w.command = nil
		}
	}
	return w
}

func parseHostnames(t tags) autoscaling.WriterHostnames {
	words := slices.DeleteFunc(t.values("hostname"), func(word string) bool { return !hostnamePattern.MatchString(word) })
	return autoscaling.WriterHostnames(strings.Join(words[:min(len(words), maxStoredWriters)], " "))
}

// isDumpedBy reports whether the command would print a dump like the backup's, as far as that is known.
func (w WayBack) isDumpedBy(command []string) bool {
	if w.dumpedBy == anyOwnDump {
		return dumps.Of(command) == ""
	}
	return w.dumpedBy == "" || w.dumpedBy == commandName(command)
}

// LoadOptions are a caller's wishes for the dumps of a restore.
type LoadOptions struct {
	dumps.Options
	// Command is RunPresent, the name of a built-in command, or the digest of the stored one. It counts for a dump that
	// would otherwise be refused.
	Command string
}

// chooseReader returns the command that reads the dump in the group's machine. Whoever can write to the repository can
// store a command, so that runs only for a caller who has seen it.
func (s Snapshot) chooseReader(g *autoscaling.Group, wanted string) ([]string, error) {
	policy := g.BackupOrDefault()
	hasPresent := len(policy.Restore) > 0
	switch {
	case hasPresent && s.isDumpedBy(policy.Dump), hasPresent && wanted == RunPresent:
		return policy.Restore, nil
	case dumps.Database(s.dumpedBy).IsKnown():
		return dumps.Database(s.dumpedBy).Restore(), nil
	case dumps.Database(wanted).IsKnown():
		return dumps.Database(wanted).Restore(), nil
	case len(s.command) > 0 && wanted == digest(s.command...):
		return s.command, nil
	}
	problem := "has no `backup.restore` command to read it"
	present := "or give the group such a command"
	if hasPresent {
		problem = "has another `backup.dump` command now"
		present = "or add --run-command present if the group's `backup.restore` can read it"
	}
	return nil, autoscaling.Errorf(autoscaling.WrongState, "the backup of %s is a dump, and group %s %s. %s, %s",
		s.nameKey(), g.ID, problem, s.describeReader(), present)
}

func (w WayBack) describeReader() string {
	const command = "`asctl volume restore`"
	switch {
	case len(w.command) > 0:
		return fmt.Sprintf("It was stored with the command %q. To run that, add --run-command %s to %s", w.command, digest(w.command...), command)
	case w.readBy.IsKnown():
		return fmt.Sprintf("To run the built-in command that it was stored with, add --run-command %s to %s", w.readBy, command)
	}
	return fmt.Sprintf("No command is stored with it. For a built-in one, add --run-command %s, %s or %s to %s",
		dumps.Postgres, dumps.MySQL, dumps.Redis, command)
}
