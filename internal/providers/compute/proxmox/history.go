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
	interruption      task
	isStartedByOthers bool
}

func (p *platform) history(ctx context.Context, v vm) (h history, err error) {
	token, _, err := p.api.credentials()
	if err != nil {
		return h, err
	}
	tasks, err := p.api.tasks(ctx, v.Node, url.Values{"vmid": {strconv.Itoa(v.VMID)}, "source": {"all"}})
	for _, t := range tasks {
		isOwn := strings.HasPrefix(token, t.user()+"=")
		switch {
		case t.UPID == v.mark.EarlierStart:
			return h, err
		case t.starts():
			h.start = t
			h.isStartedByOthers = !isOwn
			return h, err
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

func (t task) hasFailed() bool { return !t.runs() && !isSuccess(t.Status) }

func (t task) starts() bool { return (t.Type == "qmstart" || t.Type == "qmreboot") && !t.hasFailed() }

func (t task) restores() bool { return t.Type == "qmrollback" || t.Type == "qmrestore" }

// stops includes a shutdown or a reboot that has timed out, which the guest may still obey.
func (t task) stops() bool {
	isStop := slices.Contains([]string{"qmshutdown", "qmstop", "qmsuspend"}, t.Type)
	return isStop && !t.hasFailed() || t.restores() || strings.Contains(t.Status, "powerdown failed")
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
