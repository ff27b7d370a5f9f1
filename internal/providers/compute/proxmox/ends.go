package proxmox

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/asctl/as/internal/providers/compute/cloud"
)

// sighting is the last overview in which a machine's QEMU ran.
type sighting struct {
	resource
	time time.Time // the earliest that its statistics are from
}

// noteSightings records the machines whose QEMU runs. The caller holds the mutex.
// While a node sends no statistics, Proxmox repeats its last ones for five minutes. Only the uptime shows that.
func (p *platform) noteSightings(s *overview) {
	for vmid, r := range s.vms {
		hasQEMU := r.runs() || r.isHaltedByError()
		if !hasQEMU || !s.isOnline(r.Node) {
			continue
		}
		seen := sighting{r, s.time.Add(-statisticsAge)}
		if last := p.sightings[vmid]; last.Node == r.Node && last.Uptime == r.Uptime {
			seen.time = last.time
		}
		p.sightings[vmid] = seen
	}
}

func (p *platform) lastSighting(vmid int) sighting {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.sightings[vmid]
}

// wouldShowStop reports whether the history reaches back to a time at which the machine ran. A node drops the tasks that
// have ended first, so a busy one loses the start of a machine that still runs.
func (p *platform) wouldShowStop(ctx context.Context, v vm, h history) (bool, error) {
	if h.start.UPID != "" {
		return true, nil
	}
	seen := p.lastSighting(v.VMID)
	if seen.Node != v.Node {
		return false, nil
	}
	until := seen.time.Add(p.api.clock.lead()).Unix()
	tasks, err := p.api.tasks(ctx, v.Node, url.Values{"until": {strconv.FormatInt(until, 10)}})
	hasEndedBefore := func(t task) bool { return !t.runs() && t.EndTime < seen.time.Unix() }
	return slices.ContainsFunc(tasks, hasEndedBefore), err
}

// explainEnd says why a server is stopped. It reads the history again, since the task that has stopped it may be new.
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
	wouldShowStop, err := p.wouldShowStop(ctx, *v, h)
	if err != nil {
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
	case h.isPartial && !wouldShowStop:
		s.Interrupted = true
		s.Message = "it is off, and a Proxmox node that may know why does not respond"
	case h.hasMoved(*v): // the node on which it ran may have failed
		s.Interrupted = true
		s.Message = "it is off, and has been moved to Proxmox node " + v.Node
	case lacksAudit:
		s.Interrupted = true
		s.Message = "it is off, and the API token needs the right Sys.Audit to see why"
	case !wouldShowStop:
		s.Interrupted = true
		s.Message = "it is off, and the task history of Proxmox node " + v.Node + " is too short to show why"
	default:
		return p.explainOwnEnd(ctx, v, start)
	}
	return nil
}
