package command

import (
	"context"
	"errors"
	"iter"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// maxLogLine is the length at which a line is printed without waiting for its end.
	maxLogLine    = 64 << 10
	logTimeFormat = "2006-01-02T15:04:05.000Z "
)

// logLine is a line of an instance's output, without its newline.
type logLine struct {
	time time.Time // zero if the log has no times
	text string
}

// logView selects and prints lines by their times, which nodes send if they know them.
type logView struct {
	showsTimes bool
	until      time.Time // zero: to the end
	warned     sync.Once
}

func (v *logView) needsTimes() bool { return v.showsTimes || !v.until.IsZero() }

// format returns the line as it is printed.
func (v *logView) format(line logLine) string {
	if v.showsTimes && !line.time.IsZero() {
		return line.time.UTC().Format(logTimeFormat) + line.text + "\n"
	}
	return line.text + "\n"
}

// warnOfMissingTimes says once that the flags cannot work for a log.
func (v *logView) warnOfMissingTimes(line logLine, note func(format string, args ...any)) {
	if v.needsTimes() && line.time.IsZero() {
		v.warned.Do(func() {
			note("warning: --timestamps and --until have no effect on this output: only containers have a time for each line")
		})
	}
}

// lines returns the lines of a log that the view shows. An error ends them.
func (v *logView) lines(ctx context.Context, c *call, request *pb.StreamInstanceLogsRequest) iter.Seq2[logLine, error] {
	r := proto.CloneOf(request)
	r.Timestamps = true
	if v.until.IsZero() || r.TailLines == nil {
		return readLines(ctx, c, r, v.until)
	}
	r.TailLines = nil // the node would count from the end of the log
	return lastLines(readLines(ctx, c, r, v.until), int(request.GetTailLines()))
}

var errEnoughLines = errors.New("no more lines are wanted")

// readLines returns the lines of a log up to the first one that was written after until, unless that is zero.
func readLines(ctx context.Context, c *call, r *pb.StreamInstanceLogsRequest, until time.Time) iter.Seq2[logLine, error] {
	return func(yield func(logLine, error) bool) {
		var splitter lineSplitter
		emit := func(lines []logLine) error {
			for _, line := range lines {
				isLate := !until.IsZero() && line.time.After(until)
				if isLate || !yield(line, nil) {
					return errEnoughLines
				}
			}
			return nil
		}
		err := readLog(ctx, c, r, func(part *pb.StreamInstanceLogsResponse) error { return emit(splitter.add(part)) })
		if errors.Is(err, errEnoughLines) || emit(splitter.take(len(splitter.rest))) != nil {
			return
		}
		if err != nil {
			yield(logLine{}, err)
		}
	}
}

// lastLines returns the last count of the lines, and then their error.
func lastLines(lines iter.Seq2[logLine, error], count int) iter.Seq2[logLine, error] {
	return func(yield func(logLine, error) bool) {
		var last []logLine
		var failure error
		for line, err := range lines {
			failure = err
			if err == nil {
				last = append(last, line)
				last = last[max(0, len(last)-count):]
			}
		}
		for _, line := range last {
			if !yield(line, nil) {
				return
			}
		}
		if failure != nil {
			yield(logLine{}, failure)
		}
	}
}

// lineSplitter turns the parts of a log into lines.
type lineSplitter struct {
	hasTimes bool
	rest     string    // the start of a line
	isInLine bool      // the start of the current line has been returned, because it is long
	time     time.Time // of the last line
}

// add returns the lines that the part completes.
func (s *lineSplitter) add(part *pb.StreamInstanceLogsResponse) []logLine {
	s.hasTimes = s.hasTimes || part.Timestamps
	s.rest += part.Text
	end := strings.LastIndexByte(s.rest, '\n') + 1
	if len(s.rest)-end >= maxLogLine {
		end = len(s.rest)
	}
	return s.take(end)
}

// take returns the lines in the first bytes of the rest.
func (s *lineSplitter) take(size int) (lines []logLine) {
	for text := range strings.Lines(s.rest[:size]) {
		if s.hasTimes && !s.isInLine {
			stamp, after, _ := strings.Cut(text, " ")
			if written, err := time.Parse(time.RFC3339Nano, stamp); err == nil {
				s.time = written
				text = after
			}
		}
		s.isInLine = !strings.HasSuffix(text, "\n")
		lines = append(lines, logLine{s.time, strings.TrimSuffix(text, "\n")})
	}
	s.rest = s.rest[size:]
	return lines
}
