package days

import (
	"math/rand/v2"
	"time"
)

// dice is one of a seed's random sources. With several, a step that goes differently does not shift all later draws.
type dice struct{ *rand.Rand }

func newDice(seed, stream uint64) dice { return dice{rand.New(rand.NewPCG(seed, stream))} }

func pick[T any](r dice, choices ...T) T { return choices[r.IntN(len(choices))] }

func (r dice) oneIn(n int) bool { return r.IntN(n) == 0 }

func (r dice) minutes(choices ...int) time.Duration {
	return time.Duration(pick(r, choices...)) * time.Minute
}
