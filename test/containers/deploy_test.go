package containers_test

import (
	"fmt"
	"testing"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/deploytest"
	"github.com/asctl/as/test/tier"
)

// TestDeploys has two stories on the same hosts and nodes, which are slow to start.
func TestDeploys(t *testing.T) {
	tier.Soak(t, "containers")
	w := startHosts(t, "../../examples/webapp")
	h1, h2 := w.hosts["h1"], w.hosts["h2"]
	files := w.shopFiles()
	w.startCluster(fmt.Sprintf(`
master-key: {file: %s/master-key}
providers:
  compute:
    containers:
      type: docker
      hosts:
        h1: {zone: a, endpoint: %q, address: %s}
        h2: {zone: a, endpoint: %q, address: %s}
`, files, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address) + deploytest.Balancer() + fmt.Sprintf(httpsPool, files))
	t.Run("the shop runs from its manifest", func(t *testing.T) {
		story := *w
		story.T = t
		story.runShop(files)
	})
	t.Run("good versions roll and bad ones are rolled back", func(t *testing.T) {
		deploytest.Run(t, w.Cluster, binaries.Path(w, "asctl"), "provider: containers, image: app")
	})
}

func TestAnExclusiveContainerDeploysWithoutAFailedRequest(t *testing.T) {
	tier.Soak(t, "routes")
	w := startHosts(t, "../../examples/webapp")
	h1 := w.hosts["h1"]
	w.startCluster(fmt.Sprintf(`
providers:
  compute:
    containers:
      type: docker
      hosts:
        h1: {zone: a, endpoint: %q, address: %s}
`, h1.Endpoint(), h1.Address) + deploytest.ExclusiveBalancer())
	deploytest.RunExclusive(t, w.Cluster, binaries.Path(w, "asctl"), "provider: containers, image: app")
}
