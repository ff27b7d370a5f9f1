package incus

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/asctl/as/internal/bubble"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

func TestCPUIsTheShareOfTheAllotmentWithinOneBoot(t *testing.T) {
	const s, unknown = time.Second, -1
	for name, c := range map[string]struct {
		millis              int32
		before, after, wait time.Duration
		boot                int64
		want                float64
	}{
		"no allotment":           {0, s, 21 * s, 10 * s, 0, 200},
		"four cores":             {4000, s, 21 * s, 10 * s, 0, 50},
		"a quarter":              {250, s, 2 * s, 10 * s, 0, 40},
		"idle":                   {0, s, s, 10 * s, 0, 0},
		"reset":                  {0, 9 * s, s, 10 * s, 0, unknown},
		"restart, higher count":  {0, s, 2 * s, 10 * s, 1, unknown},
		"no agent":               {0, 0, 0, 10 * s, 0, unknown},
		"the counter comes back": {0, -1, time.Hour, 10 * s, 0, unknown},
		"an earlier term":        {0, s, 2 * s, time.Hour, 0, unknown},
	} {
		bubble.Test(t, func(t *testing.T) {
			server := canned{}
			p := server.platform()
			read := func(used time.Duration, boot int64) float64 {
				body, err := json.Marshal(object{"metadata": []object{{
					"name": "as-i-1", "config": configOf(providers.MachineSpec{CPUMillis: c.millis}),
					"last_used_at": time.Unix(boot, 0), "state": object{"cpu": object{"usage": used}},
				}}})
				check(t, err)
				server["instances"] = string(body)
				usages, err := p.CPU(t.Context(), cloud.Server{})
				check(t, err)
				if usages["as-i-1"].Since.IsZero() {
					return unknown
				}
				return usages["as-i-1"].Percent
			}
			first := read(c.before, 0)
			time.Sleep(c.wait)
			if second := read(c.after, c.boot); first != unknown || second != c.want {
				t.Errorf("%s: %v, then %v; want %v", name, first, second, c.want)
			}
		})
	}
}
