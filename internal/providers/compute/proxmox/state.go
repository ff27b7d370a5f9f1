package proxmox

import (
	"cmp"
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
const backupLock = "backup"

func (p *platform) Get(ctx context.Context, id string) (cloud.Server, error) {
	v, s, err := p.locate(ctx, id)
	if hasClass(err, providers.Conflict) { // without labels, its instance is replaced, and nothing changes the machine
		return cloud.Server{ID: id, State: cloud.Running}, nil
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
		if now.runs() {
			v.server.BootEnd = now.bootEnd()
		}
		if v.server.State == cloud.Stopped {
			if err := p.explainEnd(ctx, s, &v); err != nil {
				return cloud.Server{}, err
			}
		}
	}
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
	case now.QMPStatus == "prelaunch", now.isFrozen():
		return cloud.Starting
	case now.QMPStatus == "shutdown": // the guest has ended, and QEMU stays until a backup has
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

// explainEnd says why a server is stopped. It reads the history again, since the task that has stopped it may be new.
// A guest's own shutdown has no task, but neither has a crash of QEMU.
func (p *platform) explainEnd(ctx context.Context, overview *overview, v *vm) error {
	h, err := p.wholeHistory(ctx, overview, *v)
	if err != nil {
		return err
	}
	var node struct{ Uptime float64 } // that of an overview is missing after a boot, or from before it
	err = p.api.get(ctx, "/nodes/"+v.Node+"/status", &node)
	lacksAudit := says(err, "Sys.Audit") // which also hides the tasks of others
	if err != nil && !lacksAudit {
		return err
	}
	s := &v.server
	start := s.CreateTime // by the clock of AS; that of the node may have been set since
	if h.start.UPID != "" && !h.isStartedByAS {
		// The earlier by both clocks, since only the node that responds may be behind.
		start = time.Unix(h.start.StartTime, 0).Add(min(0, p.api.clock.lead()))
	}
	mayBeStoppedByAS := p.allKnown()[v.VMID].isEnding || p.leavingFor(v.mark.instance()) > 0
	if !mayBeStoppedByAS { // others may use its token
		h.interruption = cmp.Or(h.interruption, h.stop)
	}
	switch {
	case h.awaitsStart():
		s.State = cloud.Starting
	case node.Uptime > 0 && time.Since(start).Seconds() > node.Uptime+statisticsAge.Seconds():
		s.Interrupted = true
		s.Message = "Proxmox node " + v.Node + " has restarted"
	case h.interruption.UPID != "":
		s.Interrupted = true
		s.Message = "task " + h.interruption.Type + " of " + h.interruption.user() + " has stopped it"
	case h.start.Type == "qmreboot":
		s.Interrupted = true
		s.Message = "it has not started again after a reboot"
	case v.Lock == "suspended":
		s.Interrupted = true
		s.Message = "it is hibernated"
	case h.isPartial:
		s.Interrupted = true
		s.Message = "it is off, and a Proxmox node that may know why does not respond"
	case h.hasMoved(*v): // the node on which it ran may have failed
		s.Interrupted = true
		s.Message = "it is off, and has been moved to Proxmox node " + v.Node
	case lacksAudit:
		s.Interrupted = true
		s.Message = "it is off, and the API token needs the right Sys.Audit to see why"
	default:
		s.PoweredOff = true
		s.Message = "it was powered off"
	}
	return nil
}
