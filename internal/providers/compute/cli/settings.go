// Package cli rents servers by running a cloud's own command-line program, as a file of commands describes it. It never
// runs a shell, and never reads a failed run or unusable output as an empty result.
package cli

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/trust/secret"
)

// maxTimeout keeps the runs of a launch within the default launch timeout of a group.
const maxTimeout = 2 * time.Minute

// Settings are the keys of a provider of type "cli". The leader runs a cloud's own program to rent servers.
//
//	cloud: {type: cli, commands: aws.yaml, env: {AWS_REGION: eu-west-1}, prices: {t3.small: 0.023}}
type Settings struct {
	// The file of commands. Required.
	Commands string `json:"-" yaml:"commands,path"`
	// Environment variables of the program, besides PATH and HOME. The file's expressions have them in $ENV.
	Env map[string]string `json:"-" yaml:"env"`
	// Environment variables with credentials. They are read for each call, and hidden in messages.
	Secrets map[string]secret.Source `json:"-" yaml:"secrets"`
	// How long one run of the program may take, at most 2m.
	Timeout time.Duration `json:"timeout"`
	cloud.Common
}

// SetDefaults sets the defaults.
func (s *Settings) SetDefaults() {
	s.Timeout = time.Minute
	s.RequestsPerHour = 3600
}

var variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// Validate implements providers.Settings. It reads the file of commands.
func (s *Settings) Validate(int) []error {
	errs := s.Check()
	if s.Timeout < time.Second || s.Timeout > maxTimeout {
		errs = append(errs, fmt.Errorf("timeout: %s must be from 1s to 2m", s.Timeout))
	}
	for _, name := range slices.Sorted(maps.Keys(s.Env)) {
		if !variableName.MatchString(name) {
			errs = append(errs, fmt.Errorf("env: %q is not the name of an environment variable", name))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Secrets)) {
		if !variableName.MatchString(name) {
			errs = append(errs, fmt.Errorf("secrets: %q is not the name of an environment variable", name))
		} else if err := s.Secrets[name].Validate(); err != nil {
			errs = append(errs, fmt.Errorf("secrets.%s: %w", name, err))
		}
	}
	if s.Commands == "" {
		return append(errs, errors.New("commands: must name a file, such as one that `asctl example commands/aws` prints"))
	}
	if _, err := readFile(s.Commands, s.Env); err != nil {
		for line := range strings.SplitSeq(err.Error(), "\n") {
			errs = append(errs, fmt.Errorf("commands: %s: %s", s.Commands, line))
		}
	}
	return errs
}

// Open implements providers.Settings. It runs nothing.
func (s *Settings) Open(d providers.Dependencies) (providers.Compute, error) {
	return cloud.OpenWithGate(s.Common, d, func(gate cloud.Gate) (cloud.Platform, error) {
		return NewPlatform(s, d, gate)
	})
}

// environment is what a program gets, with the mask for the credentials in it.
type environment struct {
	variables []string // of two with the same name, the later one counts
	mask      providers.Mask
}

func (s *Settings) environment() (*environment, error) {
	e := &environment{variables: []string{"PATH=" + os.Getenv("PATH"), "HOME=" + os.Getenv("HOME")}}
	for name, value := range s.Env {
		e.variables = append(e.variables, name+"="+value)
	}
	for name, source := range s.Secrets {
		value, err := source.Read()
		if err != nil {
			return nil, providers.Errorf(providers.Unauthorized, "secrets.%s: %w", name, err)
		}
		e.variables = append(e.variables, name+"="+value)
		e.mask.Add(value)
	}
	return e, nil
}
