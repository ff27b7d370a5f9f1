package scaling

import (
	"iter"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	slotLength   = int64(autoscaling.Slot / time.Microsecond)
	slotsPerDay  = int64(day / autoscaling.Slot)
	keptSlots    = int64(autoscaling.LearnedSlots)
	profileDays  = 7
	profileWidth = 2 // the slots on each side that count for the shortfall of a time of day
)

// slotOf returns the number of the slot that has t.
func slotOf(t autoscaling.Time) int64 { return int64(t) / slotLength }

func startOf(slot int64) autoscaling.Time { return autoscaling.Time(slot * slotLength) }

// Profile is what a predictive rule knows about each time of day, from the last 7 days.
type Profile struct {
	newest int64                              // number of the newest slot
	slots  [keptSlots]autoscaling.LearnedSlot // a ring
	known  [keptSlots]bool                    // false: a gap
	usual  float64                            // for At
	Zone   *time.Location                     // whose clocks give the time of day; nil: UTC
}

// NewProfile returns the profile of a rule from what it has learned. slots has the start of each, oldest first.
func NewProfile(l *autoscaling.Learned, slots iter.Seq2[autoscaling.Time, autoscaling.LearnedSlot]) *Profile {
	p := &Profile{usual: l.Usual}
	p.putAll(slots)
	return p
}

// daysBefore returns the slot with the same time of day on an earlier day.
func (p *Profile) daysBefore(number, days int64) int64 {
	if p.Zone == nil || p.Zone == time.UTC {
		return number - days*slotsPerDay
	}
	return slotOf(autoscaling.TimeOf(startOf(number).Std().In(p.Zone).AddDate(0, 0, -int(days))))
}

// At returns the mean load of the slot that has t on the days before, and the reserve that a rule with this headroom
// usually adds to its forecast then. known is false if no such day was seen.
func (p *Profile) At(t autoscaling.Time, headroom float64) (load, reserve float64, known bool) {
	if load, known = p.meanLoad(slotOf(t)); !known {
		return 0, 0, false
	}
	daily, _ := p.meanShortfall2(slotOf(t))
	return load, headroom * blendShortfalls(p.usual, p.usual, daily), true
}

func (p *Profile) putAll(slots iter.Seq2[autoscaling.Time, autoscaling.LearnedSlot]) {
	for start, s := range slots {
		if start >= 0 && s.Load >= 0 && areFinite(float64(s.Load), float64(s.Shortfall)) {
			p.put(slotOf(start), s)
		}
	}
}

// put makes a slot the newest.
func (p *Profile) put(number int64, s autoscaling.LearnedSlot) {
	p.moveTo(number)
	p.slots[number%keptSlots], p.known[number%keptSlots] = s, true
}

// moveTo sets the number of the newest slot. Slots that it skips are gaps, and slots after it are dropped.
func (p *Profile) moveTo(number int64) {
	from, to := min(number, p.newest)+1, max(number, p.newest)
	for n := max(from, to-keptSlots+1); n <= to; n++ {
		p.known[n%keptSlots] = false
	}
	p.newest = number
}

func (p *Profile) get(number int64) (s autoscaling.LearnedSlot, known bool) {
	if number > p.newest || number <= p.newest-keptSlots || number < 0 {
		return s, false
	}
	return p.slots[number%keptSlots], p.known[number%keptSlots]
}

// meanLoad returns the mean of the same slot on the days before.
func (p *Profile) meanLoad(number int64) (mean float64, known bool) {
	var sum, count float64
	for d := int64(1); d <= profileDays; d++ {
		if s, ok := p.get(p.daysBefore(number, d)); ok {
			sum, count = sum+float64(s.Load), count+1
		}
	}
	return sum / max(count, 1), count > 0
}

// meanShortfall2 returns the mean square of the shortfall in the same slot and its neighbors on the days before.
func (p *Profile) meanShortfall2(number int64) (mean float64, known bool) {
	var sum, count float64
	for d := int64(1); d <= profileDays; d++ {
		same := p.daysBefore(number, d)
		for n := same - profileWidth; n <= same+profileWidth; n++ {
			if s, ok := p.get(n); ok {
				sum, count = sum+float64(s.Shortfall)*float64(s.Shortfall), count+1
			}
		}
	}
	return sum / max(count, 1), count > 0
}

// profileLine reads a Profile at a time that moves on, and computes each slot once. Earlier days do not change meanwhile.
type profileLine struct {
	slot     int64 // the line runs from its middle to that of the next slot
	from, to float64
	known    bool

	squareSlot  int64
	square      float64
	knowsSquare bool
}

// at returns the profile's load, which is linear between the middles of slots.
func (l *profileLine) at(p *Profile, t autoscaling.Time) (load float64, known bool) {
	t -= autoscaling.Time(slotLength / 2)
	if slot := slotOf(t); slot != l.slot {
		from, knowsFrom := p.meanLoad(slot)
		to, knowsTo := p.meanLoad(slot + 1)
		if !knowsFrom {
			from = to
		} else if !knowsTo {
			to = from
		}
		l.slot, l.from, l.to, l.known = slot, from, to, knowsFrom || knowsTo
	}
	return l.from + (l.to-l.from)*float64(t-startOf(l.slot))/float64(slotLength), l.known
}

func (l *profileLine) shortfall2(p *Profile, t autoscaling.Time) (square float64, known bool) {
	if slot := slotOf(t); slot != l.squareSlot {
		l.squareSlot = slot
		l.square, l.knowsSquare = p.meanShortfall2(slot)
	}
	return l.square, l.knowsSquare
}
