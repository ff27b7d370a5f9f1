package translate

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/dumps"
)

// This file decides which values of variables must not be printed. It starts from the keys in which the files have a
// variable, and not from a list of fields, so a new key or field is masked unless it is listed as a name.

// MinHidden keeps values such as 1 and true from hiding every text that has them.
const MinHidden = 6

// credential is a value that may be secret, in one key of the files.
type credential struct {
	variable string
	value    Value
	key      []string
	// fields are those that the key is translated to, where even a short value or a common word is masked.
	fields []string
	// isDistinct reports that only the variable can have put the value into a field, so it is masked in all of them.
	isDistinct bool
}

// secretName matches the variables that are masked even in a name. Unlike credentialName, it spares KEYCLOAK_TAG.
var secretName = regexp.MustCompile(`(?i)(pass(word|wd|phrase)?|secret|token|credentials?|(^|_|api)key|(^|_)(pw|pin)|_pwd)[_\d]*$`)

// nameFields have names, directories and schedules, which people need to read.
var nameFields = []string{
	"image", "hostname", "hostnames", "redirecthostnames", "servicenames", "extrahosts", "volumes", "sharedvolumes",
	"provider", "pool", "zones", "hostselector", "imagepullsecret", "rule", "cron", "timezone", "stopsignal",
	"user", "workingdir", "disposablepaths", "jobgroup",
}

// nameIn returns the part of a field's string that is a name. The path of a URL is none.
func nameIn(field, text string) string {
	switch {
	case field == "hostnames":
		return autoscaling.HostOf(text)
	case slices.Contains(nameFields, field):
		return text
	}
	return ""
}

// ownWords are in asctl's results, which programs read. Hiding the password "secret" there would also give it away.
const ownWords = "namespaces configurations groups scheduled-tasks secrets volumes password created updated unchanged deleted restored"

// publicTexts are what a project shows anyway, in lower case.
type publicTexts struct {
	// names may come from variables. given has the texts of the files, of the command line and of AS itself.
	names, given string
}

func (t *translator) publicTexts() publicTexts {
	names := []string{t.project.Name, t.project.Namespace}
	given := slices.Concat(names, t.Texts, []string{fmt.Sprint(t.options), ProjectLabel, ServiceLabel, ownWords})
	for _, s := range t.services {
		names = append(names, s.Name, s.ID)
		visitTexts(s.resources(), func(at place, text string) { names = append(names, nameIn(at.field, text)) })
		if dumps.Of(s.dumpBackup.GetDump()) != "" {
			given = slices.Concat(given, s.dumpBackup.Dump, s.dumpBackup.Restore)
		}
		if s.x.queue != nil {
			given = append(given, rqCheck, parentsCheck, pythonLauncher, rqStop, byAnswer, celeryStopOf(""), celeryCheck)
			given = append(given, sidekiqCheck, sidekiqHeartbeat)
		}
		for name := range s.compose.Environment {
			if s.origin.Find("environment", name) == nil { // it is from env_file
				given = append(given, name)
			}
		}
	}
	allNames := strings.ToLower(strings.Join(names, "\n"))
	for variable, value := range t.Origin.variables() { // IMAGE=postgres:17 stays readable beside PASSWORD=postgres
		if !secretName.MatchString(variable) && strings.Contains(allNames, strings.ToLower(string(value))) {
			given = append(given, string(value))
		}
	}
	return publicTexts{names: allNames, given: strings.ToLower(strings.Join(given, "\n"))}
}

func (p publicTexts) isGiven(v Value) bool {
	return strings.Contains(p.given, strings.ToLower(string(v)))
}

// isName reports whether a value stays readable: hiding the password "postgres" would garble each line about that service.
func (p publicTexts) isName(variable string, v Value) bool {
	isMisplacedSecret := secretName.MatchString(variable) && !p.isGiven(v)
	return !isMisplacedSecret && strings.Contains(p.names, strings.ToLower(string(v)))
}

// candidates returns the values that may be credentials, in a key and below it. o may be nil.
func (p publicTexts) candidates(o *Origin, key []string) (found []credential) {
	if o == nil {
		return nil
	}
	for _, variable := range sortedKeys(o.Variables) {
		value := o.Variables[variable]
		isInEnvironment := len(key) >= 2 && key[len(key)-2] == "environment"
		becomesSecret := isInEnvironment && !strings.Contains(key[len(key)-1], string(value))
		if becomesSecret || !IsTelling(variable, value) {
			continue
		}
		c := credential{variable: variable, value: value, key: key, fields: fieldsOf(key)}
		if p.isName(variable, value) {
			c.fields = slices.DeleteFunc(c.fields, func(field string) bool { return slices.Contains(nameFields, field) })
		} else {
			c.isDistinct = len(value) >= MinHidden && !p.isGiven(value)
		}
		found = append(found, c)
	}
	for _, name := range sortedKeys(o.Below) {
		found = append(found, p.candidates(o.Below[name], append(slices.Clone(key), name))...)
	}
	return found
}

// fieldsOf returns the names that the field for a key of a service may have.
func fieldsOf(key []string) (fields []string) {
	if len(key) == 0 {
		return nil
	}
	switch key[0] {
	case "entrypoint", "command":
		return []string{"command", "args"}
	case "build", "labels", "deploy", "env_file": // fields with the names of their keys have other origins
		return nil
	}
	for _, name := range key {
		fields = append(fields, fieldName(name))
	}
	return fields
}

// findConfidential notes the credentials of each service, and collects the values that no message may quote.
func (t *translator) findConfidential() {
	public := t.publicTexts()
	t.project.public = public
	all := map[Value]bool{}
	shared := t.sharedCandidates(public)
	for _, s := range t.services {
		s.keepCredentials(append(public.candidates(s.origin, nil), shared...))
		s.warnOfVariables()
		var lines []string
		for _, c := range s.credentials {
			if !public.isName(c.variable, c.value) {
				lines = append(lines, string(c.value)+"\n")
				all[c.value] = true
			}
		}
		s.CommandSecret = Secret{ID: CommandSecretID(s.ID), Value: Value(strings.Join(sortedSet(lines), ""))}
		variables := s.origin.Find("environment").variables()
		for _, key := range [][]string{{"post_start"}, {"pre_stop"}, {"x-as", "hooks"}} {
			maps.Copy(variables, s.origin.Find(key...).variables())
		}
		for _, secret := range s.Secrets {
			variables[strings.TrimPrefix(secret.Hook+"_"+secret.Variable, "_")] = secret.Value
		}
		for name, value := range variables {
			if credentialName.MatchString(name) && !public.isName(name, value) {
				all[value] = true
			}
		}
	}
	for name, value := range t.Project.Environment { // the cluster may have one that the files no longer use
		switch v := Value(value); {
		case public.isGiven(v):
		case secretName.MatchString(name):
			all[v] = true
		case len(v) >= MinHidden && IsTelling(name, v):
			t.project.telling = append(t.project.telling, v)
		}
	}
	maps.DeleteFunc(all, func(v Value, _ bool) bool { return len(v) < MinHidden })
	t.project.Confidential = slices.Sorted(maps.Keys(all))
}

// sharedCandidates returns those that may reach a service from outside its own keys: names of volumes, and links.
func (t *translator) sharedCandidates(public publicTexts) (shared []credential) {
	all := public.candidates(t.Origin.Find("volumes"), nil)
	for _, s := range t.services {
		all = append(all, public.candidates(s.origin.Find("links"), nil)...)
	}
	for _, c := range all {
		shared = append(shared, credential{variable: c.variable, value: c.value, isDistinct: c.isDistinct})
	}
	return shared
}

// keepCredentials notes the candidates that the translation has put into a string.
func (s *service) keepCredentials(candidates []credential) {
	s.Credentials = map[string]Value{}
	s.maskedFields = map[string]bool{}
	isFound := make([]bool, len(candidates))
	visitTexts(s.resources(), func(at place, text string) {
		for n, c := range candidates {
			if c.isIn(at.field, text) {
				isFound[n] = true
				s.maskedFields[at.field] = true
			}
		}
	})
	for n, c := range candidates {
		if isFound[n] {
			s.credentials = append(s.credentials, c)
			s.Credentials[c.variable] = c.value
		}
	}
}

// commandKeys are those of the commands that run in a service's container.
var commandKeys = [][]string{
	{"x-as", "group", "busyCheck", "command"},
	{"entrypoint"}, {"command"}, {"healthcheck", "test"}, {"x-as", "group", "backup", "dump"}, {"x-as", "group", "backup", "restore"},
}

// warnOfVariables names all variables in commands, and the credentials in other keys.
func (s *service) warnOfVariables() {
	const exposed = "%s has the value of %s, which every viewer of the configuration can read"
	const inCommand = "%s has the value of %s, which is not stored as a secret; " +
		"to hide it, set it in environment and let a shell read it, as $$NAME"
	named := map[string]Value{}
	for _, key := range commandKeys {
		variables := s.origin.Find(key...).variables()
		if len(variables) > 0 {
			s.warn(key, inCommand, strings.Join(key, "."), strings.Join(sortedKeys(variables), ", "))
		}
		maps.Copy(named, variables)
	}
	for _, c := range s.credentials {
		switch {
		case len(c.key) == 0, named[c.variable] != "":
		case c.key[0] == "post_start", c.key[0] == "pre_stop":
			s.warn(c.key, inCommand, c.key[0], c.variable)
		default:
			s.warn(c.key, exposed, c.key[0], c.variable)
		}
	}
}

// CommandSecretID returns the id of a service's CommandSecret. The server knows it by its end, which must not be cut off.
func CommandSecretID(service string) string {
	const maxService = 31
	if len(service) > maxService {
		sum := sha256.Sum256([]byte(service))
		service = fmt.Sprintf("%.*s-%x", maxService-9, service, sum[:4])
	}
	return service + "-in-command"
}
