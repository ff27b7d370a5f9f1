package apply_test

import (
	"fmt"
	"testing"
)

func TestAMemoryReservationGoesToTheGroup(t *testing.T) {
	for _, c := range []struct {
		keys    string
		want    int32
		warning string
	}{
		{"mem_reservation: 256m", 256, ""},
		{"deploy: {resources: {reservations: {memory: 1g}}}", 1024, ""},
		{"mem_reservation: 0", 0, ""},
		{"mem_reservation: 256m, mem_limit: 256m", 0, ""},
		{"mem_reservation: 256m, x-as: {group: {memoryReservationMib: 64Mi}}", 64, ""},
		{"mem_reservation: 256m, x-as: {group: {memoryReservationMib: 0}}", 0, ""},
		{"mem_reservation: 257m, mem_limit: 256m", 0, "above the limit of 256 MiB"},
		{"mem_reservation: 3g", 0, "reserves 3072 MiB of memory, which no host has"},
		{"mem_reservation: 512", 0, "write a size such as 512m"},
	} {
		t.Run(c.keys, func(t *testing.T) {
			w := newWorld(t)
			w.Hosts[0].Allocatable.MemoryMib = 2048
			services := "app: {image: app, restart: always, " + c.keys + "}"
			plan := w.plan(services)
			if got := plan.Turns[0].Group.MemoryReservationMib; got != c.want {
				t.Errorf("%d MiB, want %d", got, c.want)
			}
			var warnings []string
			for _, warning := range w.translate(services).Warnings {
				warnings = append(warnings, fmt.Sprint(warning))
			}
			for _, warning := range plan.Warnings {
				warnings = append(warnings, fmt.Sprint(warning))
			}
			w.want(warnings, c.warning)
		})
	}
}

func TestAMemoryReservationComesAfterAnUpgradeWithoutADeploy(t *testing.T) {
	const services = "app: {image: app, mem_reservation: 256m}"
	w := newWorld(t)
	w.run(services)
	w.Groups["app"].MemoryReservationMib = 0
	turn := w.plan(services).Turns[0]
	if w.Deploys(turn.Service) {
		t.Error("the reservation causes a deploy")
	}
	w.want(turn.Documents[1].Changes(w.Groups["app"]), "memory_reservation_mib")
}
