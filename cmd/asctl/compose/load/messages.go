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

	"github.com/compose-spec/compose-go/v2/schema"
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
	message = preamble.ReplaceAllString(message, "")
	at := locate(message, origin)
	if m := falseSchema.FindStringSubmatch(message); m != nil {
		message = fmt.Sprintf("%s has no key %.80q%s", m[1], m[2], manifest.Suggest(m[2], serviceKeys()))
	}
	if at.Line == 0 {
		at = locateValue(message, origin.Find("services"), at)
	}
	hint := ""
	if slices.ContainsFunc(r.texts, misplacedNoBreak.MatchString) {
		hint = noBreakHint
	}
	r.refuse(at, "%.*s%s", maxMessage, strings.Join(strings.Fields(r.redactWords(message)), " "), hint)
}

const noBreakHint = " (the file has a no-break space, which is not a space in YAML)"

// misplacedNoBreak matches one in an indentation, or after a key or a dash. That may be valid YAML of another shape.
var misplacedNoBreak = regexp.MustCompile(`(?m)^[ -]*([\w.-]+:)?\x{a0}`)

// serviceKeys returns the keys that Compose allows in a service.
func serviceKeys() (keys []string) {
	for _, path := range schema.AttributePaths() {
		if parts := path.Parts(); len(parts) == 3 && parts[0] == "services" {
			keys = append(keys, parts[2])
		}
	}
	return keys
}

var (
	falseSchema = regexp.MustCompile(`^(services\..+)\.([^.]+) false schema$`)
	preamble    = regexp.MustCompile(`^(validating [^\n]*?: |decoding failed due to the following error\(s\):\s*)`)
	undefined   = regexp.MustCompile(`refers to undefined (volume|network|config|secret) `)
	keyPath     = regexp.MustCompile(`\b(services|volumes|networks|configs|secrets)[.\[][\w.\[\]-]+`)
	namedKey    = regexp.MustCompile(`\b(service|volume|network|config|secret) "([^"]+)"`)
	unknownKey  = regexp.MustCompile(`additional properties '([^']+)'`)
)

// locate returns the position of the key that a message of compose-go names.
func locate(message string, origin *translate.Origin) translate.Position {
	var path []string
	if m := namedKey.FindStringSubmatch(message); m != nil {
		path = []string{m[1] + "s", m[2]}
	}
	if m := undefined.FindStringSubmatch(message); m != nil {
		return origin.Position(append(path, m[1]+"s")...)
	}
	if m := keyPath.FindString(message); m != "" {
		path = strings.FieldsFunc(m, func(r rune) bool { return strings.ContainsRune(".[]", r) })
	}
	if m := unknownKey.FindStringSubmatch(message); m != nil {
		path = append(path, m[1])
	}
	return origin.Position(path...)
}

// locateValue returns the position of the health check, port or mount that a message without a key is about.
func locateValue(message string, services *translate.Origin, otherwise translate.Position) translate.Position {
	if services == nil {
		return otherwise
	}
	last := message[strings.LastIndexByte(message, ' ')+1:]
	for _, name := range sortedKeys(services.Below) {
		first := services.Find(name, "healthcheck", "test", "0")
		if first != nil && strings.HasPrefix(message, "healthcheck.test") && !strings.Contains(message, `"`+first.Value+`"`) {
			return first.At
		}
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

// redactValues replaces each value that may be a credential by ${NAME}. It is for our own messages, which quote the
// values of keys such as paths and images whole, or their beginning.
func (r *reader) redactValues(message string) string {
	values := sortedKeys(r.values)
	slices.SortStableFunc(values, func(a, b string) int { return len(b) - len(a) })
	for _, value := range values {
		if len(value) < translate.MinHidden || !translate.IsTelling(r.values[value], translate.Value(value)) {
			continue
		}
		quoted := strconv.Quote(value)
		for _, form := range []string{value, quoted[1 : len(quoted)-1], strings.ToLower(value)} {
			if part := quotedPart(message, form); part != "" && !r.isWritten(part) {
				message = strings.ReplaceAll(message, part, "${"+r.values[value]+"}")
			}
		}
	}
	return message
}

// minCut is the length from which the beginning of a value is taken for a quotation that was cut.
const minCut = 16

// quotedPart returns the value if the message has it, or else its beginning where a quotation ends with that, or "".
func quotedPart(message, value string) string {
	if strings.Contains(message, value) {
		return value
	}
	for n := minCut; n < len(value) && strings.Contains(message, value[:n]); n++ {
		for _, end := range []string{`"`, "…", "..."} {
			if strings.Contains(message, value[:n]+end) {
				return value[:n]
			}
		}
	}
	return ""
}

var word = regexp.MustCompile(`\$\{\w+\}|[\pL\pN]+`)

// redactWords also replaces each word of each value. It is for the messages of compose-go, which quote any part of one.
func (r *reader) redactWords(message string) string {
	isSeparator := func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsNumber(c) }
	names := map[string]string{}
	for _, value := range sortedKeys(r.values) {
		for part := range strings.FieldsFuncSeq(value, isSeparator) {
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
