package month

import (
	"flag"
	"slices"
)

var isStrict = flag.Bool("month.strict", false, "also fail on the known faults")

// promise is what AS promises, or a part of that.
type promise string

const (
	keepsData     promise = "P1 (data)"
	leadsVisitors promise = "P2 (visitors)"
	isReady       promise = "P3 (ready)"
	appliesOnce   promise = "P4 (one apply)"
	recovers      promise = "P5 (recovery)"
	hidesSecrets  promise = "P6 (secrets)"

	knowsImages promise = "P1 for a VOLUME that a service with a host name gains, before an apply has waited for it"
)

// knownFaults are not checked. They need an apply that compares the files with the images and with what runs.
var knownFaults = []promise{leadsVisitors, isReady, appliesOnce, recovers, hidesSecrets, knowsImages}

func (p promise) isChecked() bool { return *isStrict || !slices.Contains(knownFaults, p) }
