package tier

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
)

// SeedVariable names the environment variable with the seed of a run of soak. A part's seed rises by one when the part
// passes, so its next run has other cases, and a run that has failed is repeated with the same ones.
const SeedVariable = "SOAK_SEED"

// TurnVariable names the environment variable whose number selects the sample of a run. Without one, all cases run.
const TurnVariable = "SOAK_TURN"

// Seed returns the seed of the run. Outside soak it returns a random number.
func Seed() uint64 {
	text := os.Getenv(SeedVariable)
	if text == "" {
		return rand.Uint64N(1_000_000)
	}
	seed, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		panic(fmt.Sprintf("%s must be a number: %v", SeedVariable, err))
	}
	return seed
}

// FirstNewSeed returns the start of a range of seeds for a simulation. Neither CI nor another seed of soak has them.
func FirstNewSeed() uint64 {
	const rangeSize = 100_000
	return (Seed() + 1) * rangeSize
}

// HasTurn reports whether the case with an index runs, of cases that take turns. A run of soak has one case in period,
// so that period runs in a row have them all. Outside soak, and after a failure, all cases run.
func HasTurn(index, period int) bool {
	turn, err := strconv.ParseUint(os.Getenv(TurnVariable), 10, 32)
	if err != nil {
		return true
	}
	return IsTurn(turn, index, period)
}

// IsTurn is HasTurn for a run of soak with that turn.
func IsTurn(turn uint64, index, period int) bool {
	return (turn+uint64(index))%uint64(period) == 0
}
