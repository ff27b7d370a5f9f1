package keeper

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/dumps"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// maxBackupLog is how much of the end of a backup's log is kept.
const maxBackupLog = 32 << 10

// backupJob is one leader's attempt at the job of a backup.
type backupJob struct {
	backupWriter
	backups.Run
	record   *autoscaling.Instance // as it was at the start
	progress atomic.Value          // a note.Note
	log      backupLog
	cold     []backups.Volume // those that need a stop
}

func newBackupJob(t *Term, j *autoscaling.Instance) *backupJob {
	b := &backupJob{backupWriter: backupWriter{t: t}, Run: backups.Run{Group: j.Group, ID: j.ID}, record: j}
	b.progress.Store(j.StatusReason)
	return b
}

// run returns when the job has its result, or the term has ended.
func (b *backupJob) run(ctx context.Context) error {
	calling, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		defer cancel()
		b.watch(calling)
	})
	failure := b.t.masker().Failure(b.record, b.saveAll(calling))
	cancel()
	watching.Wait()
	if ctx.Err() != nil {
		return ctx.Err() // the next leader repeats it
	}
	b.keepLog(ctx, failure)
	if err := b.t.record(ctx, func(tx *fsm.Tx) { b.End(tx, failure) }); err != nil {
		return err
	}
	if failure != nil && len(b.expired) == 0 {
		return nil
	}
	return b.removeOld(ctx)
}

// watch records the progress, and returns when something else has ended the job.
func (b *backupJob) watch(ctx context.Context) {
	var recorded time.Time
	for providers.Pause(ctx, moveInterval) == nil {
		j := b.Job(b.t.State.View().Reader)
		if j == nil {
			return
		}
		progress, _ := b.progress.Load().(note.Note)
		if progress != j.StatusReason && time.Since(recorded) >= moveProgressInterval {
			recorded = time.Now()
			_ = b.t.record(ctx, func(tx *fsm.Tx) { b.Progress(tx, progress) }) // the next one makes up for it
		}
	}
}

// saveAll goes on after a volume that fails, and returns the first error.
func (b *backupJob) saveAll(ctx context.Context) (failure error) {
	defer recovered(&failure)
	if err := b.t.Write(ctx, b.Begin); err != nil {
		return err
	}
	if err := b.list(ctx); err != nil {
		return err
	}
	cold, live, err := b.Volumes(b.t.State.View().Reader)
	if err != nil {
		return err
	}
	b.cold = cold
	if len(cold) > 0 {
		failure = b.saveStopped(ctx, cold)
	}
	for _, v := range live {
		s, err := b.pass(ctx, v, false)
		if err == nil {
			err = b.keep(ctx, v, s)
		}
		failure = cmp.Or(failure, err)
	}
	return failure
}

func (b *backupJob) list(ctx context.Context) (err error) {
	b.repository, err = b.t.Repository.open(b.t.Fence, b.record.Provider, b.record.Job.Host)
	if err != nil {
		return err
	}
	if isStopping := b.record.Job.Backup.StopDeadline != 0; isStopping { // so it does not wait out a busy bucket
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, b.t.CallTimeout)
		defer cancel()
	}
	listed, err := listSnapshots(ctx, b.repository)
	b.catalog = listed.Filed(b.t.State.View().Reader, b.t.Now())
	return err
}

// pass reads a volume or its dump into a snapshot.
func (b *backupJob) pass(ctx context.Context, v backups.Volume, isCold bool) (backups.Snapshot, error) {
	s := v.NewSnapshot(b.t.State.View().Reader, b.cold, b.hasSecret)
	if asked := b.record.Job.Backup; asked.Accept && slices.Contains(asked.Keys, v.Key) { // a stop also saves others
		s.Accepted = true
	}
	request := providers.SaveRequest{
		Log: &b.log, Progress: func(bytes int64) { b.progress.Store(note.BackupReads(v.Name, int(bytes>>20))) },
	}
	switch i := v.Instance(b.t.State.View().Reader); {
	case v.Method != autoscaling.BackupDump:
		request.Volume = v.Name
		request.Parent = b.catalog.Parent(s)
		request.Cold = isCold
	case i == nil:
		return s, fmt.Errorf("group %s has no instance in service for its dump", v.Group.ID)
	default:
		request.Dump = v.Group.BackupOrDefault().Dump
		if database := dumps.Of(request.Dump); database != "" {
			version := b.t.State.View().ConfigurationVersion(i.Configuration, i.Version)
			request.Dump = database.InContainer(database.Dump(), backups.StartWords(version))
		}
		request.Instance = string(i.ID)
	}
	request.Progress(0)
	b.log.say("reading volume %s, with the method %s", v.Name, v.Method)
	return b.save(ctx, s, request)
}

func (b *backupJob) hasSecret(command []string) bool {
	line := strings.Join(command, " ")
	return b.t.masker().Text(b.record, line) != line
}

func (b *backupJob) keep(ctx context.Context, v backups.Volume, s backups.Snapshot) error {
	backup, err := b.commit(ctx, s, v.Group.BackupOrDefault().KeepOrDefault())
	if err != nil {
		return err
	}
	b.log.say("saved %d bytes of volume %s", backup.SizeBytes, v.Name)
	var warning string
	if v.Method == autoscaling.BackupDump {
		warning = b.t.masker().Text(b.record, b.log.warnings())
	}
	ofVolume := b.catalog.Of(v.Key)
	if err := b.t.Write(ctx, func(tx *fsm.Tx) error { return b.Saved(tx, ofVolume, backup, warning) }); err != nil {
		return err
	}
	return b.checkRestorable(ctx, v)
}

func (b *backupJob) keepLog(ctx context.Context, failure error) {
	if failure != nil {
		b.log.say("failed: %s", failure)
	}
	if runner, ok := b.t.Compute[b.record.Provider].(providers.BackupRunner); ok {
		ctx, cancel := context.WithTimeout(ctx, scheduleInterval)
		defer cancel()
		runner.KeepLog(ctx, b.record.Job.Host, string(b.ID), b.t.masker().Text(b.record, b.log.String()))
	}
}

// backupLog keeps the last lines that are written to it.
type backupLog struct {
	mu   sync.Mutex
	text string
}

func (l *backupLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text += string(p)
	if over := len(l.text) - maxBackupLog; over > 0 {
		_, l.text, _ = strings.Cut(l.text[over:], "\n")
	}
	return len(p), nil
}

func (l *backupLog) say(format string, args ...any) { _, _ = fmt.Fprintf(l, format+"\n", args...) }

// warnings returns what a dump has said that it lacks.
func (l *backupLog) warnings() string {
	var all []string
	for line := range strings.SplitSeq(l.String(), "\n") {
		if warning, isWarning := strings.CutPrefix(line, dumps.WarningPrefix); isWarning {
			all = append(all, warning)
		}
	}
	return strings.Join(all, "; ")
}

func (l *backupLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text
}
