package apply_test

import "testing"

func TestOnlyTheCheckOfAQueueReplacesSilentWorkers(t *testing.T) {
	w := newWorld(t)
	p := w.plan(`redis: {image: redis},
		jobs: {image: a, command: rq worker, x-as: {queue: {url: "redis://redis"}}},
		own: {image: a, command: rq worker, x-as: {queue: {url: "redis://redis"}, group: {busyCheck: {command: [busy]}}}}`)
	if !p.Turn("jobs").Group.BusyCheck.ReplaceSilent {
		t.Error("the check of the queue lacks replaceSilent")
	}
	if p.Turn("own").Group.BusyCheck.ReplaceSilent {
		t.Error("a user's check has replaceSilent")
	}
}
