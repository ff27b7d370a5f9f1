package translate

import (
	"regexp"
	"slices"
	"strings"
)

var (
	purgeOption  = regexp.MustCompile(`\s--(purge|discard)(\s|$)`)
	purgeCommand = regexp.MustCompile(`\b(celery (.* )?purge|rq(\.cli)? empty|(redis|valkey)-cli (.* )?(?i:flushall|flushdb))( |$)`)
)

// refusePurge refuses a worker that empties its queue as it starts, since waiting tasks are what starts it.
func (w *worker) refusePurge() {
	if trueWord.MatchString(w.variable("CELERY_WORKER_PURGE")) {
		w.refuse(queueKey, "each scale-out could delete the waiting tasks: remove CELERY_WORKER_PURGE")
	}
	if slices.ContainsFunc(commandLines(w.Configuration), w.purges) {
		w.refuse(at("command"), "each scale-out could delete the waiting tasks: remove the purge, empty or flush from its command")
	}
}

func (w *worker) purges(line commandLine) bool {
	if len(line.words) == 0 || onlyMentions.MatchString(line.words[0]) {
		return false
	}
	text := w.expand(strings.Join(line.words, " "), true)
	if w.workerIn(line) != nil {
		return purgeOption.MatchString(text)
	}
	return purgeCommand.MatchString(text)
}
