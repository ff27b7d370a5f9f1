package hostplan

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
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
			p.takeOut(b)
		}
	}
	verdicts, needless := map[string]Verdict{}, []*bin{}
	for _, b := range slices.Backward(p.bins) {
		if b.Kind != Bought {
			continue
		}
		why := b.Keeper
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

// isVacant reports whether the host has nothing that a drain waits for.
func (h *Host) isVacant() bool { return h.isEmpty() && h.Taken.Instances == 0 }

func (p *packing) takeOut(b *bin) {
	p.free = p.free.Plus(b.free(), -1)
	b.leaves = true
}

// evacuate moves all on the host to others. If that fails, it changes nothing and returns why.
func (p *packing) evacuate(b *bin, mayLeave bool) (why note.Note) {
	moving := b.occupants()
	slices.SortStableFunc(moving, func(x, y guest) int { return largestFirst(x.Workload, y.Workload) })
	for _, g := range moving {
		p.skipFull(g.Workload)
	}
	p.takeOut(b)
	var used []*bin
	for _, g := range moving {
		to := p.place(g)
		if to == nil {
			break
		}
		used = append(used, to)
	}
	switch left := moving[len(used):]; {
	case len(left) > 0:
		why = left[0].describeNeed()
		defer p.dropFull(left[0].Workload) // or each further host would search them all
	case p.lacksSpare() && !b.Closed:
		why = note.HostKeptSpare()
	case !mayLeave:
		why = note.HostKeptByMin()
	default:
		return ""
	}
	for _, to := range used {
		p.takeBack(to)
	}
	b.leaves = false
	p.free = p.free.Plus(b.free(), 1)
	return why
}

func (p *packing) dropFull(w *Workload) {
	s := p.shelfOf(w)
	s.bins = slices.DeleteFunc(s.bins, func(b *bin) bool { return !b.hasRoom(w) })
}

func (g guest) describeNeed() note.Note {
	if g.isExpected {
		return note.HostKeptAhead(g.Group)
	}
	return note.HostNeededBy(g.Group)
}

// schedule returns the verdict on a needless host. emptying is the one host that is being drained, if any.
func (p *packing) schedule(h *Host, emptying string) Verdict {
	v := Verdict{NeedlessSince: cmp.Or(h.NeedlessSince, p.Now)}
	due, paid := v.NeedlessSince.Add(p.Settings.ScaleInAfter), h.PaidUntil.Sub(p.Now)
	switch {
	case h.ID == emptying:
		v.Emptying, v.Stays = true, note.HostEmpties()
	case p.Now < due:
		v.Stays = note.HostNotDueYet(due)
	case paid > drainLead, paid > releaseLead && h.isVacant():
		v.Stays = note.HostIsPaid(h.PaidUntil)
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
