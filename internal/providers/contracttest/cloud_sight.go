package contracttest

import (
	"encoding/json"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// This file tests the optional features of a cloud provider: console output, metrics, and groups that spread machines over
// physical hosts. A provider must either deliver each feature or declare that it lacks it.

func (c computeCase) readLog(t T, instance string, options providers.LogOptions) (string, error) {
	log, err := c.Provider.(providers.LogReader).ReadLog(t.Context(), c.host(), instance, options)
	if err != nil {
		return "", err
	}
	defer log.Close()
	text, err := io.ReadAll(log)
	return string(text), err
}

func consoleIsShownOrRefused(t T, c computeCase) {
	all := providers.LogOptions{Tail: -1}
	if !providers.KeepsLogs(c.Provider) {
		_, err := c.readLog(t, machineA, all)
		wantClass(t, err, providers.NotFound)
		return
	}
	c.ensure(t, 1, machineA)
	line := c.Print(c.start(t, 1, machineA).ID) + "\n"
	wantLine := func(node computeCase, instance, when string) {
		t.Helper()
		if text, err := node.readLog(t, instance, all); err != nil || strings.Count(text+"\n", line) != 1 {
			t.Fatalf("%s: %q, error %v; want %q once", when, text, err, line)
		}
	}
	if text, err := c.readLog(t, machineA, providers.LogOptions{Tail: 1}); err != nil || strings.TrimSpace(text)+"\n" != line {
		t.Errorf("the last line is %q, error %v; want %q", text, err, line)
	}
	wantLine(c, machineA, "read again")
	_, err := c.readLog(t, machineA, providers.LogOptions{Follow: true})
	wantClass(t, err, providers.InvalidConfiguration)
	c.stop(t, 1, machineA)
	wantLine(c, machineA, "after the stop")

	c.ensure(t, 1, machineB)
	c.Print(c.start(t, 1, machineB).ID)
	c.stop(t, 1, machineB)
	other := c.other(t)
	wantLine(other, machineB, "first read after the stop, on another node")
	wantLine(other, machineB, "second read after the stop")

	c.remove(t, 1, machineA)
	_, err = c.readLog(t, machineA, all)
	wantClass(t, err, providers.NotFound)
}

func listedMetricsAreMeasured(t T, c computeCase) {
	metrics := c.Provider.(providers.MetricLister).Metrics()
	sampler, samples := c.Provider.(providers.Sampler)
	if samples != (len(metrics) > 0) {
		t.Fatalf("it lists the metrics %q, and being a Sampler is %t", metrics, samples)
	}
	if !samples {
		return
	}
	c.ensure(t, 1, machineA)
	id := c.start(t, 1, machineA).ID
	var readings providers.Readings
	isMissing := func(metric string) bool { return readings[metric].Value <= 0 }
	for deadline := time.Now().Add(2 * time.Minute); slices.ContainsFunc(metrics, isMissing); <-time.After(time.Second / 4) {
		c.Work(id)
		c.list(t)
		all, err := sampler.Sample(t.Context(), id, metrics)
		if readings = all[id]; err != nil || time.Now().After(deadline) {
			t.Fatalf("readings %v, error %v; want %q above 0", readings, err, metrics)
		}
	}
	for metric, r := range readings {
		isTooHigh := metric == autoscaling.MetricMemory && r.Value > 100
		if !slices.Contains(metrics, metric) || isTooHigh || r.Since.IsZero() || r.Since.After(time.Now()) {
			t.Errorf("%s is %+v; the provider lists %q", metric, r, metrics)
		}
	}
}

func fullSpreadIsReported(t T, c computeCase) {
	in := func(key, group, instance string) providers.MachineSpec {
		spec := c.Spec(instance)
		spec.Config, _ = json.Marshal(map[string]string{key: group}) // plain data always encodes
		return spec
	}
	if err := c.Provider.ValidateSpec(in("noSuchGroup", "web", machineA)); err == nil {
		t.Error("an unknown key of provider_config is accepted")
	}
	key := c.Provider.(providers.Spreader).SpreadKey()
	if key == "" {
		return
	}
	group := c.Spread()
	ensure := func(group, instance string) error {
		_, err := c.Provider.Ensure(t.Context(), fence(1), in(key, group, instance))
		return err
	}
	wantClass(t, ensure("missing", machineA), providers.InvalidConfiguration)
	if err := ensure(group, machineA); err != nil {
		t.Fatal(err)
	}
	if err := ensure(group, machineB); err == nil || !strings.Contains(err.Error(), key+" "+group+" is full") {
		t.Fatalf("a second machine in a group with one place: error %v", err)
	}
	c.wantGone(t, machineB)
	c.remove(t, 1, machineA)
	if err := ensure(group, machineC); err != nil {
		t.Errorf("after a place has become free: %v", err)
	}
}
