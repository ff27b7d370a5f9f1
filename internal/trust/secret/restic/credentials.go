package restic

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

var (
	assignment = regexp.MustCompile(`^(?:export\s+)?([A-Za-z_]\w*)\s*=(.*)$`)
	quoted     = regexp.MustCompile(`^(?:"([^"]*)"|'([^']*)')(?:\s+#.*)?$`)
	comment    = regexp.MustCompile(`\s#.*`)
	lineBreak  = regexp.MustCompile(`\r\n|\r|\n`)

	// reserved are the variables with which restic would use another repository or password than the configured ones.
	reserved = []string{
		"RESTIC_REPOSITORY", "RESTIC_REPOSITORY_FILE",
		"RESTIC_PASSWORD", "RESTIC_PASSWORD_FILE", "RESTIC_PASSWORD_COMMAND",
	}
)

// ParseCredentials returns the variables of a file as NAME=VALUE, in its order. The file may have comments, "export" and
// quotes. Values are literal: nothing is expanded or unescaped.
func ParseCredentials(text string) ([]string, error) {
	if strings.ContainsRune(text, 0) {
		return nil, errors.New("is UTF-16 or binary: save it as UTF-8")
	}
	var variables []string
	lineOf := map[string]int{}
	for i, line := range lineBreak.Split(strings.TrimPrefix(text, "\ufeff"), -1) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		name, value, err := parseVariable(line)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		if earlier := lineOf[name]; earlier != 0 {
			return nil, fmt.Errorf("line %d: sets the same variable as line %d: remove one of them", i+1, earlier)
		}
		lineOf[name] = i + 1
		variables = append(variables, name+"="+value)
	}
	if variables == nil {
		return nil, errors.New("has no variable: write lines such as AWS_ACCESS_KEY_ID=VALUE")
	}
	return variables, nil
}

func parseVariable(line string) (name, value string, err error) {
	match := assignment.FindStringSubmatch(line)
	if match == nil {
		return "", "", errors.New("must be NAME=VALUE, with a variable of restic such as AWS_ACCESS_KEY_ID")
	}
	name = match[1]
	switch {
	case name != strings.ToUpper(name):
		return "", "", errors.New("the name must be in capitals, such as AWS_ACCESS_KEY_ID")
	case slices.Contains(reserved, name):
		return "", "", fmt.Errorf("remove %s: the repository and its password have settings of their own", name)
	}
	value, err = parseValue(match[2])
	return name, value, err
}

func parseValue(text string) (string, error) {
	value := strings.TrimSpace(comment.ReplaceAllString(text, ""))
	if match := quoted.FindStringSubmatch(strings.TrimSpace(text)); match != nil {
		value = match[1] + match[2]
	} else if strings.IndexAny(value, `"'“”„‘’`) == 0 {
		return "", errors.New(`a quoted value must be on one line, between two " or two '`)
	}
	isUnreadable := func(r rune) bool { return r == utf8.RuneError || !unicode.IsPrint(r) }
	if strings.ContainsFunc(value, isUnreadable) {
		return "", errors.New("the value has an invisible character, or is not UTF-8: type it again")
	}
	return value, nil
}
