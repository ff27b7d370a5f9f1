package docker

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

func (r *backupRig) try(ctx context.Context, v providers.RestoredVolume, neededBytes int64) error {
	return r.p.TryRestore(ctx, fence(1), r.settings, providers.RestoreTrial{Host: testHost, Volume: v, NeededBytes: neededBytes})
}

func (r *backupRig) failsTrial(v providers.RestoredVolume, isBackupsFault bool, words string) {
	r.Helper()
	err := r.try(r.Context(), v, 0)
	if err == nil || errors.As(err, &providers.NotRestorable{}) != isBackupsFault || !strings.Contains(err.Error(), words) {
		r.Errorf("%T %[1]v, want %q, and NotRestorable: %t", err, words, isBackupsFault)
	}
}

func (r *backupRig) awaitNoScratch() {
	r.Helper()
	r.await("no scratch volume is left", func() bool { return len(r.volumesLike(anonymousName.MatchString)) == 0 })
}

func judgesTrials(r *backupRig) {
	files := providers.RestoredVolume{Name: "db", Snapshot: r.backupOf("seq 1000 >file")}
	id := r.saveText("rows")
	succeed(r.T, r.try(r.Context(), files, 1))
	var skipped []string
	dump := r.dumpInto(id, serverScript, `grep -q rows && printf "one $PASSWORD\ntwo" >&2`)
	dump.Skipped = func(line string) { skipped = append(skipped, line) }
	succeed(r.T, r.try(r.Context(), dump, 1))
	if !slices.Equal(skipped, []string{"one ***", "two"}) {
		r.Errorf("skipped %q", skipped)
	}
	full := r.dumpInto(id, serverScript, "cat; echo ERROR: could not extend file: No space left on device >&2")
	full.Skipped = dump.Skipped
	r.failsTrial(full, false, "No space left")
	r.failsTrial(r.dumpInto(id, serverScript, "echo ERROR: no function >&2; exit 3"), true, "ERROR: no function")
	r.failsTrial(r.dumpInto(id, serverScript, "kill -9 $$"), false, "code 137")
	r.damage("data/*/*")
	r.failsTrial(files, true, "damaged")
	r.settings.Password = "another one"
	r.failsTrial(dump, false, "wrong password")
	r.awaitNoScratch()
	r.wantVolumes()
}

func isolatesTrials(r *backupRig) {
	r.inVolume("db", "echo live >file")
	dump := r.dumpInto(r.saveText("rows"), serverScript, "cat >/db/loaded; sleep 1000")
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	ended := make(chan error, 1)
	go func() { ended <- r.try(ctx, dump, 0) }()
	r.await("the loader exists", func() bool { return len(r.containers(trialPrefix)) == 1 })
	running := loader{engine: r.engine(), name: r.containers(trialPrefix)[0]}
	r.await("the dump is loaded", func() bool {
		return running.checkRuns(ctx) == nil && r.shell(running.name, "cat /db/loaded || true") == "rows"
	})
	for _, name := range r.containers(copierPrefix) {
		if score := r.shell(name, "cat /proc/1/oom_score_adj"); score != "1000\n" {
			r.Errorf("%s has the OOM score %s", name, score)
		}
	}
	if listed := r.list(providers.VolumeQuery{}); len(listed) != 1 || len(listed[0].Users) > 0 {
		r.Errorf("volumes %+v", listed)
	}
	saved := r.save(providers.SaveRequest{Volume: "db", Cold: true})
	r.restored(providers.RestoredVolume{Name: "db", Snapshot: saved.ID})
	r.wantOutput("db", "cat *", "live\n")

	abandoned := loader{engine: r.engine(), name: trialLoaderOf("of-a-dead-leader"), volume: dump, isTrial: true}
	succeed(r.T, abandoned.create(ctx, fence(1)))
	r.engine().sweepLeftovers(ctx)
	if left := r.containers(trialPrefix); !slices.Equal(left, []string{running.name}) {
		r.Errorf("a sweep leaves %q, want %s", left, running.name)
	}
	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		r.Errorf("the trial ends with %v", err)
	}
	r.awaitNoScratch()
}

// endsTrialsBeforeTheDiskIsFull needs a small disk.
func endsTrialsBeforeTheDiskIsFull(r *backupRig) {
	growing := r.dumpInto(r.saveText("rows"), serverScript, "while head -c 500000 /dev/zero >>/db/file; do sleep 0.1; done; exit 1")
	r.fails(r.try(r.Context(), growing, 1<<30), providers.OutOfCapacity, "1039 MiB are needed")
	err := r.try(r.Context(), growing, 1<<20)
	r.fails(err, providers.OutOfCapacity, " 15 MiB are needed")
	if strings.Contains(err.Error(), ": 0 MiB") {
		r.Error("the disk was full")
	}
	r.awaitNoScratch()

	r.stopsUnwatched("sleep 1000", true)
	r.stopsUnwatched("while head -c 500000 /dev/zero >>/db/file; do sleep 0.1; done", false)
	r.awaitNoScratch()
}

// stopsUnwatched runs a loader that no node measures or removes. Its server does the work, and never listens.
func (r *backupRig) stopsUnwatched(work string, disconnects bool) {
	v := r.dumpInto("", "trap exit TERM; ("+work+"; echo full) & while :; do sleep 0.1; done", "")
	l := loader{engine: r.engine(), name: loaderPrefix + "unwatched", volume: v, isTrial: true}
	succeed(r.T, l.create(r.Context(), fence(1)))
	defer l.engine.closeCopier(r.Context(), l.name)
	connected, disconnect := context.WithCancel(r.Context())
	defer disconnect()
	_, err := l.engine.client().ContainerStart(connected, l.name, client.ContainerStartOptions{})
	succeed(r.T, err)
	go func() { _ = l.run(connected, nil, nil) }()
	if disconnects {
		r.await("the guard runs", func() bool { return strings.Contains(r.shell(l.name, "cat /proc/[0-9]*/cmdline || true"), "lease=") })
		disconnect()
	}
	r.await("the loader stops", func() bool { return l.checkRuns(r.Context()) != nil })
	if exit := l.checkRuns(r.Context()); strings.Contains(exit.Error(), "full") {
		r.Error(exit)
	}
}
