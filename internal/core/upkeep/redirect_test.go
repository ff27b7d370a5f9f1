package upkeep_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/providers"
)

func TestRedirectedCheckIsAFindingWhileItLasts(t *testing.T) {
	d := newDeployment(t, "desired=1", nil)
	share := plan.PoolShares(d.View().Reader, d.Group("web").UID)[0]
	for _, redirected := range []bool{true, false} {
		status := plan.PoolStatus{Key: share.Key, Statuses: []providers.TargetStatus{
			{Instance: share.Targets[0].Instance, Health: providers.TargetHealthy, Redirected: redirected},
		}}
		for _, fact := range status.Heard(d.View()) {
			d.Write(fact)
		}
		found := fmt.Sprint(explain.Findings(d.View().Reader, "", d.Now))
		if strings.Contains(found, explain.KindCheckRedirected) != redirected || len(status.Heard(d.View())) > 0 {
			t.Errorf("redirected: %t, findings: %s", redirected, found)
		}
	}
}
