package haproxy

import (
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

func TestContract(t *testing.T) {
	tier.Real(t)
	for _, mode := range []string{"http", "tcp"} {
		t.Run(mode, func(t *testing.T) {
			contracttest.Balancer(t, func(t *testing.T) contracttest.BalancerFixture {
				p := startProxy(t)
				return contracttest.BalancerFixture{
					Provider: balancerOf(t, p),
					Pool:     mode, OtherPool: mode + "-other", Missing: "missing",
					Answering: func(t *testing.T, instance string) providers.Target { return backend(t, instance, nil) },
					Dead:      dead,
					Traffic:   func(t *testing.T, pool string) []string { return p.traffic(t, pool) },
				}
			})
		})
	}
}
