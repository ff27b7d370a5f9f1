package docker

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

// serverScript listens after its initialization, and leaves a trace of a clean stop.
const serverScript = `trap 'echo stopped >>/db/file; exit' TERM
httpd -p 127.0.0.1:81; sleep 0.5; echo $PASSWORD $(ls /sys/class/net | grep eth) >/db/file; touch /other/file
httpd -p 80; sleep 1000 & wait`

func restoreOf(volumes ...providers.RestoredVolume) providers.VolumeRestore {
	return providers.VolumeRestore{Host: testHost, Volumes: volumes, BackupSuffix: "-before"}
}

func (r *backupRig) restore(volumes ...providers.RestoredVolume) error {
	return r.p.RestoreVolumes(r.Context(), fence(1), r.settings, restoreOf(volumes...))
}

// restored is restore, after which the volumes are in use.
func (r *backupRig) restored(volumes ...providers.RestoredVolume) {
	r.Helper()
	succeed(r.T, r.restore(volumes...))
	for _, v := range volumes {
		succeed(r.T, r.p.MarkVolume(r.Context(), fence(1), testHost, v.Name, ""))
	}
}

func (r *backupRig) undo(volumes ...providers.RestoredVolume) {
	r.Helper()
	for range 2 {
		succeed(r.T, r.p.UndoRestore(r.Context(), fence(1), restoreOf(volumes...)))
	}
}

// backupOf returns a snapshot of a volume that the script has filled.
func (r *backupRig) backupOf(script string) string {
	r.inVolume("source", script)
	defer r.removeVolume("source")
	return r.save(providers.SaveRequest{Time: time.Now(), Volume: "source", Cold: true}).ID
}

func (r *backupRig) wantOutput(volume, script, want string) {
	r.Helper()
	if got := r.inVolume(volume, script); got != want {
		r.Errorf("%s in %s: %q, want %q", script, volume, got, want)
	}
}

// wantVolumes takes the names of all volumes, each with its mark after a space if it has one.
func (r *backupRig) wantVolumes(want ...string) {
	r.Helper()
	got := r.volumesLike(anonymousName.MatchString)
	for _, v := range r.list(providers.VolumeQuery{}) {
		got = append(got, strings.TrimSpace(v.Name+" "+string(v.Mark)))
	}
	if !slices.Equal(got, want) {
		r.Errorf("volumes %q, want %q", got, want)
	}
}

func (r *backupRig) dumpInto(snapshot, server, load string) providers.RestoredVolume {
	writer := r.script(server, "db:/db", "other:/other")
	return providers.RestoredVolume{Name: "db", Snapshot: snapshot, Writer: &writer, Path: "/db", LoadPath: "/db", Load: []string{"sh", "-c", load}}
}

func TestFilesAndADumpAreRestored(t *testing.T) {
	tier.Real(t)
	r := newBackupRig(t, sharedDaemon(t))
	const describe = "stat -c '%N %u:%g %a %h %Y' . *; cat file"
	want := r.inVolume("data", "echo saved >file; ln file hard; ln -s file soft; mkdir empty; chown 70:71 . file; "+
		"chmod 4750 file; chmod 710 .; "+describe)
	files := r.save(providers.SaveRequest{Time: time.Now(), Volume: "data"})
	dump := r.save(dumpOf(r.idleMachine(), "echo rows"))
	r.inVolume("data", "echo later >file; touch extra; chown 0 .")

	r.restored(providers.RestoredVolume{Name: "data", Snapshot: files.ID}, r.dumpInto(dump.ID, serverScript, "cat >>/db/file"))
	r.wantVolumes("data", "data-before", "db")
	r.wantOutput("data", describe, want)
	r.wantOutput("data-before", "cat file", "later\n")
	r.wantOutput("db", "cat file", "hunter2-hunter2\nrows\nstopped\n")
}

func TestRestores(t *testing.T) {
	tier.Soak(t, "repository")
	runBackupTests(t, map[string]func(*backupRig){
		"an interrupted restore keeps the old data": survivesInterruptions,
		"what cannot work changes nothing":          checksBeforeRestore,
		"a failed load is named and undone":         undoesFailedLoads,
		"kept volumes reach their paths":            restoresKeptVolumes,
		"an outer volume keeps its inner one":       restoresOuterVolume,
		"an outdated copy keeps its mark":           keepsReplacedMark,
		"a trial blames only the backup":            judgesTrials,
		"a trial disturbs and leaves nothing":       isolatesTrials,
		"the kernel kills restic before a database": scoresRestic,
	})
}

func scoresRestic(r *backupRig) {
	stream, writer := io.Pipe()
	ended := make(chan error, 1)
	go func() { ended <- r.saveError(streamOf(stream)) }()
	_, err := io.WriteString(writer, "rows") // which returns when restic runs
	succeed(r.T, err)
	if score := r.shell(r.containers(copierPrefix)[0], "cat /proc/1/oom_score_adj"); score != "900\n" {
		r.Errorf("its score is %s", score)
	}
	succeed(r.T, errors.Join(writer.Close(), <-ended))
}

func survivesInterruptions(r *backupRig) {
	id := r.backupOf("echo saved >file")
	volumes := []providers.RestoredVolume{{Name: "data", Snapshot: id}, {Name: "new", Snapshot: id}}
	r.inVolume("data", "echo old >file")
	// interrupt ends a call when it has written so many entries.
	interrupt := func(entries int, call func(context.Context)) {
		count := func() int { return len(r.volumesLike(markEntryName.MatchString)) }
		ctx, cancel := context.WithCancel(r.Context())
		last := count() + entries
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			defer cancel()
			call(ctx)
		}()
		for ctx.Err() == nil && count() < last {
			time.Sleep(5 * time.Millisecond)
		}
		cancel()
		<-ended
		time.Sleep(300 * time.Millisecond) // for the engine to finish the last request
	}
	restore := func(ctx context.Context) { r.p.RestoreVolumes(ctx, fence(1), r.settings, restoreOf(volumes...)) }
	for entries := 1; entries <= 9; entries++ {
		interrupt(entries, restore)
		interrupt(1+entries%3, func(ctx context.Context) { r.p.UndoRestore(ctx, fence(1), restoreOf(volumes...)) })
		r.undo(volumes...)
		r.wantVolumes("data")
		r.wantOutput("data", "cat file", "old\n")
	}
	interrupt(7, restore)
	for range 2 {
		r.restored(volumes...)
		r.wantOutput("data", "cat file", "saved\n")
		r.wantOutput("data-before", "cat file", "old\n")
	}
	succeed(r.T, r.p.UndoRestore(r.Context(), fence(2), restoreOf(volumes...)))
	r.fails(r.restore(volumes...), providers.StaleEpoch)
	r.wantOutput("data", "cat file", "old\n")
}

func checksBeforeRestore(r *backupRig) {
	files := providers.RestoredVolume{Name: "data", Snapshot: r.backupOf("true")}
	m := r.idleMachine("data:/data")
	r.fails(r.restore(files), providers.Conflict, "mounts volume data")
	r.undo(files)
	r.remove(m)
	r.fails(r.restore(providers.RestoredVolume{Name: "data", Snapshot: strings.Repeat("ab", 32)}), providers.Failed, "no such backup")
	r.fails(r.restore(providers.RestoredVolume{Name: "data", Snapshot: r.saveText("rows")}), providers.InvalidConfiguration, "/volume")
	r.wantVolumes("data")
	r.restored(files)
}

func undoesFailedLoads(r *backupRig) {
	id := r.save(streamOf(io.LimitReader(rand.Reader, 20<<20))).ID
	r.inVolume("db", "echo old >file")
	try := func(server, load string, words ...string) {
		r.Helper()
		r.fails(r.restore(r.dumpInto(id, server, load)), providers.Failed, words...)
	}
	try("echo error: $PASSWORD is weak; exit 4", "cat", "server exited with code 4", "*** is weak")
	try(serverScript, "echo error: $PASSWORD is wrong >&2; exit 3", "code 3", "*** is wrong")
	try(serverScript, "head -c 100000", "before the end")
	try(serverScript, "head -c 100000; sleep 2; exit 6", "code 6")
	try(strings.Replace(serverScript, "exit", "exit 5", 1), "cat >/dev/null", "did not stop cleanly")
	hidden := r.dumpInto(id, serverScript, "cat")
	hidden.Writer.Image = r.d.build(r.T, "VOLUME /db/pg")
	hidden.LoadPath = "/db/pg/data"
	r.fails(r.restore(hidden), providers.InvalidConfiguration, "/db/pg/data")
	r.damage("data/*/*")
	try(serverScript, "cat", "damaged")
	r.undo(r.dumpInto(id, "", ""))
	r.wantVolumes("db")
	r.wantOutput("db", "cat file", "old\n")
}

func restoresKeptVolumes(r *backupRig) {
	image := r.d.build(r.T, "VOLUME /data/pg")
	id := r.backupOf("printf saved >rows")
	for _, named := range [][]string{nil, {"data:/data"}} {
		next := func() providers.MachineSpec { return r.spec(image, named...) }
		kept := func(name string) providers.RestoredVolume {
			return providers.RestoredVolume{Name: name, Snapshot: id, Writer: new(next()), Path: "/data/pg"}
		}
		succeed(r.T, r.d.Empty())
		r.restored(kept(newKeptName("web")))
		r.wantLast("test", "web kept:/data/pg")
		r.finds(next(), pgRows, "saved")

		succeed(r.T, r.d.Empty())
		r.ran(next(), pgRows, "old")
		before := r.onlyKept()
		for _, name := range []string{before.Name, strings.Repeat("ab", 32)} {
			r.restored(kept(name))
			r.finds(next(), pgRows, "saved")
			r.undo(kept(name))
			r.finds(next(), pgRows, "old")
			if after := r.onlyKept(); after != before {
				r.Errorf("kept volume %+v, was %+v", after, before)
			}
		}
	}
}

func restoresOuterVolume(r *backupRig) {
	writer := r.spec(r.d.build(r.T, "VOLUME /data/pg"), "data:/data")
	outer := providers.RestoredVolume{Name: "data", Snapshot: r.backupOf("mkdir pg; printf saved >rows"), Writer: &writer, Path: "/data"}
	inner := providers.RestoredVolume{Name: newKeptName("web"), Snapshot: outer.Snapshot, Writer: &writer, Path: "/data/pg"}
	check := func() {
		r.Helper()
		r.wantLast("test", "web data:/data", "web kept:/data/pg")
		r.finds(r.ordinary(testImage, "data:/mnt:ro"), "/mnt/pg/rows", "saved")
	}
	r.restored(inner, outer)
	check()
	again := restoreOf(outer)
	again.BackupSuffix = "-again"
	succeed(r.T, r.p.RestoreVolumes(r.Context(), fence(1), r.settings, again))
	succeed(r.T, r.p.MarkVolume(r.Context(), fence(1), testHost, "data", ""))
	check()
	succeed(r.T, r.p.UndoRestore(r.Context(), fence(1), again))
	check()

	succeed(r.T, r.d.Empty())
	writer.Exclusive = false
	r.restored(inner, outer)
	r.finds(writer, pgRows, "saved")
}

func keepsReplacedMark(r *backupRig) {
	v := providers.RestoredVolume{Name: "data", Snapshot: r.backupOf("seq 1000 >file")}
	r.inVolume("data", "echo outdated >file")
	succeed(r.T, r.p.MarkVolume(r.Context(), fence(1), testHost, "data", providers.VolumeReplaced))
	r.fails(r.saveError(providers.SaveRequest{Volume: "data"}), providers.InvalidConfiguration, "marked")
	r.damage("data/*/*")
	r.fails(r.restore(v), providers.Failed, "damaged")
	succeed(r.T, r.p.DiscardCopy(r.Context(), fence(1), testHost, "data"))
	r.undo(v)
	r.wantVolumes("data " + string(providers.VolumeReplaced))
	r.wantOutput("data", "cat file", "outdated\n")
}

func TestARestoreThatFillsTheDiskIsUndone(t *testing.T) {
	tier.Soak(t, "repository")
	d := startDaemon(t, dockertest.NewSmall)
	defer d.Close()
	succeed(t, exec.Command("mount", "-o", "remount,size=150m", d.Path("data")).Run()) // for restic's image
	r := newBackupRig(t, d)
	v := providers.RestoredVolume{Name: "data", Snapshot: r.backupOf("yes | head -c 80M >file")}
	r.inVolume("data", "echo old >file")
	r.inVolume("filler", "head -c 80M /dev/zero >file")
	endsTrialsBeforeTheDiskIsFull(r)
	r.fails(r.restore(v), providers.Failed, "no space left")
	r.undo(v)
	r.wantVolumes("data", "filler")
	r.wantOutput("data", "cat file", "old\n")
}
