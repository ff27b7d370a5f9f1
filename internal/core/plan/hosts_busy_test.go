package plan_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
)

func (w *hostWorld) answerBusyCheck(*autoscaling.Instance) autoscaling.BusyAnswer {
	answer := autoscaling.BusyAnswer{State: autoscaling.Idle, AskTime: w.now, Time: w.now}
	if w.isBusy {
		answer.State = autoscaling.Busy
	}
	return answer
}

// The world fails if a host is deleted under a container.
func TestRentedHostsWaitForTasks(t *testing.T) {
	playHosts(t, "busy; hosts; api n=3; web n=1 busy-check; 5m; scale web 2; 5m; ? bought 2, started 5", map[string]string{
		"packing":         "scale api 0; 30m; ? hosts [1 1], started 5; idle; 15m; ? hosts [2]",
		"a lower maximum": "scale api 0; 1m; hosts max=1; 30m; ? web 2/2, hosts [1 2]; idle; 5m; ? hosts [2]",
		"a deletion":      "scale api 0; delete web force; 30m; ? hosts [1 1]; idle; 15m; ? machines []",
		"their deletion":  "delete hosts force; 30m; ? hosts [1 1]; idle; 5m; ? machines []",
		"a deploy":        "scale web 5; 5m; web image=v2; 30m; ? web 5/5, started 13, dips 0",
	})
}

func TestRentedHostsWaitForSingleUseInstances(t *testing.T) {
	playHosts(t, "busy; hosts; api n=3; web n=1 single-use lifetime=1h; 5m; scale web 2; 5m; ? bought 2, started 5", map[string]string{
		"packing":         "scale api 0; 30m; ? hosts [1 1], started 5",
		"a lower maximum": "scale api 0; 1m; hosts max=1; 30m; ? hosts [1 1], started 5; 35m; ? hosts [2]",
		"their deletion":  "delete hosts force; 30m; ? hosts [1 1]; 35m; ? machines []",
	})
}
