package docker

import (
	"bufio"
	"bytes"
	"io"
	"time"
)

// lineTimeFormat is that of providers.LogOptions.Timestamps.
const lineTimeFormat = "2006-01-02T15:04:05.000000000Z "

// timedLines reads a log that the engine sends with times, and leaves one time before each line. The engine splits lines
// at 16 KiB and gives each part a time, and Podman writes times in another way.
type timedLines struct {
	io.Closer
	messages   *bufio.Reader
	isTerminal bool
	isInLine   bool
	unread     []byte
	err        error // follows what is unread
}

func newTimedLines(output io.ReadCloser, isTerminal bool) *timedLines {
	return &timedLines{Closer: output, messages: bufio.NewReader(output), isTerminal: isTerminal}
}

func (t *timedLines) Read(p []byte) (int, error) {
	for len(t.unread) == 0 && t.err == nil { // ends at the next message with content, or at the end of the output
		var message []byte
		message, t.err = nextMessage(t.messages, t.isTerminal)
		t.add(message)
	}
	if len(t.unread) == 0 {
		return 0, t.err
	}
	n := copy(p, t.unread)
	t.unread = t.unread[n:]
	return n, nil
}

func (t *timedLines) add(message []byte) {
	stamp, text, _ := bytes.Cut(message, []byte(" "))
	written, err := time.Parse(time.RFC3339Nano, string(stamp))
	if err != nil { // errors of the engine have no time
		written = time.Now()
		text = message
	}
	for line := range bytes.Lines(text) {
		if !t.isInLine {
			t.unread = written.UTC().AppendFormat(t.unread, lineTimeFormat)
		}
		t.unread = append(t.unread, line...)
		t.isInLine = !bytes.HasSuffix(line, []byte("\n"))
	}
}

// withTimes returns the ending with its time before each line.
func (e *ending) withTimes() ending {
	var timed ending
	for _, l := range e.lines {
		l.Text = time.UnixMilli(l.UnixMilli).UTC().Format(lineTimeFormat) + l.Text
		timed.lines = append(timed.lines, l)
	}
	return timed
}
