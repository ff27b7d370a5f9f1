package translate

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/mattn/go-shellwords"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// commandLine is a program with its arguments: a container's entry point and command, or a part of its shell script.
type commandLine struct {
	// words are without quotes. In a script they may have variables.
	words []string
	// script points into the configuration, or is nil. offsets has where each word starts in it, and where the last ends.
	script  *string
	offsets []int
	// isLast reports that nothing follows it, so that it can take the place of the shell.
	isLast bool
	// isInBackground reports that the script goes on while it, or a command behind it, runs.
	isInBackground bool
}

var (
	shellName   = regexp.MustCompile(`^(ba|da|a|z)?sh$`)
	scriptFlag  = regexp.MustCompile(`^-[a-z]*c[a-z]*$`)
	namedOption = regexp.MustCompile(`^-[a-zA-Z]*[oO]$`)
	assignment  = regexp.MustCompile(`^\w+=`)
	bareWord    = regexp.MustCompile(`^[\w./-]+$`)
	// shellToken matches what is skipped (a comment, a continued line, a redirection), then a word, then an operator.
	shellToken = regexp.MustCompile(`#.*|\\\n|[\d&]?[<>]+&? *[^\s;&|]+|` +
		`((?:\$\([^)]*\)|[^\s'"\\;&|<>()]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+)|(&&|[;&|()\n])`)
)

// commandLines returns the commands that a configuration runs, as far as it tells.
func commandLines(c *pb.Configuration) []commandLine {
	words := slices.Concat(c.Command, c.Args)
	isShellOption := false // the -c in "sh start.sh celery worker -c 4" is none
	for n, word := range words {
		switch {
		case !isShellOption:
			isShellOption = shellName.MatchString(path.Base(word))
		case !scriptFlag.MatchString(words[n-1]):
			isShellOption = strings.HasPrefix(word, "-") || namedOption.MatchString(words[n-1])
		case n < len(c.Command):
			return splitScript(&c.Command[n])
		default:
			return splitScript(&c.Args[n-len(c.Command)])
		}
	}
	return []commandLine{{words: words, isLast: true}}
}

func splitScript(script *string) (lines []commandLine) {
	isOpen := false
	for _, match := range shellToken.FindAllStringSubmatchIndex(*script, -1) {
		token := (*script)[match[0]:match[1]]
		isWord := match[2] >= 0
		isOperator := match[4] >= 0
		startsLine := isWord && !isOpen
		joinsLines := isOperator && token != ";" && token != "\n"
		followsLine := startsLine || joinsLines
		if len(lines) > 0 && followsLine {
			lines[len(lines)-1].isLast = false
		}
		for n := 0; token == "&" && n < len(lines); n++ {
			lines[n].isInBackground = true
		}
		if startsLine {
			lines = append(lines, commandLine{script: script, isLast: true})
		}
		if isWord {
			l := &lines[len(lines)-1]
			l.offsets = append(l.offsets[:len(l.words)], match[0], match[1])
			l.words = append(l.words, unquoted(token))
			l.isInBackground = l.isInBackground || token == "--detach"
		}
		if isWord || isOperator {
			isOpen = isWord
		}
	}
	return lines
}

// setsVariables reports whether the line's assignments also hold for later ones.
func (l commandLine) setsVariables() bool {
	program := slices.IndexFunc(l.words, func(word string) bool { return !assignment.MatchString(word) })
	return program < 0 || l.words[program] == "export"
}

func unquoted(token string) string {
	if words, err := shellwords.Parse(token); err == nil && len(words) == 1 {
		return words[0]
	}
	return token
}

// insert adds words to the configuration, before the line's word n. Several calls must go from right to left.
func (l commandLine) insert(c *pb.Configuration, n int, words ...string) {
	switch {
	case l.script != nil:
		text := ShellWords(words...) + " "
		if n == len(l.words) {
			text = " " + ShellWords(words...)
		}
		*l.script = (*l.script)[:l.offsets[n]] + text + (*l.script)[l.offsets[n]:]
	case n < len(c.Command):
		c.Command = slices.Insert(c.Command, n, words...)
	default:
		c.Args = slices.Insert(c.Args, n-len(c.Command), words...)
	}
}

// ShellWords returns the words as a shell reads them.
func ShellWords(words ...string) string {
	quoted := slices.Clone(words)
	for n, word := range words {
		if !bareWord.MatchString(word) {
			quoted[n] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}

// arguments are the words behind the name of a program.
type arguments []string

// values returns those of an option, in any of the forms -q a, -qa, --queue a and --queue=a.
func (a arguments) values(names ...string) (values []string) {
	for n, word := range a {
		for _, name := range names {
			rest, hasName := strings.CutPrefix(word, name)
			switch {
			case !hasName:
			case rest == "":
				values = append(values, a[n+1:min(n+2, len(a))]...)
			case rest[0] == '=', len(name) == 2:
				values = append(values, strings.TrimPrefix(rest, "="))
			}
		}
	}
	return values
}

// value returns the last value of an option, or "".
func (a arguments) value(names ...string) string {
	values := a.values(names...)
	if len(values) == 0 {
		return ""
	}
	return values[len(values)-1]
}

// splitSwitches turns -su into -s -u. letters are the short options that take no value.
func (a arguments) splitSwitches(letters string) (split arguments) {
	joined := regexp.MustCompile(`^-[` + letters + `][a-zA-Z]`)
	for _, word := range a {
		for joined.MatchString(word) {
			split = append(split, word[:2])
			word = "-" + word[2:]
		}
		split = append(split, word)
	}
	return split
}

func (a arguments) has(words ...string) bool {
	return slices.ContainsFunc(a, func(word string) bool { return slices.Contains(words, word) })
}

// operands returns the words that belong to no option. switches are the options that take no value.
func (a arguments) operands(switches ...string) (operands []string) {
	for n := 0; n < len(a); n++ {
		word := a[n]
		isLong := strings.HasPrefix(word, "--") && !strings.Contains(word, "=")
		switch {
		case !strings.HasPrefix(word, "-"):
			operands = append(operands, word)
		case slices.Contains(switches, word):
		case isLong, len(word) == 2:
			n++
		}
	}
	return operands
}
