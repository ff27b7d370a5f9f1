package manifest

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	goyaml "github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/parser"
	"go.yaml.in/yaml/v4"
)

// Problem is a mistake in a file.
type Problem struct {
	File         string
	Line, Column int // from 1; column 0 if only the line is known
	Message      string
	// Source is the line with a mark below the mistake. It may be empty.
	Source string

	last bool // the file was not read beyond it
}

func (p *Problem) Error() string {
	where := p.File
	if p.Line > 0 {
		where += ":" + strconv.Itoa(p.Line)
	}
	if p.Column > 0 {
		where += ":" + strconv.Itoa(p.Column)
	}
	text := where + ": " + p.Message
	if p.Source != "" {
		text += "\n" + p.Source
	}
	return text
}

// problemsShown is the number of mistakes that are shown at once.
const problemsShown = 50

// Problems are the mistakes in one or more files.
type Problems []*Problem

func (p Problems) Error() string {
	var lines []string
	for i, one := range p {
		if i == problemsShown {
			format := "and %d more mistakes"
			if slices.ContainsFunc(p, func(p *Problem) bool { return p.last }) {
				format = "and at least %d more mistakes"
			}
			lines = append(lines, fmt.Sprintf(format, len(p)-i))
			break
		}
		lines = append(lines, one.Error())
	}
	return strings.Join(lines, "\n")
}

// maxProblems is the number of mistakes at which reading stops, and maxNotes the number of notes of a document.
const (
	maxProblems = 1000
	maxNotes    = 20
)

// file collects the problems of one file.
type file struct {
	name, text string
	readFrom   ReadFrom // nil: from is refused
	problems   Problems
	places     map[[2]int]bool // of the problems
	found      int             // counts problems, including those that are not kept
	stopped    bool
	aliased    int      // what aliases have added to the size
	notes      []string // of the current document
}

// problem records a mistake at a node.
func (f *file) problem(node *yaml.Node, format string, args ...any) {
	f.problemAt(node.Line, node.Column, format, args...)
}

// problemAt records a mistake. Of several mistakes at one place it keeps the first, which is the most specific.
func (f *file) problemAt(line, column int, format string, args ...any) {
	f.found++
	if place := [2]int{line, column}; !f.stopped && !f.places[place] {
		f.places[place], f.stopped = true, len(f.problems)+1 == maxProblems
		p := &Problem{File: f.name, Line: line, Column: column, Message: fmt.Sprintf(format, args...), last: f.stopped}
		f.problems = append(f.problems, p)
	}
}

// note records something that the user should know about a value that is accepted.
func (f *file) note(node *yaml.Node, format string, args ...any) {
	switch {
	case len(f.notes) < maxNotes:
		f.notes = append(f.notes, fmt.Sprintf("%s:%d:%d: ", f.name, node.Line, node.Column)+fmt.Sprintf(format, args...))
	case len(f.notes) == maxNotes:
		f.notes = append(f.notes, fmt.Sprintf("%s:%d: further notes on this document are not shown", f.name, node.Line))
	}
}

// sortedProblems returns the problems in the order of the file, those that are shown with their source.
func (f *file) sortedProblems() Problems {
	slices.SortStableFunc(f.problems, func(a, b *Problem) int { return a.Line - b.Line })
	rest, at := f.text, 1
	for _, p := range f.problems[:min(len(f.problems), problemsShown)] {
		for ; at < p.Line; at++ {
			_, rest, _ = strings.Cut(rest, "\n")
		}
		line, _, _ := strings.Cut(rest, "\n")
		p.Message = hideSecrets(p.Message)
		if strings.ContainsRune(line, '\u00a0') {
			p.Message += " (the line has a no-break space, which is not a space in YAML)"
		}
		if p.Column > 0 {
			number := strconv.Itoa(p.Line)
			source, mark := excerpt(hideSecrets(line), p.Column-1)
			p.Source = fmt.Sprintf("  %s | %s\n  %s | %s^", number, source, strings.Repeat(" ", len(number)), strings.Repeat(" ", mark))
		}
	}
	return f.problems
}

// maxExcerpt is the number of characters of a line that are shown.
const maxExcerpt = 160

// excerpt returns the part of a line to show, since a line may have megabytes, and the position of the mark in it.
func excerpt(line string, at int) (text string, mark int) {
	length := utf8.RuneCountInString(line)
	if length <= maxExcerpt {
		return line, at
	}
	const cut = "…"
	from := min(max(0, at-maxExcerpt/2), length-maxExcerpt)
	to := from + maxExcerpt
	for range from {
		_, size := utf8.DecodeRuneInString(line)
		line = line[size:]
	}
	text, mark = fmt.Sprintf("%.*s", maxExcerpt, line), at-from
	if from > 0 {
		text, mark = cut+text, mark+1
	}
	if to < length {
		text += cut
	}
	return text, mark
}

var (
	yamlLine      = regexp.MustCompile(`^yaml: (?:line (\d+): )?(.*)$`)
	unknownAnchor = regexp.MustCompile(`^unknown anchor '(.*)' referenced$`)
)

// The second parser's memory grows with the square of the nesting, so it gets few and small documents.
const (
	exactProblems   = 10
	exactIndicators = 1000
	exactSize       = 64 << 10
)

// syntax records an error in the YAML syntax. The parser that reads the documents reports a line that may be off by one;
// a second parser knows the exact position.
func (f *file) syntax(err error, c chunk) {
	line, column, message := 1, 0, err.Error()
	if m := yamlLine.FindStringSubmatch(message); m != nil {
		message = m[2]
		if n, err := strconv.Atoi(m[1]); err == nil {
			line = n
		}
	}
	if m := unknownAnchor.FindStringSubmatch(message); m != nil {
		at := c.skip(max(0, strings.Index(c.text, "*"+m[1])))
		f.problemAt(at.lines+1, at.columns+1, "*%.80s has no anchor before it in this document: put it in quotes if it is text", m[1])
		return
	}
	if len(f.problems) < exactProblems && len(c.text) <= exactSize && indicators(c.text) <= exactIndicators {
		var wrong *goyaml.SyntaxError
		if _, exact := parser.ParseBytes([]byte(c.text), 0); errors.As(exact, &wrong) && wrong.Token != nil {
			line, column, message = wrong.Token.Position.Line, wrong.Token.Position.Column, wrong.Message
		}
	}
	line, column = c.position(line, column)
	f.problemAt(line, column, "%s", message)
}
