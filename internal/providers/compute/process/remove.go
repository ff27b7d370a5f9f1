package process

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strconv"
	"time"

	"github.com/asctl/as/internal/providers"
)

// Remove ends the process if it still runs and leaves a tombstone, which keeps the epoch and refuses a later Ensure. The
// change of the record commits the removal; a later call or sweep finishes what is left.
func (p *Provider) Remove(ctx context.Context, fence providers.Fence, _, instance string) error {
	found, err := p.forbidStart(ctx, fence, instance)
	if isRemoved(err) {
		return p.raise(ctx, fence, instance)
	}
	if err != nil {
		return err
	}
	p.step("remove admitted")
	if found {
		if _, err := p.halt(ctx, instance, 0); err != nil {
			return err
		}
		p.step("remove halted")
	}
	trash, err := p.commitRemoval(ctx, fence, instance)
	if isRemoved(err) {
		return nil // another call removed it
	}
	if err != nil {
		return err
	}
	p.discard(trash)
	return nil
}

// commitRemoval records the removal and frees everything that the machine held. It returns what is left of the directory
// as trash.
func (p *Provider) commitRemoval(ctx context.Context, fence providers.Fence, instance string) (trash string, err error) {
	f, found, release, err := p.enter(ctx, fence, instance)
	if err != nil {
		return "", err
	}
	defer release()
	if !found {
		err := writeJSON(p.paths.tombstone(instance), tombstone{mark: markOf(fence), RemoveTime: time.Now().UTC()})
		return "", asUnavailable(err, "remove %s", instance)
	}
	f.record.RemoveTime = time.Now().UTC()
	if err := writeJSON(p.paths.instance(instance, recordFile), f.record); err != nil {
		return "", asUnavailable(err, "remove %s", instance)
	}
	p.step("remove recorded")
	if trash, err = p.bury(instance, f.record); err != nil {
		return "", providers.Errorf(providers.UnknownOutcome, "remove %s: %w", instance, err)
	}
	return trash, nil
}

// buried returns the tombstone of a removed instance, or nil if it was not removed. It first finishes a removal that was
// interrupted. It runs under the gate.
func (p *Provider) buried(instance string) (*tombstone, error) {
	var r record
	found, err := readJSON(p.paths.instance(instance, recordFile), &r)
	if err == nil && found && r.removed() {
		_, err = p.bury(instance, r) // a sweep deletes the trash
	}
	if err != nil && !errors.Is(err, errCorrupt) {
		return nil, asUnavailable(err, "read %s", instance)
	}
	t, err := p.readTombstone(instance)
	if errors.Is(err, errCorrupt) {
		return nil, removedError(instance) // the caller that removed it is unknown
	}
	return t, asUnavailable(err, "read %s", instance)
}

// bury does the rest of a removal in an order that can be interrupted anywhere: the tombstone first, and last the
// directory with the record that demands the removal. It runs under the gate.
func (p *Provider) bury(instance string, r record) (trash string, err error) {
	full, err := p.writeTombstone(instance, r)
	if err != nil {
		return "", err
	}
	p.step("remove buried")
	if err := errors.Join(p.free(instance, r.Address), p.free(instance, portLink(r.dynamicPort()))); err != nil {
		return "", err
	}
	p.step("remove freed")
	if r.Cgroup != nil {
		_ = r.Cgroup.Remove() // a sweep repeats it
	}
	if !full { // on a full disk the log goes with the directory
		if err := ignoreMissing(os.Rename(p.paths.instance(instance, logFile), p.paths.oldLog(instance))); err != nil {
			return "", err
		}
	}
	p.step("remove logged")
	trash, err = p.moveToTrash(instance)
	p.step("remove moved")
	return trash, err
}

// writeTombstone writes the tombstone from the record. On a full disk the record itself becomes the tombstone under a
// second name: it has the same fields and never changes again.
func (p *Provider) writeTombstone(instance string, r record) (full bool, err error) {
	err = writeJSON(p.paths.tombstone(instance), tombstone{mark: r.mark, RemoveTime: r.RemoveTime})
	if !isFull(err) {
		return false, err
	}
	err = os.Link(p.paths.instance(instance, recordFile), p.paths.tombstone(instance))
	if errors.Is(err, fs.ErrExist) {
		err = nil // an interrupted call has done it
	}
	return true, err
}

// moveToTrash moves the instance's directory away in one step, even if a process still writes to it.
func (p *Provider) moveToTrash(instance string) (trash string, err error) {
	trash = p.paths.internal(internalTrash, instance+"-"+strconv.FormatInt(time.Now().UnixNano(), 36))
	return trash, ignoreMissing(os.Rename(p.paths.instance(instance), trash))
}

// discard deletes trash. A sweep deletes what remains.
func (p *Provider) discard(trash string) {
	if trash == "" {
		return
	}
	if err := os.RemoveAll(trash); err != nil {
		p.logger.Warn("directory of a removed instance is left for later", "error", err)
	}
}

// raise stores a higher epoch in the tombstone.
func (p *Provider) raise(ctx context.Context, fence providers.Fence, instance string) error {
	release, err := p.pass(ctx, instance)
	if err != nil {
		return err
	}
	defer release()
	t, err := p.buried(instance)
	if err != nil || t == nil {
		return err
	}
	changed, err := t.admit(instance, fence)
	if err != nil || !changed {
		return err
	}
	return asUnavailable(writeJSON(p.paths.tombstone(instance), t), "remove %s", instance)
}
