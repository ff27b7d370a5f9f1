package autoscaling

import (
	"testing"
	"time"
	"uuid"
)

func TestAnIncarnationReplacesAllFormerOnesWhateverTheClock(t *testing.T) {
	now := TimeOf(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	all := []UID{"ffffffff-ffff-4fff-bfff-ffffffffffff", "first"}
	if all[0].Replaces(all[1]) || all[1].Replaces(all[0]) {
		t.Error("random incarnations have an order")
	}
	for _, clock := range []Time{now, now, now.Add(100 * 365 * 24 * time.Hour), now, 0} {
		next := NextIncarnation(clock, UID(uuid.New().String()), all...)
		if u, err := uuid.Parse(string(next)); err != nil || u[6]>>4 != 7 || u[8]>>6 != 0b10 {
			t.Errorf("%s is no UUID of version 7: %v", next, err)
		}
		for _, former := range all {
			if !next.Replaces(former) || former.Replaces(next) || next.Replaces(next) {
				t.Errorf("%s is not later than %s", next, former)
			}
		}
		all = append(all, next)
	}
}

func TestIncarnationsThatDoNotKnowEachOtherAreOrderedByTime(t *testing.T) {
	now := TimeOf(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	a, b, later := NextIncarnation(now, "a"), NextIncarnation(now, "b"), NextIncarnation(now.Add(time.Millisecond), "a")
	if a.Replaces(b) == b.Replaces(a) || !later.Replaces(a) || !later.Replaces(b) {
		t.Errorf("%s, %s and %s have no total order", a, b, later)
	}
}
