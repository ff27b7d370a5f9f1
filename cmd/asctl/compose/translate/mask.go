package translate

import (
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
)

// NotShown stands for a string that may have an earlier value of a credential.
const NotShown = "(not shown)"

const wordBreaks = " \t\r\n\"'`\\;&|<>()"

// forms returns the texts that give the credential away in a field.
func (c credential) forms(field string) []string {
	value := string(c.value)
	whole := []string{value, strings.ToLower(value)}
	switch {
	case field == "content": // a file that has the value of a variable is a secret
		return nil
	case slices.Contains(c.fields, field):
		// A command that is written as one string is split into words, which may cut the value.
		words := strings.FieldsFunc(value, func(r rune) bool { return strings.ContainsRune(wordBreaks, r) })
		return append(whole, slices.DeleteFunc(words, func(word string) bool { return len(word) < minWord })...)
	case c.isDistinct:
		return whole
	}
	return nil
}

func (c credential) isIn(field, text string) bool {
	return slices.ContainsFunc(c.forms(field), func(form string) bool { return strings.Contains(text, form) })
}

// hide returns the text with ${NAME} in the place of each credential.
func (s *Service) hide(at place, text string) string {
	var parts [][2]string
	for _, c := range s.credentials {
		for _, form := range c.forms(at.field) {
			parts = append(parts, [2]string{form, "${" + c.variable + "}"})
		}
	}
	slices.SortStableFunc(parts, func(a, b [2]string) int { return len(b[0]) - len(a[0]) })
	var pairs []string
	for _, part := range parts {
		pairs = append(pairs, part[:]...)
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// MaskText returns a text about the project without those credentials that are recognized in any field.
func (p *Project) MaskText(text string) string {
	for _, s := range p.Services {
		text = s.hide(place{}, text)
	}
	return text
}

// Mask returns a copy of one of the service's resources with ${NAME} in the place of each of its Credentials.
func (s *Service) Mask(m proto.Message) proto.Message { return rewritten(m, s.hide) }

// Masked returns a copy of the service in which all resources are masked.
func (s *Service) Masked() *Service {
	masked := *s
	masked.Configuration = rewritten(s.Configuration, s.hide)
	masked.Group = rewritten(s.Group, s.hide)
	masked.Sources = nil
	for _, source := range s.Sources {
		masked.Sources = append(masked.Sources, Source{ID: source.ID, Spec: rewritten(source.Spec, s.hide)})
	}
	masked.Hooks = nil
	for _, hook := range s.Hooks {
		masked.Hooks = append(masked.Hooks, Hook{ID: hook.ID, Spec: rewritten(hook.Spec, s.hide)})
	}
	masked.Rules = nil
	for _, rule := range s.Rules {
		masked.Rules = append(masked.Rules, Rule{ID: rule.ID, Spec: rewritten(rule.Spec, s.hide)})
	}
	masked.Tasks = nil
	for _, task := range s.Tasks {
		masked.Tasks = append(masked.Tasks, Task{ID: task.ID, Spec: rewritten(task.Spec, s.hide)})
	}
	return &masked
}

// MaskLike gives the service each stored string that differs from its own only by the *** with which the server hides a
// credential from viewers. A comparison then leaves those values out.
func (s *Service) MaskLike(stored ...proto.Message) {
	masked := map[string][]string{} // by path
	visitTexts(stored, func(at place, text string) {
		if strings.Contains(text, "***") {
			masked[at.path] = append(masked[at.path], text)
		}
	})
	var values []string
	for _, c := range s.credentials {
		values = append(values, regexp.QuoteMeta(string(c.value)))
	}
	anyValue := "(?i:" + strings.Join(values, "|") + ")"
	change := func(at place, text string) string {
		for _, other := range masked[at.path] {
			pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(other), `\*\*\*`, anyValue) + "$"
			if isLike, _ := regexp.MatchString(pattern, text); isLike { // a value that is no UTF-8 has been refused
				return other
			}
		}
		return text
	}
	s.Configuration = rewritten(s.Configuration, change)
	s.Group = rewritten(s.Group, change)
	for n, hook := range s.Hooks {
		s.Hooks[n].Spec = rewritten(hook.Spec, change)
	}
}

// AddEarlierValues also masks what the service's stored resources have in the place of its credentials. Messages about a
// change quote those values, which the files no longer tell.
func (p *Project) AddEarlierValues(s *Service, stored ...proto.Message) {
	had := map[place][]string{}
	visitTexts(stored, func(at place, text string) { had[at] = append(had[at], text) })
	present := s.credentials
	visitTexts(s.resources(), func(at place, text string) {
		for _, c := range present {
			for _, value := range c.valuesIn(had[at], at.field, text) {
				isPublic := p.public.isGiven(value) || p.public.isName("", value)
				if value != c.value && len(value) >= MinHidden && !isPublic {
					s.credentials = append(s.credentials, credential{variable: c.variable, value: value, isDistinct: true})
					p.Confidential = append(p.Confidential, value)
				}
			}
		}
	})
	slices.Sort(p.Confidential)
}

// AddValuesInPaths also hides the variables that a stored group has in its routes. Messages quote a route that the files
// no longer have.
func (p *Project) AddValuesInPaths(stored proto.Message) {
	visitTexts([]proto.Message{stored}, func(at place, text string) {
		for _, value := range p.telling {
			if at.field == "hostnames" && strings.Contains(strings.TrimPrefix(text, nameIn(at.field, text)), string(value)) {
				p.Confidential = append(p.Confidential, value)
			}
		}
	})
	slices.Sort(p.Confidential)
}

// UnknownInPaths returns the parts of a stored group's routes that the files do not have. Each may be the value of a
// variable that has changed, or whose file is missing.
func (p *Project) UnknownInPaths(stored proto.Message) (parts []Value) {
	visitTexts([]proto.Message{stored}, func(at place, text string) {
		if at.field != "hostnames" {
			return
		}
		for _, segment := range strings.Split(text, "/")[1:] {
			part := Value(segment)
			isPublic := p.public.isGiven(part) || p.public.isName("", part)
			if len(part) >= MinHidden && !isPublic {
				parts = append(parts, part)
			}
		}
	})
	return parts
}

// valuesIn returns what other strings of a field have where the text has the credential, if they are equal apart from that.
func (c credential) valuesIn(others []string, field, text string) (values []Value) {
	before, after, hasValue := strings.Cut(text, string(c.value))
	if !hasValue || !c.isIn(field, text) {
		return nil
	}
	for _, other := range others {
		rest, hasStart := strings.CutPrefix(other, before)
		value, hasEnd := strings.CutSuffix(rest, after)
		if hasStart && hasEnd {
			values = append(values, Value(value))
		}
	}
	return values
}

// Change is a resource as the cluster has it, and as the files want it.
type Change struct {
	Stored, Wanted proto.Message
	// Paths are those of the fields that differ.
	Paths []string
	// HadCredentials reports that an earlier apply of the service has stored a CommandSecret.
	HadCredentials bool
}

// literalFields never get the value of a variable, since that becomes a secret.
var literalFields = []string{"env", "secretenv", "content", "secret", "mode", "labels"}

// MaskStored returns the stored resource as it may be printed. The files do not tell the earlier values of their
// variables, so a string that goes away is hidden whole if it may have one.
func (p *Project) MaskStored(s *Service, c Change) proto.Message {
	stays := map[[2]string]bool{}
	visitTexts([]proto.Message{c.Wanted}, func(at place, text string) { stays[[2]string{at.path, text}] = true })
	known := slices.Clone(p.Confidential)
	for _, secret := range s.Secrets { // the files may have moved a password to the environment
		known = append(known, secret.Value)
	}
	usesCredentials := c.HadCredentials || len(s.credentials) > 0
	return rewritten(c.Stored, func(at place, text string) string {
		isChanged := slices.ContainsFunc(c.Paths, func(path string) bool { return strings.HasPrefix(at.path+".", path+".") })
		isInText := func(v Value) bool { return len(v) >= MinHidden && strings.Contains(text, string(v)) }
		switch {
		case !isChanged, stays[[2]string{at.path, text}]:
			return s.hide(at, text)
		case s.maskedFields[at.field], c.HadCredentials && slices.ContainsFunc(p.Confidential, isInText):
			return NotShown
		case slices.Contains(literalFields, at.field), nameIn(at.field, text) == text:
			return s.hide(at, text)
		case usesCredentials, slices.ContainsFunc(known, isInText):
			return strings.TrimSpace(s.hide(at, nameIn(at.field, text)) + " " + NotShown)
		}
		return text
	})
}
