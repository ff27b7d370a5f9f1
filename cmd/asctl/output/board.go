package output

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/charmbracelet/x/ansi"
)

// maxBoardRows keeps a board within a terminal of 24 lines, since what has left the screen cannot be redrawn.
const maxBoardRows = 20

// Board keeps a line for each name at the bottom of a terminal, and redraws the lines in place.
type Board struct {
	Out   io.Writer
	Width func() int
	// Names are in the order of the lines. A name has no line until it has a state.
	Names []string

	mu     sync.Mutex
	states map[string]string
	// recent has the names with a state, and last the one that has changed last.
	recent []string
	// drawn is the number of lines on the screen.
	drawn int
	// isMidLine reports that other output has not ended its line.
	isMidLine bool
}

// Set changes the state of a name, and reports whether the line has room for all of it.
func (b *Board) Set(name, state string) (fits bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.states == nil {
		b.states = map[string]string{}
	}
	state = Escape(strings.Join(strings.Fields(state), " "))
	if b.states[name] != state {
		b.states[name] = state
		b.recent = append(slices.DeleteFunc(b.recent, func(other string) bool { return other == name }), name)
		fmt.Fprint(b.Out, b.erase()+b.draw())
	}
	return ansi.StringWidth(b.line(name)) < b.Width()
}

// Done prints all lines in full, and forgets them. Later output follows below.
func (b *Board) Done() {
	b.mu.Lock()
	defer b.mu.Unlock()
	fmt.Fprint(b.Out, b.erase())
	for _, line := range b.lines(b.recent) {
		fmt.Fprintln(b.Out, line)
	}
	b.recent = nil
	clear(b.states)
}

// Above wraps a stream to the same terminal, so that its output appears above the board.
func (b *Board) Above(stream io.Writer) io.Writer { return aboveBoard{b, stream} }

type aboveBoard struct {
	board  *Board
	stream io.Writer
}

func (w aboveBoard) Write(p []byte) (int, error) {
	b := w.board
	b.mu.Lock()
	defer b.mu.Unlock()
	fmt.Fprint(b.Out, b.erase())
	n, err := w.stream.Write(p)
	if len(p) > 0 {
		b.isMidLine = !bytes.HasSuffix(p, []byte("\n"))
	}
	fmt.Fprint(b.Out, b.draw())
	return n, err
}

// erase returns what removes the board from the screen.
func (b *Board) erase() string {
	if b.drawn == 0 {
		return ""
	}
	sequence := fmt.Sprintf("\r\x1b[%dA\x1b[J", b.drawn)
	b.drawn = 0
	return sequence
}

// draw returns what puts the board on the screen. Of too many lines, it takes those that have changed last.
func (b *Board) draw() string {
	if b.isMidLine {
		return ""
	}
	hidden := max(len(b.recent)-maxBoardRows, 0)
	lines := b.lines(b.recent[hidden:])
	if hidden > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", hidden))
	}
	var text strings.Builder
	for _, line := range lines {
		text.WriteString(ansi.Truncate(line, b.Width()-1, "…") + "\n")
	}
	b.drawn = len(lines)
	return text.String()
}

func (b *Board) lines(shown []string) (lines []string) {
	for _, name := range b.Names {
		if slices.Contains(shown, name) {
			lines = append(lines, b.line(name))
		}
	}
	return lines
}

func (b *Board) line(name string) string {
	width := 0
	for _, other := range b.Names {
		width = max(width, len(other))
	}
	return fmt.Sprintf("%-*s  %s", width, Escape(name), b.states[name])
}
