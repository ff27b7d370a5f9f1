package output

import (
	"fmt"
	"io"
	"strings"
	"time"
	"unicode/utf8"

	"charm.land/bubbles/v2/progress"
	"charm.land/lipgloss/v2"
)

// Progress shows progress: as a bar that is redrawn in place on a terminal, as a line per change elsewhere.
type Progress struct {
	Out      io.Writer
	Terminal bool
	Color    bool
	// Width is the number of columns of the terminal.
	Width int
	last  string
	drawn bool
	// below reports that the cursor is in a line below the bar.
	below bool
}

const (
	barWidth = 20
	// longestTitle leaves room for the text behind the bar.
	longestTitle = 32
)

// Show shows a percentage from 0 to 100, what makes the progress, and what is missing. The elapsed time is shown on a
// terminal only: elsewhere it would make each line new.
func (p *Progress) Show(what string, percent int, elapsed time.Duration, state string) {
	what = Escape(what)
	state = Escape(state)
	line := fmt.Sprintf("%s %d%% %s", what, percent, state)
	if !p.Terminal {
		if line != p.last {
			fmt.Fprintln(p.Out, line)
		}
		p.last = line
		return
	}
	what = Cut(what, longestTitle, true)
	took := short(elapsed)
	// The last column stays free: some terminals begin a new line after it.
	room := p.Width - 1 - utf8.RuneCountInString(what) - 1 - barWidth - 1 - len(took) - 1
	p.drawn = true
	fmt.Fprintf(p.Out, "\r\x1b[K%s %s %s %s", what, p.bar().ViewAs(float64(percent)/100), took, Cut(state, max(room, 0), true))
}

// ShowWaiting is Show with what is waited for and the time left, each of which may be "". On a terminal they get a line of
// their own. Elsewhere a change of the time alone makes no new line.
func (p *Progress) ShowWaiting(what string, percent int, elapsed time.Duration, state, reason, left string) {
	detail := reason
	if left != "" {
		detail = strings.TrimSuffix(left+" left: "+reason, ": ")
	}
	detail = Escape(detail)
	if p.Terminal {
		if p.below {
			fmt.Fprint(p.Out, "\r\x1b[K\x1b[A")
		}
		p.Show(what, percent, elapsed, state)
		if p.below = detail != ""; p.below {
			fmt.Fprint(p.Out, "\n  "+Cut(detail, p.Width-3, true))
		}
		return
	}
	if p.last != state+reason {
		fmt.Fprintln(p.Out, Escape(what), strings.TrimSuffix(Escape(state)+"; "+detail, "; "))
	}
	p.last = state + reason
}

// ShowText shows progress whose end is unknown.
func (p *Progress) ShowText(text string) {
	text = Escape(text)
	switch {
	case p.Terminal:
		p.drawn = true
		fmt.Fprint(p.Out, "\r\x1b[K"+Cut(text, max(p.Width-1, 0), true))
	case text != p.last:
		fmt.Fprintln(p.Out, text)
	}
	p.last = text
}

// Done ends the line of a bar, so that other output begins on a new line.
func (p *Progress) Done() {
	if p.drawn {
		fmt.Fprintln(p.Out)
		p.drawn, p.below = false, false
	}
}

func (p *Progress) bar() *progress.Model {
	options := []progress.Option{progress.WithWidth(barWidth)}
	if p.Color {
		options = append(options, progress.WithDefaultBlend())
	} else {
		options = append(options, progress.WithColors(lipgloss.NoColor{}), progress.WithFillCharacters('#', '.'))
	}
	bar := progress.New(options...)
	if !p.Color {
		bar.EmptyColor = lipgloss.NoColor{}
	}
	return &bar
}
