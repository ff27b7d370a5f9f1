package translate

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

var variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.-]*$`)

// reservedVariables are set by the provider.
var reservedVariables = []string{"AS_INSTANCE", "AS_GROUP", "AS_USER_DATA"}

const maxVariableBytes = 32 << 10

// translateEnvironment keeps a value in the clear only if a Compose file has it as text. All others become secrets.
func (s *service) translateEnvironment() {
	c := s.Configuration
	c.Env = map[string]string{}
	c.SecretEnv = map[string]string{}
	for _, name := range sortedKeys(s.compose.Environment) {
		if s.compose.Environment[name] == nil { // it is passed through, and not set
			continue
		}
		value := *s.compose.Environment[name]
		origin := s.origin.Find("environment", name)
		key := at("environment", name)
		if origin == nil {
			key = at("env_file")
		}
		isPublic := value == "" || origin.isLiteral(value)
		switch {
		case !variableName.MatchString(name) || len(name) > 255: // not quoted: it may be a part of a value
			s.refuse(key, "a variable has an invalid name: use letters, digits, _, . and -, with a letter or _ first")
		case slices.Contains(reservedVariables, name):
			s.refuse(key, "AS sets the variable %s itself: remove it", name)
		case !IsText(value):
			s.refuse(key, "the value of %s is not text in UTF-8: save its file as UTF-8, or encode the value", name)
		case isPublic && len(value) > maxVariableBytes, len(value) > maxSecretBytes:
			s.refuse(key, "the value of %s is too long, with %d bytes: mount it as a file", name, len(value))
		case isPublic:
			c.Env[name] = value
			if isRewritten(origin, name) {
				s.warn(key, "environment: YAML reads %s as %.40q, as in Compose: put the value in quotes", name, value)
			}
		default:
			c.SecretEnv[name] = s.addSecret(Secret{Variable: name, Value: Value(value)})
		}
	}
}

// isRewritten reports whether YAML has taken a value for a number or a date, and so changed it, as 1.10 to 1.1.
func isRewritten(o *Origin, name string) bool {
	if o == nil || o.Value == "" || strings.Contains(o.Text, "$") {
		return false
	}
	return !strings.EqualFold(o.Text, o.Value) && o.Text != name+"="+o.Value
}

// IsText reports whether AS can store a value.
func IsText(value string) bool { return utf8.ValidString(value) && !strings.Contains(value, "\x00") }

const maxSecretID = 48

// addSecret returns the id that it gives the secret. An id that is too long or taken ends with a hash of the names.
func (s *service) addSecret(secret Secret) string {
	name := secret.Use()
	secret.ID = slug(s.ID + "-" + strings.TrimPrefix(strings.TrimPrefix(name, secretsDirectory), "/"))
	if len(secret.ID) > maxSecretID || s.t.secretIDs[secret.ID] {
		sum := sha256.Sum256([]byte(s.ID + " " + name))
		secret.ID = fmt.Sprintf("%.*s-%x", maxSecretID-9, secret.ID, sum[:4])
	}
	s.t.secretIDs[secret.ID] = true
	s.Secrets = append(s.Secrets, secret)
	return secret.ID
}

var credentialName = regexp.MustCompile(`(?i)pass|secret|token|key|credential|auth$|(^|_)(pw|pin)(\d|_|$)|_pwd`)

const (
	// minTelling is the length from which any value may give a secret away. Shorter ones are ports, flags and names.
	minTelling = 8
	// minWord is that length for a value that is known to be a credential, and for each of its words.
	minWord = 3
)

// IsTelling reports whether a variable has the name of a credential, or is long enough to hold one, as a URL may.
func IsTelling(name string, value Value) bool {
	isFlag := len(value) < minWord || value == "true" || value == "false"
	isCredential := credentialName.MatchString(name) && !isFlag
	return isCredential || len(value) >= minTelling
}
