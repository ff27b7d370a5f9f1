package explain

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/phrase"
)

// cause is a failure in words for a person, with what helps against it.
type cause struct {
	// class is the same for failures that a person would call one problem.
	class    string
	sentence string
	advice   string
	command  string
}

// causeRow is a class of failures. It matches a note by its code, or else a text from outside by its origin and a
// pattern. word gets the values of the note or the groups of the pattern.
type causeRow struct {
	class   string
	like    note.Note
	origin  origin
	pattern *regexp.Regexp
	word    func(f failure, values []string) cause
}

var (
	foreignImage = regexp.MustCompile(`^` + phrase.Pattern(phrase.ForeignImage, 1))
	anything     = regexp.MustCompile(``)
	refused      = regexp.MustCompile(`connection (refused|reset)|EOF$`)
	answered     = regexp.MustCompile(phrase.Pattern(phrase.Answered, 0) + `(\d)(\d\d)`)
)

// causeTable is the one place where advice follows from an error. The first row that matches counts. Each origin ends
// with a row for anything.
var causeTable = []causeRow{
	{class: "secret", like: note.SecretMissing(""), word: missingSecret},
	{class: "secret", like: note.SecretLocked("", ""), word: lockedSecret},
	{class: "pool", like: note.PoolProblem("", "", ""), word: unusablePool},
	{class: "list", like: note.ListProblem("", "", ""), word: unusableList},
	{class: "host", like: note.HostIsLost(""), word: lostHost},
	{class: "host", like: note.HostIsSilent(""), word: lostHost},
	{class: "host", like: note.MachineUnreachable(), word: unreachableMachine},
	{class: "exit", like: note.EndedBeforeService(""), word: endedBeforeService},
	{class: "backlog", like: note.NoTaskTaken(), word: noTaskTaken},

	{class: "secret", pattern: regexp.MustCompile(phrase.Pattern(phrase.MalformedLogin, 1)), word: malformedLogin},
	{class: "image", pattern: regexp.MustCompile(phrase.Pattern(phrase.NotBuiltFor, 1)), word: wrongArchitecture},
	{class: "image", pattern: regexp.MustCompile(phrase.Pattern(phrase.PullFailed, 2) + `(.*)`), word: failedPull},
	{class: "image", pattern: regexp.MustCompile(phrase.Pattern(phrase.LookupFailed, 2) + `(.*)`), word: failedPull},
	{class: "image", pattern: regexp.MustCompile(phrase.Pattern(phrase.LoadFailed, 2) + `(.*)`), word: failedLoad},
	{class: "command", pattern: cannotExecute, word: wrongCommand},
	{class: "provider", pattern: anything, word: otherError},

	{class: "image", origin: fromProgram, pattern: foreignImage, word: wrongArchitecture},
	{class: "memory", origin: fromProgram, pattern: regexp.MustCompile(phrase.OutOfMemory), word: outOfMemory},
	{class: "command", origin: fromProgram, pattern: cannotExecute, word: wrongCommand},
	{class: "exit", origin: fromProgram, pattern: regexp.MustCompile(`^exit status 137|^signal: killed`), word: killed},
	{class: "exit", origin: fromProgram, pattern: regexp.MustCompile(`^exit status (\d+)(.*)`), word: exited},
	{class: "exit", origin: fromProgram, pattern: anything, word: ended},

	{class: "check", origin: fromCheck, pattern: answered, word: wrongStatus},
	{class: "check", origin: fromCheck, pattern: refused, word: closedPort},
	{class: "check", origin: fromCheck, pattern: regexp.MustCompile(phrase.NoAnswer), word: slowCheck},
	{class: "check", origin: fromCheck, pattern: anything, word: otherCheck},
	{class: "check", origin: fromMachineCheck, pattern: anything, word: otherCheck},
}

var cannotExecute = regexp.MustCompile(`executable file .*not found|exec format error|exec: "|^exit status 12[67]`)

// cause returns the words of the first row that matches.
func (f failure) cause() cause {
	for _, row := range causeTable {
		if values, ok := row.match(f); ok {
			c := row.word(f, values)
			c.class = row.class
			if f.lastWords != "" && !f.hasServed {
				c.sentence += "; " + f.lastWords.String()
			}
			return c.withShortage(f.shortage())
		}
	}
	panic("causeTable has no row for anything of an origin")
}

func (row causeRow) match(f failure) ([]string, bool) {
	if row.pattern == nil {
		notes, found := f.note.Find(row.like)
		values := make([]string, max(len(notes), 3)) // a note that was cut has fewer
		for n := range notes {
			values[n] = notes[n].String()
		}
		return values, found
	}
	groups := row.pattern.FindStringSubmatch(f.text)
	if row.origin != f.origin || groups == nil {
		return nil, false
	}
	return groups[1:], true
}

// explainBy gives the finding the cause of the failure, and the advice and command for that.
func (f *Finding) explainBy(why failure) {
	if why.note == "" {
		return
	}
	c := why.cause()
	f.class = c.class
	f.Cause = c.sentence
	f.Advice = c.advice
	f.Command = c.command
}

func (f failure) logsCommand() string {
	if f.lacksLogs {
		return asctl(f.group.Namespace, "activity list", f.group.ID)
	}
	return asctl(f.group.Namespace, "instance", "logs", f.group.ID, "--tail", "20")
}

// composeKeys are the keys of a Compose file that set the fields of a configuration, where their names differ.
var composeKeys = map[string]string{"env": "environment", "memoryMib": "mem_limit", "ports": "expose"}

// service returns the Compose service that the group comes from, or "".
func (f failure) service() string { return f.group.Labels[autoscaling.ServiceLabel] }

// field names a field of the configuration that fails, or the key of the Compose file that sets it.
func (f failure) field(name string) string {
	if f.service() != "" {
		return "`" + cmp.Or(composeKeys[name], name) + "` of service " + f.service()
	}
	return "`" + name + "` in configuration " + f.configuration
}

// mebibytes writes a size as the field that takes it needs it. A number without a unit means bytes to Compose.
func (f failure) mebibytes(size int) string {
	if f.service() != "" {
		return strconv.Itoa(size) + "m"
	}
	return strconv.Itoa(size)
}

// variables names the places from which the program gets its environment variables.
func (f failure) variables() string {
	if f.service() != "" {
		return "`.env` or " + f.field("env")
	}
	return "the secret's value, `secretEnv` or " + f.field("env")
}

// updateCommand returns the command that changes the configuration. A group that is pinned would not notice that, and
// the next apply of a Compose file would undo it.
func (f failure) updateCommand(flag, value string) string {
	if f.service() != "" {
		return ""
	}
	if ref := f.group.Configuration; ref.Version != 0 || ref.UseDefault {
		return asctl(f.group.Namespace, "configuration", "versions", f.configuration)
	}
	return asctl(f.group.Namespace, "configuration", "update", f.configuration, flag, value)
}

func (f failure) describeCommand() string {
	return asctl(f.group.Namespace, "configuration", "describe", f.configuration)
}

// withOutput appends the program's last line, if that is known.
func (f failure) withOutput(s string) string {
	if f.output == "" {
		return s
	}
	return s + ", and its last output was " + f.output
}

func missingSecret(f failure, values []string) cause {
	return cause{
		sentence: fmt.Sprintf("secret %s does not exist, and configuration %s needs it", values[0], f.configuration),
		advice:   "create the secret, or correct its name in `secretEnv`, `files` or `imagePullSecret`",
		command:  asctl(f.group.Namespace, "secret", "set", values[0]),
	}
}

func lockedSecret(f failure, values []string) cause {
	return cause{
		sentence: f.text,
		advice:   "give each node the master key with which the secret was sealed, or set the secret again",
		command:  asctl(f.group.Namespace, "secret", "set", values[0]),
	}
}

func malformedLogin(f failure, values []string) cause {
	return cause{
		sentence: fmt.Sprintf("image %s cannot be pulled, because secret %s must be USER:PASSWORD",
			f.template.Image, values[0]),
		advice:  "set the secret to the registry's user and password, with a colon between them",
		command: asctl(f.group.Namespace, "secret", "set", values[0]),
	}
}

func unusablePool(f failure, values []string) cause {
	return cause{
		sentence: f.text,
		advice: fmt.Sprintf("check that balancer %s runs and has pool %s in `asserver.yaml` on each node, "+
			"or correct `balancers` in group %s", values[0], values[1], f.group.ID),
		command: asctl(f.group.Namespace, "export", "group", f.group.ID),
	}
}

func unusableList(f failure, values []string) cause {
	return cause{
		sentence: f.text,
		advice: fmt.Sprintf("check that provider %s responds and has list %s in `asserver.yaml` on each node, "+
			"or correct `accessLists` in group %s", values[0], values[1], f.group.ID),
		command: asctl(f.group.Namespace, "export", "group", f.group.ID),
	}
}

func lostHost(f failure, values []string) cause {
	return cause{
		sentence: f.text,
		advice:   "check the host's power and network",
		command:  asctl("default", "host", "describe", f.template.Provider+"/"+values[0]),
	}
}

func unreachableMachine(failure, []string) cause {
	return cause{
		sentence: "a new machine was frozen or unreachable until the end of launchTimeout",
		advice:   "check the machine's node and storage, and the provider's connection",
		command:  asctl("default", "doctor"),
	}
}

// The ways in which engines report why a pull has failed. They have no codes for that.
var (
	deniedPull  = regexp.MustCompile(`(?i)denied|unauthorized|forbidden|auth\w* (credentials|required)`)
	unknownPull = regexp.MustCompile(`(?i)not found|(manifest|name) unknown|no matching manifest|` + phrase.UnknownImage)
)

var pullNoise = strings.NewReplacer(
	"Error response from daemon: ", "",
	"manifest unknown: manifest unknown", "manifest unknown",
)

func failedPull(f failure, values []string) cause {
	host, image, why := values[0], values[1], pullNoise.Replace(values[2])
	c := cause{
		sentence: fmt.Sprintf("image %s cannot be pulled on host %s: %s", image, host, why),
		command:  f.updateCommand("--image", "IMAGE"),
	}
	switch {
	case strings.HasPrefix(why, phrase.RateLimit):
		c.advice = "log in to the registry, which raises its limit: put USER:PASSWORD in the secret that " +
			"`imagePullSecret` names, or in `registries` of the provider on each node; or wait"
		c.command = f.describeCommand()
	case deniedPull.MatchString(why): // registries also deny what does not exist
		c.advice = "correct " + f.field("image") + "; if the image is private, put the registry's USER:PASSWORD " +
			"in the secret that `imagePullSecret` names, or in `registries` of the provider on each node"
		if secret := f.template.ImagePullSecret; secret != "" {
			c.command = asctl(f.group.Namespace, "secret", "set", secret)
		}
	case unknownPull.MatchString(why):
		c.advice = "push the image, or correct " + f.field("image")
	default:
		c.advice = fmt.Sprintf("check that host %s reaches the registry, and check `imagePullSecret` and %s",
			host, f.field("image"))
		c.command = f.describeCommand()
	}
	return c
}

func wrongArchitecture(f failure, values []string) cause {
	return cause{
		sentence: f.text,
		advice:   fmt.Sprintf("build the image with `--platform linux/%s`, or correct %s", values[0], f.field("image")),
		command:  f.updateCommand("--image", "IMAGE"),
	}
}

func wrongCommand(f failure, _ []string) cause {
	return cause{
		sentence: f.withOutput("the program cannot be started: " + f.text),
		advice:   "correct " + f.field("command") + ": the program must exist, be executable, and fit the host's CPU",
		command:  f.describeCommand(),
	}
}

func otherError(f failure, _ []string) cause {
	if c, ok := platformCause(f.text); ok {
		c.command = cmp.Or(c.command, asctl(f.group.Namespace, "activity", "list", f.group.ID))
		return c
	}
	return cause{
		sentence: f.withOutput("an instance has failed: " + f.text),
		command:  asctl(f.group.Namespace, "activity", "list", f.group.ID),
	}
}

func outOfMemory(f failure, _ []string) cause {
	limit := int(f.template.MemoryMiB)
	if limit == 0 || strings.Contains(f.text, phrase.HostRanOut) {
		return cause{
			sentence: "the program was killed because its host ran out of memory",
			advice:   "give the host more memory, or set `memoryMib` in each configuration on it",
			command:  asctl("default", "host", "list"),
		}
	}
	return cause{
		sentence: fmt.Sprintf("the program ran out of memory, and was killed at its memory limit of %d MiB", limit),
		advice:   fmt.Sprintf("raise %s, for example to %s", f.field("memoryMib"), f.mebibytes(2*limit)),
		command:  f.updateCommand("--memory-mib", strconv.Itoa(2*limit)),
	}
}

func killed(f failure, _ []string) cause {
	return cause{
		sentence: f.withOutput("the program was killed from outside (" + f.text + ")"),
		advice:   "find out who sent SIGKILL; if the host was short of memory, its kernel log says so",
		command:  f.logsCommand(),
	}
}

func ended(f failure, _ []string) cause {
	return cause{sentence: f.withOutput("the machine of an instance has ended: " + f.text), command: f.logsCommand()}
}

// pathField names the field that has the path of the check.
func (f failure) pathField() string {
	if f.isOfProbe || len(f.group.Balancers) == 0 {
		return "`healthCheck.probe.http` in group " + f.group.ID
	}
	return "`healthPath` in the `balancers` of group " + f.group.ID
}

func wrongStatus(f failure, values []string) cause {
	c := otherCheck(f, nil)
	switch status := strings.Join(values, ""); {
	case status == "400":
		c.advice = "let the program accept the Host header of the check, or correct " + f.pathField()
	case values[0] == "4":
		c.advice = "set " + f.pathField() + " to a path that responds with status 200 without a login"
	default:
		c.advice = "read the program's log, and check the services that this path needs, such as the database"
	}
	return c
}

func closedPort(f failure, _ []string) cause {
	port := "the program's port"
	if f.port != 0 {
		port = fmt.Sprint("port ", f.port)
	}
	if f.hasServed {
		return cause{
			sentence: fmt.Sprintf("the program no longer accepts connections on %s (%s)", port, f.text),
			advice:   "read the program's log; if you have changed the port of the pool or the probe, check that",
			command:  f.logsCommand(),
		}
	}
	return cause{
		sentence: fmt.Sprintf("nothing accepts connections on %s: the program listens on another port "+
			"or only on 127.0.0.1, or it is not ready (%s)", port, f.text),
		advice: fmt.Sprintf("set %s to the port that the program listens on, and let it listen on 0.0.0.0, "+
			"or on $AS_ADDRESS if it is no container; if it only starts slowly, wait", f.field("ports")),
		command: f.logsCommand(),
	}
}

func slowCheck(f failure, _ []string) cause {
	c := otherCheck(f, nil)
	c.advice = "check whether the program hangs, is overloaded or waits for its database, " +
		"and that no firewall drops the check"
	return c
}

func otherCheck(f failure, _ []string) cause {
	return cause{
		sentence: f.withOutput("the health check fails: " + cmp.Or(f.text, "it gives no reason")),
		command:  f.logsCommand(),
	}
}
