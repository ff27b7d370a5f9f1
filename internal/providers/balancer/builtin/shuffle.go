package builtin

import (
	"iter"
	"math/bits"
)

// A client that asks for a page and then for a path that fails would, in a fixed order of two targets, send all failures to
// one of them. So each round has its own order. That is calculated from the round's number, and needs no lock or memory.

// turnsFrom yields the number and the slot of each turn from the cursor on, until a whole round has passed. The first
// round starts with cursor 1.
func turnsFrom(cursor, slots uint64) iter.Seq2[int, uint64] {
	return func(yield func(int, uint64) bool) {
		if slots == 0 {
			return
		}
		round := (cursor - 1) / slots
		turn := (cursor - 1) % slots
		order := newShuffle(round, slots)
		for n := range slots + (slots-turn)%slots {
			if turn == slots {
				turn = 0
				order = newShuffle(round+1, slots)
			}
			if !yield(int(n), order.slot(turn)) {
				return
			}
			turn++
		}
	}
}

// shuffle is a pseudorandom permutation of the slots of one round.
type shuffle struct {
	slots, key uint64
	offset     uint64 // gives each slot the same chance of each turn
}

func newShuffle(round, slots uint64) shuffle {
	key := scramble(round)
	offset, _ := bits.Mul64(scramble(key), slots)
	return shuffle{slots: slots, key: key, offset: offset}
}

// slot returns the slot of a turn. Each step permutes the numbers below a power of two. The loop ends because a repeated
// permutation returns to its start, and takes fewer than two passes on average.
func (s shuffle) slot(turn uint64) uint64 {
	width := bits.Len64(s.slots - 1)
	mask := uint64(1)<<width - 1
	for {
		for step := range 3 {
			turn = (turn + s.key>>(20*step)) * golden & mask
			turn ^= turn >> (width/2 + 1)
		}
		if turn < s.slots {
			break
		}
	}
	if turn += s.offset; turn >= s.slots {
		return turn - s.slots
	}
	return turn
}

// golden is 2^64 divided by the golden ratio. It is odd, so a multiplication by it loses no bit.
const golden = 0x9e3779b97f4a7c15

// scramble maps consecutive numbers to unrelated ones.
func scramble(n uint64) uint64 {
	for range 3 {
		n = (n + 1) * golden
		n ^= n >> 32
	}
	return n
}
