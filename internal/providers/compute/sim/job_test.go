package sim_test

import (
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/providers/contracttest"
)

func TestJobContract(t *testing.T) {
	contracttest.Jobs(t, func(t *testing.T) contracttest.ComputeFixture {
		config := sim.Settings{Directory: t.TempDir()}
		return fixture(t, open(t, config), func() providers.Compute { return open(t, config) })
	}, func(name, n string) []string { return []string{name, n} })
}
