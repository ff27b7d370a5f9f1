package providers

import (
	"maps"
	"path"
	"strings"
)

// Secret is the value of a variable or a file that a provider gives to the machine alone. It may store the sealed form.
type Secret struct {
	Name   string `json:"name"` // full resource name
	KeyID  string `json:"key_id"`
	Sealed []byte `json:"sealed"`
	Value  string `json:"-"` // empty except in Ensure
}

// Variables returns Env together with the values of Secrets. The caller must not change the map.
func (s MachineSpec) Variables() map[string]string {
	if len(s.Secrets) == 0 {
		return s.Env
	}
	all := map[string]string{}
	maps.Copy(all, s.Env)
	for name, secret := range s.Secrets {
		if !path.IsAbs(name) { // else it is one of Files
			all[name] = secret.Value
		}
	}
	return all
}

// maskWindow is the length from which a part of a secret is masked. Output is often cut, wrapped or escaped, and a
// program may print only the password of a URL.
const maskWindow = 8

// minMasked is the length of the shortest line that is masked. Masking a value such as 1 garbles every address and
// status in a text, and thereby gives the value away.
const minMasked = 4

// Mask hides secrets in texts. The zero value hides nothing.
type Mask struct {
	parts map[string]struct{} // every maskWindow bytes of each line of a secret; shorter lines as they are
}

// Add makes the mask hide a value.
func (m *Mask) Add(value string) {
	if m.parts == nil {
		m.parts = map[string]struct{}{}
	}
	for line := range strings.Lines(value) {
		line = strings.TrimSpace(line)
		for i, n := 0, min(len(line), maskWindow); n >= minMasked && i+n <= len(line); i++ {
			m.parts[line[i:i+n]] = struct{}{}
		}
	}
}

// Apply returns the text with *** in the place of each run of secrets.
func (m *Mask) Apply(text string) string {
	if len(m.parts) == 0 {
		return text
	}
	var out strings.Builder
	end := -1 // of the last run
	for i := range len(text) {
		for n := min(maskWindow, len(text)-i); n > 0; n-- {
			if _, found := m.parts[text[i:i+n]]; found {
				if i > end {
					out.WriteString("***")
				}
				end = max(end, i+n)
				break
			}
		}
		if i >= end {
			out.WriteByte(text[i])
		}
	}
	return out.String()
}

// OpenSecret returns the value of a sealed secret. Its errors have no part of the value.
type OpenSecret func(name, keyID string, sealed []byte) (string, error)

// MaskOf returns the mask for the values of secrets.
func MaskOf(secrets map[string]Secret) *Mask {
	m := &Mask{}
	for _, s := range secrets {
		m.Add(s.Value)
	}
	return m
}
