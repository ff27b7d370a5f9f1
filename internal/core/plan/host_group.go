package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

func (l *look) decideHosts(outside Outside) {
	if l.g.HostGroup == nil {
		return
	}
	group := l.g.UID
	changes := func(r fsm.Reader, now autoscaling.Time) []func(*fsm.Tx) {
		if g := r.Group(group); g != nil && g.State != autoscaling.GroupDeleted {
			return upkeep.TendHosts(r, g, now, outside.Forecast, outside.HoldReplacements, outside.Answers)
		}
		return nil
	}
	l.wakeAt(l.now.Add(upkeep.HostsInterval))
	if len(changes(l.r, l.now)) == 0 {
		return
	}
	l.decide("hosts", func(tx *fsm.Tx) {
		for _, change := range changes(tx.Reader, tx.Now()) {
			change(tx)
		}
	})
}
