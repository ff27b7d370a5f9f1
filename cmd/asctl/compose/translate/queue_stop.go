package translate

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/durationpb"
)

// A worker stops without a loss, or is refused. Only "stop: own" leaves that to its program.

func (w *worker) stopsItself() bool { return w.x.queue["stop"] == "own" }

// unsafe refuses a worker whose stop AS cannot protect. The reason ends with its remedy.
func (w *worker) unsafe(reason string) {
	if !w.stopsItself() {
		w.refuse(queueKey, "%s; or set x-as.queue.stop to own, and see to it yourself that a stop loses no task", reason)
	}
}

// protectStop lets the one stop signal reach the worker. A shell does not pass it on, and process 1 misses it until it
// has a handler. Such a worker would go on taking tasks until it is killed.
func (w *worker) protectStop() {
	c := w.Configuration
	c.StopTimeout = durationpb.New(max(c.StopTimeout.AsDuration(), minWorkerStop))
	if w.compose.Init == nil {
		w.settings["init"] = true
	}
	const signalsChildren = "DUMB_INIT_SETSID"
	if w.compose.Environment[signalsChildren] == nil {
		c.Env[signalsChildren] = "0"
	}
	if w.Group.WarmPool != nil {
		w.refuse(queueKey, "a worker that is parked can take a task along: remove x-as.group.warmPool")
	}
	switch key := at("x-as", "queue", "stop"); {
	case w.stopsItself():
		w.QueueNote += "; with stop: own, it must get its stop signal, take no further task, and finish those that it has"
	case w.x.queue["stop"] != nil:
		w.refuse(key, "x-as.queue.stop can only be own")
	case w.library.programs == nil:
		w.refuse(key, "AS cannot stop %s: %s; then set x-as.queue.stop to own", w.library.title, w.needs)
	case w.stopObstacle() != "":
		w.unsafe(w.stopObstacle())
	default:
		w.settings["stopSignal"] = "SIGTERM" // the image may have another
		w.editCommand()
	}
}

func (w *worker) warnOfBackground() {
	if len(w.background) > 0 {
		w.warn(at("command"), "what its script starts in the background runs once for each worker, never at size 0, "+
			"and is killed when the worker ends: give that a service of its own")
	}
}

// stopObstacle returns what keeps the signal from the worker or its wrapper, or "".
func (w *worker) stopObstacle() string {
	signal := strings.TrimPrefix(strings.ToUpper(w.compose.StopSignal), "SIG")
	switch {
	case !w.isInCommand():
		return `its command does not show the worker: write that in command, and end a script before it with exec "$@"`
	case !w.line.isLast, w.hasSibling:
		return "its shell would not pass the stop signal on: make the only worker the script's last command, without | or &"
	case !slices.Contains([]string{"", "TERM", "15"}, signal):
		return "the worker needs SIGTERM: remove stop_signal"
	case w.compose.Init != nil && !*w.compose.Init:
		return "process 1 misses a signal while it starts: remove init"
	}
	before := w.line.words[:w.start()]
	for _, word := range before {
		if name := path.Base(word); slices.Contains([]string{"watchmedo", "su", "runuser"}, name) {
			return name + " kills the worker seconds after the stop signal: start the worker without it"
		}
	}
	if w.wrapper != nil && !runsAnyCommand(before) {
		return "the worker is an argument of a program that AS does not know: start it directly, or with env before it"
	}
	return ""
}

var (
	// launcher matches a word of the programs and scripts that run any command, unlike the first one of "airflow celery worker".
	launcher = regexp.MustCompile(
		`(^|/)(exec|env|nice|tini(-static)?|dumb-init|setpriv|run-program|--)$|run$|\.sh$|entrypoint|-instrument$`)
	// launcherArgument matches an option, an assignment, a number or an address.
	launcherArgument = regexp.MustCompile(`^-|=|(^|:)\d+$`)
	userSwitch       = regexp.MustCompile(`(^|/)(gosu|su-exec)$`)
)

// runsAnyCommand reports whether a command can follow the words. Only their last program counts.
func runsAnyCommand(words []string) bool {
	for n, word := range slices.Backward(words) {
		isUser := n > 0 && userSwitch.MatchString(words[n-1])
		if isUser || launcher.MatchString(word) {
			return true
		}
		if !launcherArgument.MatchString(word) {
			return false
		}
	}
	return true
}

const (
	// maxArgument is how long an argument may be, less the words that editCommand adds besides the wrapper.
	maxArgument     = 8192 - len(" exec ")
	wrapperVariable = "AS_QUEUE_WRAPPER"
)

// fitWrapper moves the wrapper's code into a variable if its argument would be too long.
func (w *worker) fitWrapper() {
	code := &w.wrapper[len(w.wrapper)-1]
	size := len(*code)
	if w.line.script != nil {
		size = len(*w.line.script) + len(ShellWords(w.wrapper...))
	}
	if size > maxArgument {
		w.Configuration.Env[wrapperVariable] = *code
		*code = w.library.runsVariable
	}
}

func (w *worker) editCommand() {
	c := w.Configuration
	if w.options != nil {
		w.line.insert(c, len(w.line.words), w.options...)
	}
	if w.wrapper != nil {
		w.fitWrapper()
		w.line.insert(c, w.start(), w.wrapper...)
	}
	first := 0
	for first < w.program && assignment.MatchString(w.line.words[first]) {
		first++
	}
	if w.line.script != nil && w.line.words[first] != "exec" {
		w.line.insert(c, first, "exec")
	}
}
