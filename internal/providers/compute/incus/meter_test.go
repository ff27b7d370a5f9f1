package incus

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/sys/bubble"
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
				usages, err := p.Measure(t.Context(), cloud.Server{}, nil)
				check(t, err)
				if usages["as-i-1"]["cpu_utilization"].Since.IsZero() {
					return unknown
				}
				return usages["as-i-1"]["cpu_utilization"].Value
			}
			first := read(c.before, 0)
			time.Sleep(c.wait)
			if second := read(c.after, c.boot); first != unknown || second != c.want {
				t.Errorf("%s: %v, then %v; want %v", name, first, second, c.want)
			}
		})
	}
}

func TestMemoryLeavesOutCachedFilesAndTrafficCountsOnlyNICs(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		server := canned{"metrics": `# TYPE incus_memory_MemTotal_bytes gauge
incus_memory_MemTotal_bytes{name="as-i-1",project="default",type="container"} 2e+08
incus_memory_MemFree_bytes{name="as-i-1",project="default",type="container"} 0
incus_memory_MemAvailable_bytes{name="as-i-1",project="default",type="container"} 1.5e+08
incus_memory_MemAvailable_bytes{name="unlisted",project="default",type="container"} 1
incus_memory_MemTotal_bytes{name="unlisted",project="default",type="container"} 2
`}
		p := server.platform()
		read := func(bytes int, wanted ...string) providers.Readings {
			nic := fmt.Sprintf(`{"counters": {"bytes_received": %d, "bytes_sent": %d}}`, bytes, 2*bytes)
			server["instances"] = `{"metadata": [{"name": "as-i-1", "status": "Running", "location": "m1",
				"config": {"user.label.as.instance": "i-1"}, "expanded_devices": {"eth0": {"type": "nic"}},
				"state": {"network": {"eth0": ` + nic + `, "lo": ` + nic + `, "docker0": ` + nic + `}}}]}`
			time.Sleep(10 * time.Second)
			all, err := p.Measure(t.Context(), cloud.Server{}, wanted)
			check(t, err)
			return all["as-i-1"]
		}
		if r := read(1000); len(r) > 0 {
			t.Errorf("the first read has %v", r)
		}
		r := read(3000, "memory_utilization")
		if r["network_in"].Value != 200 || r["network_out"].Value != 400 || r["memory_utilization"].Value != 25 {
			t.Errorf("the second read has %v", r)
		}
		delete(server, "metrics")
		if r := read(3000, "memory_utilization"); len(r) != 2 {
			t.Errorf("without metrics, the read has %v", r)
		}
		if r := read(5); len(r) > 0 {
			t.Errorf("after a reset of the counters, the read has %v", r)
		}
	})
}

func TestSharedMemoryCountsAsUsed(t *testing.T) {
	for kind, want := range map[string]float64{"container": 70, "virtual-machine": 10} {
		var metrics string
		for name, bytes := range map[string]int{"MemTotal": 100, "MemAvailable": 90, "MemFree": 10, "Cached": 80, "Shmem": 60} {
			metrics += fmt.Sprintf("lxd_memory_%s_bytes{name=\"as-i-1\",project=\"default\",type=%q} %d\n", name, kind, bytes)
		}
		if got := memoryPercents(metrics)["as-i-1"]; got != want {
			t.Errorf("a %s uses %v %%, want %v", kind, got, want)
		}
	}
}

func TestAVirtualMachineWithoutItsAgentHasNoMemoryReading(t *testing.T) {
	var metrics string
	for name, bytes := range map[string]int{"MemTotal": 100, "MemAvailable": 10, "MemFree": 10, "Cached": 0} {
		metrics += fmt.Sprintf("lxd_memory_%s_bytes{name=\"as-i-1\",project=\"default\",type=\"virtual-machine\"} %d\n", name, bytes)
	}
	if got := memoryPercents(metrics); len(got) > 0 {
		t.Errorf("the readings are %v", got)
	}
}
