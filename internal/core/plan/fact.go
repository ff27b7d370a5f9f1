package plan

import "github.com/asctl/as/internal/fsm"

// Fact writes what the result of a call or an observation means for the state. Facts
// may be written late or twice.
type Fact = func(tx *fsm.Tx)
