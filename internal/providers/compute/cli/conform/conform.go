// Package conform implements "asctl provider conform --commands". A file of commands tells a provider of type cli how to call
// a cloud's command-line program. A user who has written one checks it here, with the tests that every cloud provider must
// pass. They rent real servers, which cost money, so each test's servers are deleted after it, even if it fails or is
// interrupted. All other servers of the account are left alone.
package conform

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cli"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/providers/contracttest"
)

const (
	// testTimeout bounds one test, since a call waits for as long as a server has the wrong state.
	testTimeout = 20 * time.Minute
	// lagsPerTest is more than the changes of any test, each of which may take the file's lag.
	lagsPerTest = 20
	// testLabel differs for each test. The tests reuse names, and a file may derive an idempotency token from a server's name
	// and labels, for which the cloud would return the deleted server.
	testLabel = "conform"
)

// Suite tests one file with servers of one specification.
type Suite struct {
	settings *cli.Settings
	spec     providers.MachineSpec
	many     int
	platform *cli.Platform // looks at servers without a provider
}

// New returns an error if the file or the specification cannot work. It runs nothing. many is the number of servers
// that run at once in the test of many machines.
func New(s *cli.Settings, spec providers.MachineSpec, many int) (*Suite, error) {
	if err := errors.Join(s.Validate(1)...); err != nil {
		return nil, err
	}
	platform, err := cli.NewPlatform(s, providers.Dependencies{}, cloud.Gate{})
	if err != nil {
		return nil, err
	}
	provider, err := s.Open(providers.Dependencies{})
	if err != nil {
		return nil, err
	}
	if field := providers.UnusedField(spec, platform.UsedFields()); field != "" {
		return nil, fmt.Errorf("%s: the command create does not use it", field)
	}
	return &Suite{settings: s, spec: spec, many: many, platform: platform}, provider.ValidateSpec(spec)
}

// Run calls ended after each test, and stops at the first that fails. It returns an error if the commands that only read
// fail, if it is interrupted, or if servers are left.
func (s *Suite) Run(ctx context.Context, ended func(contracttest.Outcome)) error {
	if err := s.checkAccount(ctx); err != nil {
		return err
	}
	for _, test := range contracttest.CloudTests() {
		direct := patient{s.platform, &rentals{}}
		testing, cancel := context.WithTimeout(ctx, testTimeout+lagsPerTest*s.platform.Lag())
		outcome := test.Run(testing, func(t contracttest.T) contracttest.ComputeFixture { return s.fixture(t, direct) })
		cancel()
		if ctx.Err() == nil {
			ended(outcome)
		}
		err := errors.Join(ctx.Err(), direct.deleteAll(context.WithoutCancel(ctx)))
		if err != nil || len(outcome.Failures) > 0 {
			return err
		}
	}
	return nil
}

// checkAccount tries the commands that need no server, and refuses an account in which other tests have servers.
func (s *Suite) checkAccount(ctx context.Context) error {
	if _, err := s.platform.Store(ctx); err != nil {
		return err
	}
	if _, err := s.platform.Catalog(ctx); err != nil {
		return err
	}
	servers, err := s.platform.List(ctx, contracttest.ClusterName)
	for _, server := range servers {
		if server.Labels[cloud.ClusterLabel] == contracttest.ClusterName {
			return fmt.Errorf("server %s is from another run of these tests: wait for its end, or delete the servers with the label %s=%s",
				server.ID, cloud.ClusterLabel, contracttest.ClusterName)
		}
	}
	return err
}

// fixture changes servers behind the provider's back through direct.
func (s *Suite) fixture(t contracttest.T, direct patient) contracttest.ComputeFixture {
	rented := direct.rented
	labels := map[string]string{testLabel: strings.ToLower(rand.Text())}
	maps.Copy(labels, s.spec.Labels)
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	open := func() providers.Compute {
		provider, err := cloud.OpenWithGate(s.settings.Common, providers.Dependencies{}, func(gate cloud.Gate) (cloud.Platform, error) {
			platform, err := cli.NewPlatform(s.settings, providers.Dependencies{}, gate)
			return patient{platform, rented}, err
		})
		must(err)
		return provider
	}
	get := func(id string) cloud.Server {
		server, err := direct.Get(t.Context(), id)
		must(err)
		return server
	}
	return contracttest.ComputeFixture{
		Provider: open(),
		Reopen:   open,
		Machines: s.many,
		Spec: func(instance string) providers.MachineSpec {
			spec := s.spec
			spec.Instance = instance
			spec.Labels = labels
			return spec
		},
		Crash: func(instance string) {
			must(direct.Stop(t.Context(), cloud.Server{ID: rented.idOf(cloud.Name(instance))}, true))
		},
		PowerOn: func(instance string) {
			must(direct.Start(t.Context(), cloud.Server{ID: rented.idOf(cloud.Name(instance))}))
		},
		Runs: func(id string) bool { return get(id).State == cloud.Running },
		Describe: func(id string) string {
			server := get(id)
			return fmt.Sprintf("%s, %s, with the labels %v", server.Name, server.State, server.Labels)
		},
	}
}
