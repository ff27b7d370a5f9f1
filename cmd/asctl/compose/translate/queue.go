package translate

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// x-as.queue gives a worker a metric source, a load rule and a busy check, and lets the stop signal reach it.

const (
	queueRuleID = "queue"
	// queueInput is the name of the queue's length in x-as.queue.formula.
	queueInput = "jobs"
	// minWorkerStop is how long a worker has to act on its signal. Until then, it may be idle and still take a task.
	minWorkerStop = 30 * time.Second
)

var (
	queueKey = at("x-as", "queue")
	// loadKeys are passed on to the rule.
	loadKeys  = []string{"perInstance", "period", "scaleInWindow", "idleAfter"}
	queueKeys = append([]string{"library", "names", "url", "stop", "formula", "inputs"}, loadKeys...)
)

// worker is a service that takes tasks from queues.
type worker struct {
	*service
	library *queueLibrary
	// line starts the worker, with the library's command at the index program. It is empty if only the image tells.
	line    commandLine
	program int
	args    arguments
	// hasSibling reports that the script starts another worker beside it.
	hasSibling bool
	// background has the words of the commands that the script leaves running before it.
	background arguments
	// assigned has the variables that the command sets before the worker starts. They may have a $, as from expand.
	assigned map[string]string

	// url, names and concurrency are as the command has them. Each may be empty.
	url, concurrency string
	names            []string
	// excluded are the queues that it does not read, even if names has them.
	excluded []string
	// defaultName is the queue of a worker that names none, or "" if that is unknown.
	defaultName string
	// dueTerms count the delayed tasks of the queue Q, if the worker fetches them.
	dueTerms []string
	// check is the busy check. obstacle says why the library's does not fit.
	check    []string
	obstacle string
	// checksBacklog reports that the check's last argument is to be the worker's queues.
	checksBacklog bool
	// wrapper goes before the worker's command, and options behind it.
	wrapper, options []string
	// needs is what the files cannot show.
	needs string
}

func (w *worker) isInCommand() bool { return len(w.line.words) > 0 }

var (
	// onlyMentions matches the programs that do not run what their arguments name.
	onlyMentions      = regexp.MustCompile(`^(echo|printf|cd|mkdir|rm|chown|chmod|gem)$`)
	startsCeleryNodes = regexp.MustCompile(`celery .*\bmulti (re)?start`)
)

// findWorker looks for a library's command. The last one counts. Without any, the worker has no library.
func (s *service) findWorker() *worker {
	found := &worker{service: s}
	var assignments, background []string
	hasStartedOne := false
	for _, line := range commandLines(s.Configuration) {
		if w := s.workerIn(line); w != nil {
			w.hasSibling = hasStartedOne
			hasStartedOne = hasStartedOne || !onlyMentions.MatchString(line.words[0])
			w.assign(slices.Concat(assignments, line.words[:w.program]))
			w.background = background
			found = w
		}
		hasStartedOne = hasStartedOne || startsCeleryNodes.MatchString(strings.Join(line.words, " "))
		if line.isInBackground {
			background = append(background, line.words...)
		}
		if line.setsVariables() {
			assignments = append(assignments, line.words...)
		}
	}
	return found
}

func (w *worker) assign(words []string) {
	w.assigned = map[string]string{}
	for _, word := range words {
		if name, value, _ := strings.Cut(word, "="); assignment.MatchString(word) {
			w.assigned[name] = w.expand(value, true)
		}
	}
}

// variable returns the value that the worker sees.
func (w *worker) variable(name string) string {
	return cmp.Or(w.assigned[name], w.service.variable(name))
}

func (s *service) workerIn(line commandLine) *worker {
	for n, word := range line.words {
		for _, library := range queueLibraries {
			verbs, isProgram := library.programs[path.Base(word)]
			args := arguments(slices.Clone(line.words[n+1:]))
			verb := slices.IndexFunc(args, func(arg string) bool { return slices.Contains(verbs, arg) })
			if verb >= 0 {
				args = slices.Delete(args, verb, verb+1)
			}
			isWorker := verb >= 0 || verbs == nil
			isUser := n > 0 && userSwitch.MatchString(line.words[n-1])
			if isProgram && isWorker && !isUser {
				return &worker{service: s, library: library, line: line, program: n, args: args}
			}
		}
	}
	return nil
}

func (s *service) readQueue(value any) {
	keys, isMapping := value.(map[string]any)
	if !isMapping {
		s.refuse(queueKey, "x-as.queue must be a mapping, such as {} or {names: [mail]}")
	}
	for _, key := range sortedKeys(keys) {
		if !slices.Contains(queueKeys, key) {
			s.refuse(at("x-as", "queue", key), "x-as.queue has no key %.80q%s", key,
				cmp.Or(manifest.Suggest(key, queueKeys), ": it has "+strings.Join(queueKeys, ", ")))
			return
		}
	}
	s.x.queue = keys
}

func (s *service) translateQueue() {
	c := s.Configuration
	c.Command = slices.Clone(c.Command) // the input keeps its own
	c.Args = slices.Clone(c.Args)
	w := s.findWorker()
	switch {
	case s.x.queue == nil:
		if w.library != nil && !s.Once && s.Group.BusyCheck == nil {
			s.UnusedLibrary = w.library.title
		}
	case s.Once:
		s.refuse(queueKey, "it runs once, so it cannot have x-as.queue")
	case w.chooseLibrary():
		w.library.read(w)
		w.refusePurge()
		w.addQueueRule(w.addQueueSource())
		w.addBusyCheck()
		w.protectStop()
		w.reserveMemory()
		w.warnOfBackground()
	}
}

// chooseLibrary reports whether the worker has one.
func (w *worker) chooseLibrary() bool {
	given := w.x.queue["library"]
	named := queueLibraries[strings.ToLower(fmt.Sprint(given))]
	choices := strings.Join(sortedKeys(queueLibraries), ", ")
	switch key := at("x-as", "queue", "library"); {
	case given == nil && w.library == nil:
		w.refuse(key, "its command shows no library of queues: set x-as.queue.library to one of %s", choices)
	case given != nil && named == nil:
		w.refuse(key, "x-as.queue.library must be one of %s; for another, use x-as.metricSources and x-as.rules", choices)
	case named != nil && w.library != nil && named != w.library:
		w.refuse(key, "x-as.queue.library says %s, but the command runs %s: remove the key", named.title, w.library.title)
	default:
		w.library = cmp.Or(named, w.library)
		return true
	}
	return false
}

var shellReference = regexp.MustCompile(`\$(\w+|\{[^}]*\})`)

// expand replaces the variables in a word of a script. It leaves a $ for each that it cannot or may not tell.
func (w *worker) expand(word string, withSecrets bool) string {
	if w.line.script == nil {
		return word
	}
	return shellReference.ReplaceAllStringFunc(word, func(reference string) string {
		name, otherwise, _ := strings.Cut(strings.Trim(reference, "${}"), ":-")
		mayBeSecret := w.Configuration.SecretEnv[name] != "" || w.assigned[name] != ""
		mayBeSetElsewhere := w.variable(name) == "" // by the image, or by a file that the script reads
		isUnfitForNames := mayBeSecret || mayBeSetElsewhere
		if isUnfitForNames && !withSecrets {
			return "$"
		}
		return cmp.Or(w.variable(name), otherwise, "$")
	})
}

// number returns 0 for a word that is none.
func (w *worker) number(word string) int {
	n, _ := strconv.Atoi(w.expand(word, true))
	return n
}

var anyOption = regexp.MustCompile(`(^|\s)-`)

// hidesOptions reports whether a variable of the script has options for the worker.
func (w *worker) hidesOptions() bool {
	return slices.ContainsFunc(w.args, func(word string) bool {
		return strings.HasPrefix(word, "$") && anyOption.MatchString(w.expand(word, true))
	})
}

// queueNames returns nil after a refusal.
func (w *worker) queueNames() (names []string) {
	key := at("x-as", "queue", "names")
	if given := w.x.queue["names"]; given != nil {
		for _, item := range listOf(given) {
			name, _ := item.(string)
			names = append(names, name)
		}
		if len(names) == 0 || slices.Contains(names, "") {
			w.refuse(key, "x-as.queue.names must be a list of queues, such as [default, mail]")
			return nil
		}
		isOmitted := func(name string) bool { return !strings.ContainsAny(name, "$`") && !slices.Contains(names, name) }
		if slices.ContainsFunc(w.splitNames(strings.Join(w.names, ",")), isOmitted) {
			w.refuse(key, "x-as.queue.names lacks a queue of the command, whose tasks would start no worker: add it, or remove the key")
			return nil
		}
		return sortedSet(names)
	}
	if len(w.names) == 0 && w.library.queueSetting != "" {
		w.refuse(key, "%s may name its queues: set x-as.queue.names to all of them, or else to [%s]", w.library.queueSetting, w.defaultName)
		return nil
	}
	names = w.splitNames(cmp.Or(strings.Join(w.names, ","), w.defaultName))
	if len(names) == 0 || !w.isInCommand() || strings.ContainsAny(strings.Join(names, ""), "$`") || w.hidesOptions() {
		w.refuse(key, "its command does not show its queues: set x-as.queue.names, such as [default, mail]")
		return nil
	}
	return sortedSet(names)
}

// splitNames splits a list at its commas, and at the spaces in its variables. It leaves out the excluded queues.
func (w *worker) splitNames(list string) (names []string) {
	list = shellReference.ReplaceAllStringFunc(list, func(reference string) string {
		value := w.expand(reference, false)
		if anyOption.MatchString(value) {
			return "$"
		}
		return strings.Join(strings.Fields(value), ",")
	})
	for name := range strings.SplitSeq(list, ",") {
		name = strings.TrimSpace(name)
		if name != "" && !slices.Contains(w.excluded, name) {
			names = append(names, name)
		}
	}
	return names
}

// termsFor repeats the terms for each queue, with its name in place of Q.
func termsFor(names, terms []string) (all []string) {
	for _, name := range names {
		for _, term := range terms {
			words := strings.Split(term, " ")
			key := strings.Replace(words[1], "Q", name, 1)
			words[1] = strconv.Quote(key)
			if !strings.ContainsAny(words[1], ` '\+`) {
				words[1] = key
			}
			all = append(all, strings.Join(words, " "))
		}
	}
	return all
}

// query counts the waiting, running and due tasks of the queues.
func (w *worker) query(names []string) string {
	terms := termsFor(names, slices.Concat(w.library.terms, w.dueTerms))
	return strings.Join(append(terms, w.library.sharedTerms...), " + ")
}

// ownQueues returns those of the rule's queues that the command names, or all if it names none of them.
func (w *worker) ownQueues(names []string) []string {
	named := w.splitNames(strings.Join(w.names, ","))
	own := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !slices.Contains(named, name) })
	if len(own) == 0 {
		return names
	}
	return own
}

// counter returns a query for one queue that the worker reads. It registers with each, so more would count a task twice.
func (w *worker) counter(names, terms []string) string {
	return strings.Join(termsFor(w.ownQueues(names)[:1], terms), " + ")
}

func (w *worker) addQueueRule(source string) {
	names := w.queueNames()
	if names == nil {
		return
	}
	if slices.ContainsFunc(w.Rules, func(r Rule) bool { return r.ID == queueRuleID }) {
		w.refuse(at("x-as", "rules"), "x-as.queue adds the rule %s: remove yours, or give it another name", queueRuleID)
		return
	}
	if w.checksBacklog {
		w.check = append(w.check, strings.Join(w.ownQueues(names), ","))
	}
	load := maps.Clone(w.x.queue)
	maps.DeleteFunc(load, func(key string, _ any) bool { return !slices.Contains(loadKeys, key) })
	load["metric"] = w.withFormula(map[string]any{"source": source, "query": w.query(names)})
	load["failed"] = w.counter(names, w.library.failed)
	load["ended"] = w.counter(names, w.library.ended)
	if load["perInstance"] == nil {
		concurrency := w.number(w.concurrency)
		load["perInstance"] = max(concurrency, 1)
		if concurrency < 1 {
			w.warn(queueKey, "its command does not show how many tasks it runs at a time; if more than 1, set x-as.queue.perInstance")
		}
	}
	if d := w.parseSpec(queueKey, ruleKind, map[string]any{"load": load}); d != nil {
		if err := w.addRule(queueRuleID, d.Spec); err != nil {
			w.refuse(queueKey, "x-as.queue: %v", err)
		}
	}
	if size := w.Group.GetMaxSize(); size > 0 && size == w.Group.GetMinSize() {
		w.warn(queueKey, "its size stays %d; to follow the queue, add group: {minSize: 0, maxSize: N} to x-as", size)
	}
	_, origin := w.findURL()
	w.QueueNote = strings.TrimSuffix(fmt.Sprintf("service %s follows the %s queue %s at %s, with perInstance %v; %s",
		w.Name, w.library.title, strings.Join(names, " + "), origin, load["perInstance"], w.needs), "; ")
}

// withFormula returns the metric of the rule: the queue's length, or the formula that has it as an input.
func (w *worker) withFormula(length map[string]any) map[string]any {
	formula, given := w.x.queue["formula"], w.x.queue["inputs"]
	if formula == nil && given == nil {
		return length
	}
	others, isMapping := given.(map[string]any)
	if formula == nil || given != nil && !isMapping || others[queueInput] != nil {
		w.refuse(at("x-as", "queue", "inputs"), "x-as.queue.inputs must be a mapping with the other inputs of x-as.queue.formula; "+
			"%s is the length of the queue", queueInput)
		return length
	}
	inputs := map[string]any{queueInput: length}
	maps.Copy(inputs, others)
	return map[string]any{"formula": formula, "inputs": inputs}
}

func (w *worker) maxBusyTime() time.Duration {
	return cmp.Or(w.Group.BusyCheck.GetMaxBusyTime().AsDuration(), autoscaling.DefaultMaxBusyTime)
}

func adviseBusyTime(seconds int) string {
	return fmt.Sprintf("to give its tasks that time, add busyCheck: {maxBusyTime: %ds} to x-as.group", seconds)
}

func (w *worker) hasOwnCheck() bool {
	check := w.Group.BusyCheck
	return len(check.GetCommand()) > 0 || check.GetHttp() != "" || check.GetMetric() != ""
}

// addBusyCheck completes x-as.group.busyCheck.
func (w *worker) addBusyCheck() {
	check := cmp.Or(w.Group.BusyCheck, &pb.BusyCheck{})
	switch {
	case w.hasOwnCheck():
	case w.obstacle != "":
		w.refuse(queueKey, "AS cannot tell when it is busy: %s; change that, or set x-as.group.busyCheck", w.obstacle)
	case w.check == nil:
		w.refuse(queueKey, "AS cannot tell when %s is busy: set x-as.group.busyCheck, as in docs/guide/workers.md", w.library.title)
	default:
		check.Command = w.check
		check.ReplaceSilent = true
		w.Group.BusyCheck = check
	}
}
