package hostplan

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
)

// How long before the end of its paid period a needless host is drained, and is deleted. Until then it is free capacity.
const (
	drainLead   = 10 * time.Minute
	releaseLead = 3 * time.Minute
)

// judge returns the verdicts. The emptiest hosts are tried first, and each leaves less room for the next.
func (p *packing) judge() map[string]Verdict {
	for _, b := range p.bins {
		if b.Kind == Coming { // it may never come
			p.update(b, b.taken, true)
		}
	}
	verdicts, needless := map[string]Verdict{}, []*bin{}
	for _, b := range p.leavingOrder() {
		why := cmp.Or(b.Keeper, b.wanted)
		if why == "" {
			why = p.evacuate(b, len(needless) < p.MayRelease)
		}
		if why == "" {
			needless = append(needless, b)
		}
		verdicts[b.ID] = Verdict{Stays: why}
	}
	emptying := ""
	for _, b := range needless {
		if b.Emptying && !b.isVacant() {
			emptying = b.ID
		}
	}
	for _, b := range needless {
		if verdicts[b.ID] = p.schedule(b.Host, emptying); verdicts[b.ID].Emptying {
			emptying = b.ID
		}
	}
	return verdicts
}

// leavingOrder returns the bought hosts: the empty ones, those that have been needless for longest, then the emptiest.
// A decision thus repeats the moves of the one before.
func (p *packing) leavingOrder() []*bin {
	since := func(b *bin) autoscaling.Time {
		if b.isVacant() {
			return 0
		}
		return cmp.Or(b.NeedlessSince, p.Now+1)
	}
	bought := slices.DeleteFunc(slices.Clone(p.bins), func(b *bin) bool { return b.Kind != Bought })
	slices.SortFunc(bought, func(a, b *bin) int { return cmp.Or(cmp.Compare(since(a), since(b)), b.position-a.position) })
	return bought
}

// isVacant reports whether the host has nothing that a drain waits for.
func (h *Host) isVacant() bool { return h.isEmpty() && h.Taken.Instances == 0 }

// evacuate moves all on the host to others. If that fails, it changes nothing and returns why.
func (p *packing) evacuate(b *bin, mayLeave bool) (why note.Note) {
	moving := b.occupants()
	slices.SortStableFunc(moving, func(x, y instance) int { return largestFirst(x.Workload, y.Workload) })
	p.update(b, b.taken, true)
	heir := p.passSecondPlace(b)
	var used []*bin
	for _, i := range moving {
		to := p.place(i, 0)
		if to == nil {
			break
		}
		used = append(used, to)
	}
	switch left := moving[len(used):]; {
	case len(left) > 0:
		why = left[0].describeNeed()
	case p.lacksSpare() && !b.Closed && b.HasCapacity():
		why = note.HostKeptSpare()
	case !mayLeave:
		why = note.HostKeptByMin()
	default:
		return ""
	}
	for _, to := range used {
		p.takeBack(to)
	}
	if heir != nil {
		heir.load.SecondPlace = placement.Size{}
	}
	p.update(b, b.taken, false)
	return why
}

func (i instance) describeNeed() note.Note {
	if i.isExpected {
		return note.HostKeptAhead(i.Group)
	}
	return note.HostNeededBy(i.Group)
}

// schedule returns the verdict on a needless host. emptying is the one host that is being drained, if any.
func (p *packing) schedule(h *Host, emptying string) Verdict {
	v := Verdict{NeedlessSince: cmp.Or(h.NeedlessSince, p.Now)}
	due, periodEnds := v.NeedlessSince.Add(p.Settings.ScaleInAfter), h.PaidUntil.Add(-drainLead)
	if h.isVacant() {
		periodEnds = h.PaidUntil.Add(-releaseLead)
	}
	switch {
	case h.ID == emptying:
		v.Emptying, v.Stays = true, note.HostEmpties()
	case p.Now < due:
		v.Stays, p.next = note.HostNotDueYet(due), autoscaling.Earliest(p.next, due)
	case p.Now < periodEnds:
		v.Stays, p.next = note.HostIsPaid(h.PaidUntil), autoscaling.Earliest(p.next, periodEnds)
	case h.Busy != "":
		v.Stays = h.Busy
	case h.isVacant():
	case emptying != "":
		v.Stays = note.HostAwaitsTurn(emptying)
	default:
		v.Emptying, v.Stays = true, note.HostEmpties()
	}
	return v
}
