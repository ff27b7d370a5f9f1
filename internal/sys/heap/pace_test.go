package heap

import (
	"slices"
	"testing"
)

func TestMemoryIsReleasedOnceWhenABusyNodeComesToRest(t *testing.T) {
	const mega = 1 << 20
	busy := slices.Repeat([]uint64{600}, 10)
	calm := slices.Repeat([]uint64{1, 1, 150}, 20) // a scrape every 15 s
	for name, c := range map[string]struct {
		live, held uint64
		allocated  []uint64 // in each interval
		want       []action
	}{
		"busy":          {1000, 3000, busy, []action{spend}},
		"at rest":       {1000, 3000, calm, nil},
		"rest between":  {1000, 3000, slices.Concat(busy, calm, busy), []action{spend, release, spend}},
		"short pause":   {1000, 3000, slices.Concat(busy, calm[:3], busy), []action{spend}},
		"little to win": {20, 170, slices.Concat(busy, make([]uint64, 20)), []action{spend, rest}},
	} {
		var p pace
		var got []action
		u := usage{live: c.live * mega, held: c.held * mega}
		for _, n := range c.allocated {
			u.allocated += n * mega
			if a := p.next(u); a != none {
				got = append(got, a)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: actions %v, want %v", name, got, c.want)
		}
	}
}
