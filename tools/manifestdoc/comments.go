package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// comments has the comments of fields, oneofs and enum values by their full names. Compiled descriptors lack them.
type comments map[protoreflect.FullName]string

var (
	blockStart = regexp.MustCompile(`^( *)(message|oneof) (\w+) \{$`)
	member     = regexp.MustCompile(`^[\w.<>, ]*?(\w+) = \d+`)
)

// readComments reads the .proto files of the API.
func readComments(repository string) (comments, error) {
	files, err := filepath.Glob(filepath.Join(repository, "proto/autoscaling/v1/*.proto"))
	if err != nil {
		return nil, err
	}
	c := comments{}
	for _, name := range files {
		source, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		c.add(string(source))
	}
	return c, nil
}

// add reads one file. It relies on the layout of `buf format`: a message ends at a brace with its own indentation.
func (c comments) add(source string) {
	scope := protoreflect.FullName("autoscaling.v1")
	var ends []string // the last line of each open message
	var above []string
	for line := range strings.SplitSeq(source, "\n") {
		if text, isComment := strings.CutPrefix(strings.TrimSpace(line), "//"); isComment {
			above = append(above, strings.Fields(text)...)
			continue
		}
		block := blockStart.FindStringSubmatch(line)
		field := member.FindStringSubmatch(line)
		switch {
		case block != nil && block[2] == "message":
			scope = scope.Append(protoreflect.Name(block[3]))
			ends = append(ends, block[1]+"}")
		case block != nil:
			c[scope.Append(protoreflect.Name(block[3]))] = strings.Join(above, " ")
		case field != nil:
			c[scope.Append(protoreflect.Name(field[1]))] = strings.Join(above, " ")
		case len(ends) > 0 && line == ends[len(ends)-1]:
			scope = scope.Parent()
			ends = ends[:len(ends)-1]
		}
		above = nil
	}
}

// facts are the parts of a field's comment.
type facts struct {
	meaning, limits, byDefault string
	required                   bool
}

var (
	sentenceEnd   = regexp.MustCompile(`\.( |$)`)
	limitsClause  = regexp.MustCompile(`^(-?[\d.]+( \w+)? to |(up to|at most|above) \d)`)
	defaultClause = regexp.MustCompile(`^([Dd]efault:?|Unset:) (.+)`)
)

// takeApart splits a comment such as "Time limit of one probe; 1 to 300 s, default 5 s." into its facts. A clause that
// is no range, no default and not "Required" belongs to the meaning.
func takeApart(comment string) facts {
	var f facts
	var sentences []string
	for _, sentence := range sentenceEnd.Split(comment, -1) {
		var kept []string
		for clause := range strings.SplitSeq(strings.ReplaceAll(sentence, ", default ", "; default "), "; ") {
			byDefault := defaultClause.FindStringSubmatch(clause)
			switch {
			case clause == "Required":
				f.required = true
			case byDefault != nil:
				f.byDefault = byDefault[2]
			case limitsClause.MatchString(clause):
				f.limits = clause
			case clause != "":
				kept = append(kept, clause)
			}
		}
		if kept != nil {
			sentences = append(sentences, strings.Join(kept, "; ")+".")
		}
	}
	f.meaning = strings.Join(sentences, " ")
	return f
}
