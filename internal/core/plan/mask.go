package plan

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/core/redact"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// Masker hides credentials in what providers say about machines. A provider masks the secrets that it gives to a
// machine, but cannot know that a word of a command is one. That is so if it is a line of a secret of the namespace.
// The credentials that the namespace declares are hidden whatever field has them.
//
// A Masker serves one call or listing, and opens secrets only for a message.
type Masker struct {
	State fsm.Reader
	Open  providers.OpenSecret

	known    map[commandKey]credentials
	declared *redact.Redactor
}

// commandKey is equal for instances and jobs with the same commands.
type commandKey struct {
	configuration autoscaling.UID
	version       int32
	job           *autoscaling.Job
}

// Text returns a message about an instance or job, which may be nil, without credentials.
func (m *Masker) Text(i *autoscaling.Instance, message string) string {
	if message == "" || i == nil {
		return message
	}
	key := commandKey{i.Configuration, i.Version, i.Job}
	if m.known == nil {
		m.known = map[commandKey]credentials{}
		m.declared = redact.New(m.State, m.Open)
	}
	if _, ok := m.known[key]; !ok {
		m.known[key] = m.credentialsOf(i)
	}
	if g := m.State.Group(i.Group); g != nil {
		message = m.declared.Text(g.Namespace, message)
	}
	return m.known[key].hide(message)
}

// Output is Text for what a command has printed in the instance. No provider has masked the machine's own secrets in it.
func (m *Masker) Output(i *autoscaling.Instance, output string) string {
	g := m.State.Group(i.Group)
	v := m.State.ConfigurationVersion(i.Configuration, i.Version)
	if g == nil || v == nil {
		return ""
	}
	var own credentials
	for _, id := range v.Template.Secrets() {
		s, problem := openSecret(m.State, g.Namespace, id, m.Open)
		if problem != "" {
			return ""
		}
		for value := range strings.SplitSeq(s.Value, "\n") {
			if len(value) >= minCredential {
				own = append(own, credentialsIn(value)...)
			}
		}
	}
	return own.hide(m.Text(i, output))
}

// Failure is Text for an error, which may be nil. Its class and causes stay.
func (m *Masker) Failure(i *autoscaling.Instance, err error) error {
	if err == nil {
		return nil
	}
	if masked := m.Text(i, err.Error()); masked != err.Error() {
		return maskedError{masked, err}
	}
	return err
}

// Machines is Text for a listing. It does not change the slice, which belongs to the provider.
func (m *Masker) Machines(listed []providers.Machine) []providers.Machine {
	machines := listed
	isCopy := false
	for n := range listed {
		message := listed[n].Message
		if message == "" || listed[n].State == providers.MachineParked {
			continue
		}
		masked := m.Text(m.State.FindInstance(instanceOf(&listed[n])), message)
		if masked == message {
			continue
		}
		if !isCopy {
			machines = slices.Clone(listed)
			isCopy = true
		}
		machines[n].Message = masked
	}
	return machines
}

func (m *Masker) credentialsOf(i *autoscaling.Instance) (found credentials) {
	g := m.State.Group(i.Group)
	commands := unquoted(strings.Join(commandWords(m.State, i), ""))
	if g == nil || commands == "" {
		return nil
	}
	for stored := range m.State.Secrets(g.Namespace) {
		s, problem := openSecret(m.State, g.Namespace, stored.ID, m.Open)
		if problem != "" {
			continue
		}
		for value := range strings.SplitSeq(s.Value, "\n") {
			if len(value) < minCredential || !strings.Contains(commands, unquoted(value)) {
				continue
			}
			// Compose makes a secret of each variable, also of a port or the name of a database.
			isCoincidence := len(value) < credentialWindow && isGivenToMachines(m.State, stored)
			if !isCoincidence {
				found = append(found, credentialsIn(value)...)
			}
		}
	}
	return found
}

// commandWords returns the words of all commands that the machine runs.
func commandWords(r fsm.Reader, i *autoscaling.Instance) (words []string) {
	if v := r.ConfigurationVersion(i.Configuration, i.Version); v != nil {
		var config struct{ HealthCommand struct{ Test []string } }
		_ = json.Unmarshal(v.Template.ProviderConfig, &config) // an empty one has no command
		words = slices.Concat(v.Template.Command, v.Template.Args, config.HealthCommand.Test)
	}
	if check := r.Group(i.Group).BusyCheckOf(i); check != nil {
		words = append(words, check.Command...)
	}
	if i.Job != nil {
		words = append(words, i.Job.Spec.Command...)
	}
	if g := r.Group(i.Group); g != nil && i.IsBackup() {
		words = slices.Concat(words, g.BackupOrDefault().Dump, g.BackupOrDefault().Restore)
	}
	return words
}

// isGivenToMachines reports whether the newest version of a configuration has the secret in a variable or file.
func isGivenToMachines(r fsm.Reader, s *autoscaling.Secret) bool {
	for c := range r.Configurations(s.Namespace) {
		for _, id := range r.ConfigurationVersion(c.UID, c.Latest).Template.Secrets() {
			if id == s.ID {
				return true
			}
		}
	}
	return false
}

type maskedError struct {
	message string
	cause   error
}

func (e maskedError) Error() string { return e.message }

func (e maskedError) Unwrap() error { return e.cause }

// RestoreFailure is Failure for a restore, which runs the commands of its volumes' writers.
func (m *Masker) RestoreFailure(restore *moves.Move, err error) error {
	for _, g := range restore.Groups(m.State) {
		if v := assess.ConfigurationOf(m.State, g); v != nil {
			job := &autoscaling.Job{Backup: &autoscaling.BackupRun{}}
			spec := &autoscaling.InstanceSpec{Group: g.UID, Configuration: v.Configuration, Version: v.Version, Job: job}
			err = m.Failure(&autoscaling.Instance{InstanceSpec: spec}, err)
		}
	}
	return err
}
