package proxmox

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// history has the newest tasks about a machine's power. Each is zero if there is none.
type history struct {
	start task // or reboot
	stop  task // since then
	// interruption is the last stop since then that is not one of AS.
	interruption  task
	isStartedByAS bool
	hasMigrated   bool // since then
	wasReset      bool // or resumed, since then
	// isPartial is set if the start is unknown, and a node that may know it does not respond.
	isPartial bool
}

// tasksOf asks for more than a node keeps. Repeated shutdowns would push the start out of the default of 50.
func (c *client) tasksOf(ctx context.Context, node string, vmid int) ([]task, error) {
	return c.tasks(ctx, node, url.Values{"vmid": {strconv.Itoa(vmid)}, "source": {"all"}, "limit": {"5000"}})
}

// history returns what the machine's present node knows.
func (p *platform) history(ctx context.Context, v vm) (history, error) {
	tasks, err := p.api.tasksOf(ctx, v.Node, v.VMID)
	if err != nil {
		return history{}, err
	}
	return p.historyIn(tasks, v)
}

// wholeHistory asks all nodes if the machine may have last run on another one. Its tasks stay behind in a migration.
func (p *platform) wholeHistory(ctx context.Context, s *overview, v vm) (history, error) {
	h, err := p.history(ctx, v)
	hasRunHere := h.start.StartTime >= v.mark.Created.Unix() && !h.hasMigrated
	if err != nil || hasRunHere {
		return h, err
	}
	brief, cancel := context.WithTimeout(ctx, briefWait)
	defer cancel()
	byNode, errs := askNodes(brief, s.online(), func(ctx context.Context, node string) ([]task, error) {
		return p.api.tasksOf(ctx, node, v.VMID)
	})
	if err := errs[v.Node]; err != nil {
		return h, err
	}
	var tasks []task
	for _, node := range s.online() {
		tasks = append(tasks, byNode[node]...)
	}
	slices.SortStableFunc(tasks, newestFirst)
	h, err = p.historyIn(tasks, v)
	h.isPartial = h.start.UPID == "" && len(byNode) < len(s.nodes)
	return h, err
}

func (p *platform) historyIn(tasks []task, v vm) (h history, err error) {
	token, _, err := p.api.credentials()
	if err != nil {
		return h, err
	}
	for _, t := range tasks {
		isOwn := strings.HasPrefix(token, t.user()+"=")
		switch {
		case t.UPID == v.mark.EarlierStart:
			return h, err
		case t.starts():
			h.start = t
			h.isStartedByAS = isOwn
			return h, err
		case t.Type == "qmigrate" && !t.hasFailed():
			h.hasMigrated = true
		case t.Type == "qmreset", t.Type == "qmresume":
			h.wasReset = true
		case t.stops():
			h.stop = cmp.Or(h.stop, t)
			if !isOwn {
				h.interruption = cmp.Or(h.interruption, t)
			}
		}
	}
	return h, err
}

// awaitsStart reports whether a machine that is off is likely to run again.
func (h history) awaitsStart() bool {
	reboots := h.start.Type == "qmreboot" && h.start.isWithin(rebootTime)
	isJustRestored := h.stop.restores() && h.stop.isWithin(restoreTime)
	return h.start.runs() || reboots || isJustRestored
}

// hasMoved reports whether the machine has changed its node since its last known start. A live migration has a start.
func (h history) hasMoved(v vm) bool {
	return h.hasMigrated || cmp.Or(taskNode(h.start.UPID), v.mark.Node, v.Node) != v.Node
}

func (t task) hasFailed() bool { return !t.runs() && !isSuccess(t.Status) }

func (t task) starts() bool {
	isStart := t.Type == "qmstart" || t.Type == "qmreboot"
	return isStart && !t.hasFailed()
}

func (t task) restores() bool { return t.Type == "qmrollback" || t.Type == "qmrestore" }

// stops includes a request that has timed out or was aborted, which the guest or QEMU may still obey.
func (t task) stops() bool {
	isStop := slices.Contains([]string{"qmshutdown", "qmstop", "qmsuspend"}, t.Type)
	asksToEnd := t.Type == "qmshutdown" || t.Type == "qmstop" || t.Type == "qmreboot"
	mayBeObeyed := asksToEnd && t.hasFailed() && !busy.MatchString(t.Status)
	hasStopped := isStop && !t.hasFailed()
	return hasStopped || t.restores() || mayBeObeyed
}

// isWithin reports whether the task runs, or has ended less than d ago.
func (t task) isWithin(d time.Duration) bool {
	return t.runs() || time.Since(time.Unix(t.EndTime, 0)) < d
}

// user returns USER@REALM, with !NAME for a token.
func (t task) user() string {
	id := strings.TrimSuffix(t.UPID, ":")
	return id[strings.LastIndex(id, ":")+1:]
}
