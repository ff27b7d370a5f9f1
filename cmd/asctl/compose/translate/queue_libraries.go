package translate

import (
	"cmp"
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// queueLibrary describes a library of task queues on Redis.
type queueLibrary struct {
	title string
	// programs are the names of its commands. Each may need one of some words behind it to be a worker.
	programs map[string][]string
	// urlVariables are where it, or most programs that use it, have the URL of Redis.
	urlVariables []string
	// queueSetting is where a program can name queues without a sign of it in the command.
	queueSetting string
	// terms count the tasks of the queue Q. sharedTerms count further ones, of all queues of the database.
	terms, sharedTerms []string
	// memoryMiB is what the check and the wrapper need at most.
	memoryMiB int32
	// failed and ended are the terms of the rule's counters, if the broker has such counts.
	failed, ended []string
	// runsVariable is the code that runs the code of wrapperVariable.
	runsVariable string
	// read fills in what the command and the environment say.
	read func(w *worker)
}

const pythonRunsVariable = `import os; exec(os.environ["` + wrapperVariable + `"])`

var queueLibraries = map[string]*queueLibrary{
	"rq": {
		title: "RQ",
		programs: map[string][]string{
			"rq": {"worker", "worker-pool"}, "rq.cli": {"worker", "worker-pool"}, "rqworker": nil, "rqworker-pool": nil,
		},
		urlVariables: []string{"RQ_REDIS_URL", "REDIS_URL"},
		terms:        []string{"LLEN rq:queue:Q", "ZCARD rq:wip:Q"},
		memoryMiB:    4,
		failed:       []string{"HSUM rq:workers:Q failed_job_count"},
		ended:        []string{"HSUM rq:workers:Q failed_job_count", "HSUM rq:workers:Q successful_job_count"},
		runsVariable: pythonRunsVariable,
		read:         (*worker).readRQ,
	},
	"celery": {
		title:        "Celery",
		programs:     map[string][]string{"celery": {"worker"}},
		urlVariables: []string{"CELERY_BROKER_URL", "CELERY_BROKER", "BROKER_URL", "REDIS_URL"},
		terms:        []string{"LLEN Q", "LLEN Q\x06\x163", "LLEN Q\x06\x166", "LLEN Q\x06\x169"}, // one list for each priority
		queueSetting: "the setting task_queues",
		sharedTerms:  []string{"HLEN unacked"},
		memoryMiB:    96,
		runsVariable: pythonRunsVariable,
		read:         (*worker).readCelery,
	},
	"sidekiq": {
		title:        "Sidekiq",
		programs:     map[string][]string{"sidekiq": nil},
		urlVariables: []string{"SIDEKIQ_REDIS_URL", "REDIS_URL"},
		terms:        []string{"LLEN queue:Q"},
		queueSetting: "config/sidekiq.yml",
		sharedTerms:  []string{"HSUM processes busy", "ZDUE schedule", "ZDUE retry"},
		memoryMiB:    32,
		failed:       []string{"GET stat:failed"},
		ended:        []string{"GET stat:processed"},
		runsVariable: `eval(ENV.fetch("` + wrapperVariable + `", ""))`,
		read:         (*worker).readSidekiq,
	},
	"bullmq": {
		title:        "BullMQ",
		urlVariables: []string{"REDIS_URL"},
		terms:        []string{"LLEN bull:Q:wait", "ZCARD bull:Q:prioritized", "LLEN bull:Q:active", "ZDUE bull:Q:delayed 4096000"},
		read:         func(w *worker) { w.needs = "the program must call worker.close() on SIGTERM" },
	},
}

// The scripts need only sh and tr, and the worker's own Python or Ruby. A check answers only if it has seen a worker.
var (
	//go:embed scripts/rq.sh
	rqProcesses string
	//go:embed scripts/stopped.sh
	stoppedCheck string
	//go:embed scripts/python.sh
	pythonLauncher string
	//go:embed scripts/parents.sh
	parentsCheck string
	//go:embed scripts/ruby.sh
	rubyLauncher string
	//go:embed scripts/program.py
	pythonProgram string
	//go:embed scripts/counts.py
	pythonCounts string
	//go:embed scripts/counts.sh
	countsCheck string
	//go:embed scripts/rq-stop.py
	rqChanges string
	//go:embed scripts/celery-count.py
	celeryChanges string
	//go:embed scripts/sidekiq-count.rb
	sidekiqCounting string
	//go:embed scripts/celery-stop.py
	celeryStop string
	//go:embed scripts/celery.py
	celeryControl string
	//go:embed scripts/celery-check.py
	celeryQuestions string
	//go:embed scripts/sidekiq.sh
	sidekiqProcesses string
	//go:embed scripts/sidekiq.rb
	sidekiqHeartbeat string
	//go:embed scripts/celery.sh
	celeryProcesses string

	rqStop         = pythonProgram + pythonCounts + rqChanges
	celeryCounting = pythonProgram + pythonCounts + celeryChanges

	rqCheck      = stoppedCheck + countsCheck + rqProcesses
	sidekiqCheck = stoppedCheck + countsCheck + parentsCheck + sidekiqProcesses
	celeryCheck  = celeryControl + celeryQuestions
	// byAnswer runs a program that prints busy or idle. Python and its launchers exit with 1 after any error.
	byAnswer = stoppedCheck + countsCheck + celeryProcesses
)

// hostProgram matches the programs that take a library's command as an argument, and run it in their own process.
var hostProgram = regexp.MustCompile(`(^|/)(python[\d.]*|manage\.py|django-admin|flask)$`)

// pythonWrapper runs the code in place of the worker. It ends before the first task if the image would defeat that.
func pythonWrapper(code string) []string {
	return []string{"sh", "-c", parentsCheck + "check_parents $$\n" + pythonLauncher, "sh", code}
}

func celeryStopOf(node string) string {
	return fmt.Sprintf("node = %q\ncontrol = r'''%s'''\ncounting = r'''%s'''\n%s", node, celeryControl, celeryCounting, celeryStop)
}

// start returns the index of the word that starts the worker: its program, or the one that runs that.
func (w *worker) start() int {
	if n := slices.IndexFunc(w.line.words[:w.program], hostProgram.MatchString); n >= 0 {
		return n
	}
	return w.program
}

// rqSwitches returns the options that take no value. Django has its own, and its -v takes one.
func (w *worker) rqSwitches() []string {
	switches := []string{"--", "-b", "--burst", "--verbose", "-q", "--quiet", "-s", "--with-scheduler",
		"-d", "--disable-default-exception-handler", "--disable-job-desc-logging",
		"--skip-checks", "--traceback", "--no-color", "--force-color"}
	isDjango := w.start() < w.program && strings.HasPrefix(w.line.words[w.program], "rqworker")
	if isDjango {
		return switches
	}
	return append(switches, "-v")
}

func (w *worker) readRQ() {
	w.args = w.args.splitSwitches("bdqsv")
	w.url = w.args.value("-u", "--url")
	w.names = w.args.operands(w.rqSwitches()...)
	if strings.Contains(w.expand(strings.Join(w.names, " "), false), ",") {
		w.refuse(at("command"), "RQ takes a list with commas for the name of one queue: put spaces between the queues")
	}
	hasSettings := cmp.Or(w.args.value("-c", "--config"), w.variable("RQ_CONFIG")) != ""
	if !hasSettings {
		w.defaultName = "default"
	}
	w.concurrency = "1"
	isPool := arguments(w.line.words).has("worker-pool", "rqworker-pool")
	if isPool {
		w.concurrency = cmp.Or(w.args.value("-n", "--num-workers"), "1")
	}
	if name := w.args.value("-n", "--name"); !isPool && name != "" && !strings.Contains(w.expand(name, true), "$") {
		w.warn(at("command"), "RQ starts no second worker with the same --name, not even in a deploy: remove that option")
	}
	if w.args.has("-b", "--burst") && !w.Group.GetSingleUse() {
		w.warn(at("command"), "with --burst, a worker ends when its queue is empty, which counts as a crash: remove that option")
	}
	for _, limit := range []string{"--max-jobs", "--max-idle-time"} {
		if w.args.value(limit) != "" && !w.Group.GetSingleUse() {
			w.warn(at("command"), "with %s, a worker ends by itself, which counts as a crash and can roll a deploy back: "+
				"remove that option, or set x-as.group.singleUse", limit)
		}
	}
	schedules := w.args.has("-s", "--with-scheduler")
	if !schedules && !isPool {
		w.needs = "delayed tasks and timed retries need --with-scheduler"
	}
	maySchedule := schedules || isPool || !w.isInCommand() || w.hidesOptions()
	if maySchedule { // or a due task would keep an idle worker for ever
		w.dueTerms = []string{"ZDUE rq:scheduled:Q"}
	}
	class := cmp.Or(w.args.value("-w", "--worker-class"), w.variable("RQ_WORKER_CLASS"))
	if !slices.Contains([]string{"", "rq.Worker", "rq.worker.Worker"}, class) {
		w.obstacle = "its worker class may not fork for each task"
		w.unsafe("AS does not know how its worker class stops: use the default one")
		return
	}
	w.check = []string{"sh", "-c", rqCheck}
	w.wrapper = pythonWrapper(rqStop)
}

// trueWord matches the values with which an environment variable sets a switch of Celery.
var trueWord = regexp.MustCompile(`(?i)^(1|t|true|y|yes|on)$`)

var spacedComma = regexp.MustCompile(`\s,|,\s`)

func (w *worker) readCelery() {
	w.args = w.args.splitSwitches("BE")
	w.url = cmp.Or(w.variable("CELERY_BROKER_READ_URL"), w.args.value("-b", "--broker"))
	if queues := w.args.value("-Q", "--queues"); queues != "" {
		w.names = []string{queues}
		if spacedComma.MatchString(w.expand(queues, true)) {
			w.refuse(at("command"), "Celery takes a space beside a comma for a part of a queue's name: remove the spaces from -Q")
		}
	}
	if queues := w.expand(w.args.value("-X", "--exclude-queues"), false); !strings.ContainsAny(queues, "$`") {
		w.excluded = strings.Split(queues, ",")
	}
	if w.args.has("-D", "--detach") && w.line.isLast {
		w.refuse(at("command"), "its container would end as soon as the worker has left for the background: remove --detach or -D")
	}
	w.defaultName = "celery"
	most, _, _ := strings.Cut(w.args.value("--autoscale"), ",")
	w.concurrency = cmp.Or(most, w.args.value("-c", "--concurrency"), w.variable("CELERY_WORKER_CONCURRENCY"))
	if w.args.value("-P", "--pool") == "solo" {
		w.concurrency = "1"
		w.obstacle = "the pool solo answers nothing during a task"
		w.unsafe("a stop cuts the task of the pool solo: write -P threads -c 1")
	}
	w.needs = "the program must set task_acks_late = True, and should set worker_prefetch_multiplier = 1; " +
		"a delayed task counts as a running one"
	isSingle := w.Group.GetMinSize() == 1 && w.Group.GetMaxSize() == 1
	runsBeat := w.args.has("-B", "--beat") || trueWord.MatchString(w.variable("CELERY_WORKER_BEAT")) || w.background.has("beat")
	if runsBeat && !isSingle {
		w.refuse(at("command"), "with beat, each worker sends the periodic tasks, and at size 0 none does: give beat a service of its own")
	}
	node := cmp.Or(w.args.value("-n", "--hostname"), "%h")
	name, host, hasName := strings.Cut(node, "@")
	if !hasName {
		name = ""
		host = node
	}
	node = cmp.Or(name, "celery") + "@" + cmp.Or(host, "%h")
	hasHost := strings.Contains(node, "%h") || strings.Contains(node, "%n")
	isUnique := hasHost && w.compose.Hostname == ""
	if !isUnique || strings.Contains(node, "$") {
		w.obstacle = "its Celery nodes need names of their own, such as -n mail@%h without the key hostname"
		w.unsafe(w.obstacle)
		return
	}
	w.check = []string{"sh", "-c", byAnswer, "sh", "-c", celeryCheck, node}
	w.checksBacklog = true
	w.wrapper = pythonWrapper(celeryStopOf(node))
}

func (w *worker) readSidekiq() {
	w.url = w.variable(w.variable("REDIS_PROVIDER"))
	for _, weighted := range w.args.values("-q", "--queue") {
		name, _, _ := strings.Cut(weighted, ",")
		w.names = append(w.names, name)
	}
	w.concurrency = cmp.Or(w.args.value("-c", "--concurrency"), w.variable("RAILS_MAX_THREADS"))
	w.defaultName = "default"
	if w.args.value("-C", "--config") == "" {
		w.concurrency = cmp.Or(w.concurrency, "5")
	}
	if w.Group.GetMinSize() == 0 {
		w.warn(queueKey, "at size 0, nothing sends the periodic jobs of sidekiq-cron or sidekiq-scheduler: if it has any, set minSize: 1")
	}
	w.check = []string{"sh", "-c", sidekiqCheck, "sh", sidekiqHeartbeat, "parents"}
	if !w.hasOwnCheck() && runsAnyCommand(w.line.words[:w.start()]) { // it only counts, so no worker is refused for it
		w.wrapper = []string{"sh", "-c", rubyLauncher, "sh", sidekiqCounting}
	}
	if w.compose.Hostname != "" {
		w.Configuration.Env["AS_SHARED_HOSTNAME"] = "1"
	}
	limit := int(max(w.maxBusyTime(), w.Configuration.StopTimeout.AsDuration()).Seconds())
	switch given := w.args.value("-t", "--timeout"); {
	case w.stopsItself():
		w.check = []string{"sh", "-c", sidekiqCheck, "sh", sidekiqHeartbeat}
		w.needs = fmt.Sprintf("the program must start Sidekiq with --timeout %d", limit)
	case given == "":
		w.options = []string{"--timeout", fmt.Sprint(limit)}
	case w.number(given) < limit:
		w.unsafe("Sidekiq cuts its tasks after its --timeout, which is below maxBusyTime or stop_grace_period: remove that option")
	case w.number(given) > limit:
		w.warn(at("command"), "AS kills a busy worker %ds after its stop signal, before Sidekiq's --timeout: %s",
			limit, adviseBusyTime(w.number(given)))
	}
}
