package docker

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/volume"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// The labels of a markEntry, besides those of its fence.
const (
	labelMarkVolume  = "as.mark.volume"
	labelMark        = "as.mark"
	labelMarkCall    = "as.mark.call"
	labelMarkRestore = "as.mark.restore"
)

var markEntryName = regexp.MustCompile(`^as-mark-[0-9a-f]{32}-\d+$`)

// markEntry is in the ledger of a volume's marks, whose last entry counts. Each call that changes the volume adds one,
// even with the same mark: a request that arrives late then finds its number taken.
type markEntry struct {
	volume  string
	number  int // from 1
	mark    providers.VolumeMark
	fence   providers.Fence
	call    string // random
	restore string // a restoreNote in JSON, or ""
	created time.Time
}

func (m markEntry) name() string {
	sum := sha256.Sum256([]byte(m.volume))
	return ledgerName(fmt.Sprintf("mark-%x", sum[:16]), m.number)
}

func (m markEntry) labels() map[string]string {
	return map[string]string{
		labelMarkVolume: m.volume, labelMark: string(m.mark), labelMarkCall: m.call, labelCluster: m.fence.Cluster,
		labelIncarnation: m.fence.Incarnation, labelEpoch: strconv.FormatUint(m.fence.Epoch, 10),
		labelMarkRestore: m.restore,
	}
}

func markEntryOf(v volume.Volume) markEntry {
	by := entryOf(v.Labels)
	return markEntry{
		volume: v.Labels[labelMarkVolume], number: ledgerNumber(v.Name), mark: providers.VolumeMark(v.Labels[labelMark]),
		fence: providers.Fence{Cluster: by.cluster, Incarnation: by.incarnation, Epoch: by.epoch},
		call:  v.Labels[labelMarkCall], restore: v.Labels[labelMarkRestore], created: createTime(v),
	}
}

// marks are the ledgers of a host, by volume.
type marks map[string][]markEntry

func (m marks) last(name string) markEntry {
	if len(m[name]) == 0 {
		return markEntry{volume: name}
	}
	return m[name][len(m[name])-1]
}

func (e *engine) readMarks(ctx context.Context) (marks, error) {
	listed, err := e.client().VolumeList(ctx, client.VolumeListOptions{
		Filters: client.Filters{}.Add("label", labelMarkVolume),
	})
	if err != nil {
		return nil, e.failed(err, "list volumes")
	}
	slices.SortFunc(listed.Items, func(a, b volume.Volume) int { return ledgerNumber(a.Name) - ledgerNumber(b.Name) })
	found := marks{}
	for _, v := range listed.Items {
		entry := markEntryOf(v)
		found[entry.volume] = append(found[entry.volume], entry)
	}
	return found, nil
}

// lastMark returns StaleEpoch if a newer leader has written the entry.
func (e *engine) lastMark(ctx context.Context, fence providers.Fence, name string) (markEntry, error) {
	all, err := e.readMarks(ctx)
	last := all.last(name)
	if err == nil {
		err = last.admit(fence)
	}
	return last, err
}

func (m markEntry) admit(fence providers.Fence) error {
	if m.fence.Cluster != fence.Cluster {
		return nil
	}
	return fence.Check(m.fence.Incarnation, m.fence.Epoch)
}

func (m markEntry) next(fence providers.Fence, mark providers.VolumeMark) markEntry {
	return markEntry{volume: m.volume, number: m.number + 1, mark: mark, fence: fence, call: rand.Text()}
}

// appendMark writes the entry after last, unless another call has.
func (e *engine) appendMark(
	ctx context.Context, fence providers.Fence, last markEntry, mark providers.VolumeMark,
) (markEntry, error) {
	next := last.next(fence, mark)
	return next, e.writeMark(ctx, next)
}

func (e *engine) writeMark(ctx context.Context, entry markEntry) error {
	if err := e.createVolume(ctx, entry.name(), entry.labels()); err != nil {
		return err
	}
	return e.checkStillLast(ctx, entry)
}

func (e *engine) checkStillLast(ctx context.Context, entry markEntry) error {
	all, err := e.readMarks(ctx)
	if err == nil && all.last(entry.volume).call != entry.call {
		return providers.Errorf(providers.Unavailable, "host %s: another call changes volume %s", e.host, entry.volume)
	}
	return err
}

// MarkVolume implements providers.VolumeMover.
func (p *Provider) MarkVolume(
	ctx context.Context, fence providers.Fence, host, name string, mark providers.VolumeMark,
) error {
	return p.change(host, func(e *engine) error {
		last, err := e.lastMark(ctx, fence, name)
		if err != nil {
			return err
		}
		if _, err := e.needVolume(ctx, name); err != nil {
			return err
		}
		if mark != "" {
			if err := e.checkNoWriter(ctx, name); err != nil {
				return err
			}
		}
		_, err = e.appendMark(ctx, fence, last, mark)
		if isDiskFault(err) && last.mark == mark {
			return nil
		}
		return err
	})
}

// checkUnmarked refuses a container with a marked volume. The mark of one that was removed ends, since the container
// creates a new one.
func (e *engine) checkUnmarked(ctx context.Context, mounts []mount.Mount) error {
	if len(mounts) == 0 {
		return nil
	}
	all, err := e.readMarks(ctx)
	if err != nil {
		return err
	}
	for _, m := range mounts {
		mark := all.last(m.Source).mark
		if mark == "" {
			continue
		}
		exists, err := e.hasVolume(ctx, m.Source)
		if exists {
			return e.refuseMarked(m.Source, mark)
		}
		if err == nil {
			err = e.removeMarks(ctx, all[m.Source])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (e *engine) refuseMarked(name string, mark providers.VolumeMark) error {
	const remove = "`asctl volume delete %[2]s --host %[1]s` removes it"
	if mark == providers.VolumeIncomplete {
		return invalid("host %[1]s: volume %[2]s is marked as incomplete by a move or a restore: "+remove, e.host, name)
	}
	return invalid("host %[1]s: volume %[2]s is marked as replaced, and has the data as of its move: to use it, run "+
		"`docker volume rm $(docker volume ls -q -f label="+labelMarkVolume+"=%[2]s)` there; "+remove, e.host, name)
}

// removeMarks removes the last entry last, so that no earlier one counts again.
func (e *engine) removeMarks(ctx context.Context, ledger []markEntry) error {
	for _, entry := range ledger {
		if err := e.removeVolume(ctx, entry.name()); err != nil {
			return err
		}
	}
	return nil
}

// sweepMarks removes the ledgers that mark nothing and fence no call any more. What fails is done by a later sweep.
func (e *engine) sweepMarks(ctx context.Context, hostTime time.Time) {
	all, _ := e.readMarks(ctx)
	for name, ledger := range all {
		last := all.last(name)
		if hostTime.Sub(last.created) < copierLife {
			continue
		}
		exists, err := e.hasVolume(ctx, name)
		isNeeded := exists && last.mark != ""
		if err == nil && !isNeeded {
			_ = e.removeMarks(ctx, ledger)
		}
	}
}
