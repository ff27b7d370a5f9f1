package proxmox

import (
	"context"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// rebootTime is for how long after the shutdown of a reboot its start is awaited.
const rebootTime = time.Minute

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
		if v.server.State == cloud.Stopped {
			explainEnd(&v.server, s.nodes[v.Node], history)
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

// history has the starts and reboots of a machine that have not failed, the newest first.
type history []task

func (p *platform) history(ctx context.Context, v vm) (h history, err error) {
	tasks, err := p.api.tasks(ctx, v.Node, url.Values{"vmid": {strconv.Itoa(v.VMID)}, "source": {"all"}})
	for _, t := range tasks {
		if t.UPID == v.mark.EarlierStart {
			break
		}
		isStart := t.Type == "qmstart" || t.Type == "qmreboot"
		hasFailed := !t.runs() && !isSuccess(t.Status)
		if isStart && !hasFailed {
			h = append(h, t)
		}
	}
	return h, err
}

// last returns zero if there is none.
func (h history) last() task {
	if len(h) == 0 {
		return task{}
	}
	return h[0]
}

// stateOf returns the state of a configured machine. The history shows a first start whose leader could not record it.
func stateOf(m mark, now resource, h history) cloud.State {
	last := h.last()
	reboots := last.Type == "qmreboot" && time.Since(time.Unix(last.EndTime, 0)) < rebootTime
	switch {
	case now.QMPStatus == "prelaunch" && m.Stage != started && len(h) == 0:
		return cloud.Off
	case now.runs():
		return cloud.Running
	case last.runs(), reboots:
		return cloud.Starting
	case m.Stage != started && len(h) == 0:
		return cloud.Off
	case now.Lock != "" && now.Lock != "suspended": // a backup in stop mode starts it again
		return cloud.Starting
	}
	return cloud.Stopped
}

// explainEnd says why a server is stopped. Proxmox does not tell a shutdown from a crash of QEMU.
func explainEnd(s *cloud.Server, node resource, h history) {
	start := s.CreateTime
	if len(h) > 0 {
		start = time.Unix(h.last().StartTime, 0)
	}
	s.Interrupted = node.Uptime > 0 && time.Since(start).Seconds() > node.Uptime+statisticsAge.Seconds()
	s.PoweredOff = !s.Interrupted
	s.Message = "it was powered off"
	if s.Interrupted {
		s.Message = "Proxmox node " + node.Node + " has restarted"
	}
}
