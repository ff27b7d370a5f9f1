package main

import (
	"strings"
	"testing"
)

func (p *pipeline) wantReservation(group, want string) {
	p.t.Helper()
	_, rest, _ := strings.Cut(p.must("group describe -n shop "+group, "1"), "Memory reservation:")
	got, _, _ := strings.Cut(rest, " for each")
	if strings.TrimSpace(got) != want {
		p.t.Errorf("the reservation of %s is %q, want %q", group, got, want)
	}
}

func TestFlagsManifestsAndComposeSetAMemoryReservation(t *testing.T) {
	t.Parallel()
	const update = "group update batch -n shop --memory-reservation-mib="
	p := pipelineOf(t, "name: shop\nservices:\n  web: {image: web, mem_reservation: 64m}\n")
	p.wantReservation("web", "64 MiB")
	p.file = windowProject
	p.must("apply -f -", "1")
	p.wantReservation("web", "")

	p.file = windowGroup + "  memoryReservationMib: 0.5Gi"
	p.must("apply -f -", "1")
	p.wantReservation("batch", "512 MiB")
	p.must(update+"2Gi", "1")
	p.wantReservation("batch", "2048 MiB")
	if table := p.must("group get batch -n shop", "1"); !strings.Contains(table, "NEED-MIB") || !strings.Contains(table, " 2048") {
		t.Errorf("no need in\n%s", table)
	}
	p.wantRefusal(update+"-1", "-1")
	p.wantRefusal(update+"much", "much")
	p.file = windowGroup + "  memoryReservationMib: -5"
	p.wantRefusal("apply -f -", "-5")
	p.must(update+"0", "1")
	p.wantReservation("batch", "")
}
