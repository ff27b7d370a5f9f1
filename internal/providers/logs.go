package providers

import (
	"context"
	"io"
	"time"
)

// LogOptions selects a part of a machine's output.
type LogOptions struct {
	Tail   int  // the last lines; below 0: all that is kept
	Follow bool // go on with new output until the machine is removed
	// Since leaves out what was written before it; zero: nothing.
	Since time.Time
	// Timestamps asks for the time of each line before it, in UTC with nine digits of the second, and a space.
	Timestamps bool
}

// LogReader is implemented by compute providers that keep what their machines write to standard output and error.
//
// ReadLog returns the output of an instance's machine, also for some time after its removal. Reads end when ctx does.
// It returns NotFound if no output is kept.
type LogReader interface {
	ReadLog(ctx context.Context, host, instance string, options LogOptions) (Log, error)
}

// Log is the output of a machine.
type Log struct {
	io.ReadCloser
	File             string // its path on the nodes' host; empty if it has none
	WorkingDirectory string // that of the machine; empty if it is removed
	Timestamps       bool   // the lines have their times, which not all providers know
}
