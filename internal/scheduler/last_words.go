package scheduler

import (
	"context"
	"io"
	"strconv"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/lastwords"
)

// consoleTimeout is for how long a console may delay the deletion of its machine.
const consoleTimeout = 5 * time.Second

// keepLastWords stores the console line that best explains a failed launch (its "last words") with the instance, because
// deleting the machine also deletes its console. If the console cannot be read, the deletion goes on without the line.
func (l *lane) keepLastWords(ctx context.Context, i *autoscaling.Instance) {
	reader, ok := l.compute.(providers.ConsoleReader)
	hasFailed := i.Failure() != "" && i.MachineID != "" && i.Origin != autoscaling.OriginAttached
	if !ok || !hasFailed || i.LastWords() != "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, consoleTimeout)
	defer cancel()
	log, err := reader.ReadLog(ctx, i.Host, string(i.ID), providers.LogOptions{Tail: -1})
	if err != nil {
		l.t.log.Debug("console not read", "instance", i.ID, "error", err)
		return
	}
	defer log.Close()
	console, _ := io.ReadAll(log) // its start is better than nothing
	if line := lastwords.OfConsole(l.t.masker().Output(i, string(console))); line != "" {
		l.t.reporter.report(fact{apply: func(tx *fsm.Tx) { reports.RecordLastWords(tx, i.Group, i.ID, strconv.Quote(line)) }})
	}
}
