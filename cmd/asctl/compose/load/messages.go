package load

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/compose-spec/compose-go/v2/template"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/manifest"
)

const (
	maxProblems = 100
	maxMessage  = 600
)

// refuse records a mistake once, although an anchor or a file may be read many times.
func (r *reader) refuse(at translate.Position, format string, args ...any) {
	p := &manifest.Problem{File: at.File, Line: at.Line, Message: fmt.Sprintf(format, args...)}
	isKnown := slices.ContainsFunc(r.problems, func(other *manifest.Problem) bool { return *other == *p })
	if !r.isStopped && !isKnown && len(r.problems) < maxProblems {
		r.problems = append(r.problems, p)
	}
}

func (r *reader) warn(at translate.Position, format string, args ...any) {
	if text := at.String() + ": " + fmt.Sprintf(format, args...); !slices.Contains(r.warnings, text) {
		r.warnings = append(r.warnings, text)
	}
}

func (r *reader) refuseTemplate(at translate.Position, err error) {
	missing, isMissing := errors.AsType[*template.MissingRequiredError](err)
	if !isMissing {
		r.refuse(at, "a value has a ${ that begins no variable: write ${NAME}, or $$ for a dollar sign")
		return
	}
	reason := ""
	if missing.Reason != "" {
		reason = fmt.Sprintf(" (%.200s)", r.redactWords(missing.Reason))
	}
	r.refuse(at, "the variable %s is not set%s: set it in .env, or in the environment", missing.Variable, reason)
}

// noteLog turns the warnings of compose-go into ours. Those of variables that are not set were taken by the scan.
func (r *reader) noteLog(origin *translate.Origin) {
	r.log.takeUnset()
	for _, message := range r.log.messages {
		if !strings.Contains(message, "`version` is obsolete") {
			r.warn(locate(message, origin), "%s", r.redactWords(message))
		}
	}
}

// explain reports an error of compose-go at the key that it names.
func (r *reader) explain(err error, origin *translate.Origin) {
	message := strings.ReplaceAll(err.Error(), r.current+string(os.PathSeparator), "")
	message = strings.TrimSuffix(message, ": invalid compose project")
	message = validating.ReplaceAllString(message, "")
	at := locate(message, origin)
	if at.Line == 0 {
		at = locateValue(message, origin.Find("services"), at)
	}
	r.refuse(at, "%.*s", maxMessage, strings.Join(strings.Fields(r.redactWords(message)), " "))
}

var (
	validating = regexp.MustCompile(`^validating [^\n]*?: `)
	keyPath    = regexp.MustCompile(`\b(services|volumes|networks|configs|secrets)[.\[][\w.\[\]-]+`)
	namedKey   = regexp.MustCompile(`\b(service|volume|network|config|secret) "([^"]+)"`)
	unknownKey = regexp.MustCompile(`additional properties '([^']+)'`)
)

// locate returns the position of the key that a message of compose-go names.
func locate(message string, origin *translate.Origin) translate.Position {
	var path []string
	if m := namedKey.FindStringSubmatch(message); m != nil {
		path = []string{m[1] + "s", m[2]}
	}
	if m := keyPath.FindString(message); m != "" {
		path = strings.FieldsFunc(m, func(r rune) bool { return strings.ContainsRune(".[]", r) })
	}
	if m := unknownKey.FindStringSubmatch(message); m != nil {
		path = append(path, m[1])
	}
	return origin.Position(path...)
}

// locateValue returns the position of a port or a mount whose text the message ends with or quotes, or else otherwise.
func locateValue(message string, services *translate.Origin, otherwise translate.Position) translate.Position {
	if services == nil {
		return otherwise
	}
	last := message[strings.LastIndexByte(message, ' ')+1:]
	for _, name := range sortedKeys(services.Below) {
		for _, list := range []string{"ports", "volumes"} {
			items := services.Find(name, list)
			if items == nil {
				continue
			}
			for _, key := range sortedKeys(items.Below) {
				value := items.Below[key].Value
				isNamed := strings.Contains(message, " "+value+": ") || slices.Contains(strings.Split(value, ":"), last)
				if value != "" && isNamed {
					return items.Below[key].At
				}
			}
		}
	}
	return otherwise
}

// minTelling is the length from which a value in one of our messages may give a secret away.
const minTelling = 8

// redactValues replaces each long value of a variable by ${NAME}. It is for our own messages, which quote only whole
// values of keys such as paths and images.
func (r *reader) redactValues(message string) string {
	values := sortedKeys(r.values)
	slices.SortStableFunc(values, func(a, b string) int { return len(b) - len(a) })
	for _, value := range values {
		if len(value) < minTelling {
			break
		}
		quoted := strconv.Quote(value)
		for _, form := range []string{value, quoted[1 : len(quoted)-1]} {
			if strings.Contains(message, form) && !r.isWritten(form) {
				message = strings.ReplaceAll(message, form, "${"+r.values[value]+"}")
			}
		}
	}
	return message
}

var word = regexp.MustCompile(`\$\{\w+\}|[\pL\pN]+`)

// redactWords also replaces each word of each value. It is for the messages of compose-go, which quote any part of one.
func (r *reader) redactWords(message string) string {
	names := map[string]string{}
	for _, value := range sortedKeys(r.values) {
		for part := range strings.FieldsFuncSeq(value, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsNumber(c) }) {
			names[strings.ToLower(part)] = r.values[value]
			// A size or a duration is reported without its number.
			names[strings.ToLower(strings.TrimLeft(part, "0123456789"))] = r.values[value]
		}
	}
	return word.ReplaceAllStringFunc(r.redactValues(message), func(found string) string {
		if name := names[strings.ToLower(found)]; name != "" && !r.isWritten(found) {
			return "${" + name + "}"
		}
		return found
	})
}

// isWritten reports whether a Compose file has the text, which is then no secret.
func (r *reader) isWritten(text string) bool {
	return slices.ContainsFunc(r.texts, func(file string) bool { return strings.Contains(file, text) })
}
