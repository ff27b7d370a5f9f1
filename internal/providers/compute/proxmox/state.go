package proxmox

import (
	"context"
	"net/url"
	"slices"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// rebootTime is for how long after the shutdown of a reboot its start is awaited.
const rebootTime = time.Minute

// restoreTime is for how long a start is awaited after a rollback or a restore, which leave the machine off.
const restoreTime = 10 * time.Minute

// backupLock is the lock of a backup. That runs QEMU also for a machine that is off, without booting it.
// A guest that powers off during a backup has ended once the backup is over, and cannot pass its min_uptime meanwhile.
const backupLock = "backup"

func (p *platform) Get(ctx context.Context, id string) (cloud.Server, error) {
	v, s, err := p.locate(ctx, id)
	if hasClass(err, providers.Conflict) { // without labels, its instance is replaced, and nothing changes the machine
		return cloud.Server{ID: id, State: cloud.Running, HasUnknownLabels: true}, nil
	}
	if err != nil {
		return cloud.Server{}, err
	}
	return p.observe(ctx, s, v)
}

// observe finds the state of a machine that has just been read. The power is read last: a machine that is off after a
// start was recorded has ended.
func (p *platform) observe(ctx context.Context, s *overview, v vm) (cloud.Server, error) {
	v.server = v.mark.server(cloud.Unconfigured)
	if v.mark.Stage != cloned {
		history, err := p.history(ctx, v)
		if err != nil {
			return cloud.Server{}, err
		}
		isStale, err := p.hasStaleLock(ctx, s, v)
		if err != nil {
			return cloud.Server{}, err
		}
		now, err := p.status(ctx, v)
		if err != nil {
			return cloud.Server{}, err
		}
		if isStale && now.Lock == v.Lock {
			now.Lock = ""
		}
		v.server = v.mark.server(stateOf(v.mark, now, history))
		switch {
		case now.hasCrashed():
			v.server.Message = "its guest has crashed (" + now.guestStatus() + ")"
			v.frozenTime = s.time
		case now.runs():
			v.server.BootEnd = now.bootEnd()
		case v.server.State == cloud.Stopped:
			v.server.IsResumable = true
			if err := p.explainEnd(ctx, s, &v); err != nil {
				return cloud.Server{}, err
			}
		}
	}
	v.server.Name = v.Name
	v.server.Zone = v.Node
	p.remember(v)
	return v.server, nil
}

// hasStaleLock reports whether the machine's lock has outlived its task, as after a power failure during a backup.
func (p *platform) hasStaleLock(ctx context.Context, s *overview, v vm) (bool, error) {
	seesAllTasks := s.nodes[v.Node].MaxMem > 0 // both need Sys.Audit
	if v.Lock == "" || !seesAllTasks {
		return false, nil
	}
	tasks, err := p.api.tasks(ctx, v.Node, url.Values{"source": {"active"}, "limit": {"1000"}})
	mayHoldLock := func(t task) bool {
		mayConcernIt := t.Type == "vzdump" || int(t.ID.number()) == v.VMID
		return t.runs() && mayConcernIt
	}
	return !slices.ContainsFunc(tasks, mayHoldLock), err
}

func (p *platform) status(ctx context.Context, v vm) (now resource, err error) {
	err = p.api.get(ctx, v.path()+"/status/current", &now)
	return now, err
}

// stateOf returns the state of a configured machine. The history shows a first start whose leader could not record it.
func stateOf(m mark, now resource, h history) cloud.State {
	hasNeverRun := m.Stage != started && h.start.UPID == ""
	switch {
	case now.QMPStatus == "prelaunch" && hasNeverRun:
		return cloud.Off
	case now.hasCrashed():
		return cloud.Stopped
	case now.isHalted(): // also if the guest has ended, and QEMU stays until a backup has
		return cloud.Starting
	case now.runs():
		return cloud.Running
	case hasNeverRun:
		return cloud.Off
	case h.awaitsStart():
		return cloud.Starting
	case now.Lock != "" && now.Lock != "suspended": // a backup in stop mode starts it again
		return cloud.Starting
	}
	return cloud.Stopped
}
