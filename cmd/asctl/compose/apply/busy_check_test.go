package apply_test

import "testing"

func TestOnlyTheCheckOfAQueueReplacesSilentWorkers(t *testing.T) {
	for _, hasLevel7 := range []bool{false, true} {
		w := newWorld(t)
		w.HasLevel6 = true
		w.HasLevel7 = hasLevel7
		p := w.plan(`redis: {image: redis},
		jobs: {image: a, command: rq worker, x-as: {queue: {url: "redis://redis"}}},
		own: {image: a, command: rq worker, x-as: {queue: {url: "redis://redis"}, group: {busyCheck: {command: [busy]}}}}`)
		if got := p.Turn("jobs").Group.BusyCheck.ReplaceSilent; got != hasLevel7 {
			t.Errorf("at level 7: %t, replaceSilent is %t", hasLevel7, got)
		}
		if p.Turn("own").Group.BusyCheck.ReplaceSilent {
			t.Error("a user's check has replaceSilent")
		}
	}
}
