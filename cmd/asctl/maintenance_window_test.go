package main

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	windowProject = "name: shop\nservices:\n  web: {image: web}\n"
	windowGroup   = "kind: Group\nmetadata: {name: batch, namespace: shop}\nspec:\n  maxSize: 2\n  configuration: web\n"
	nightlyWindow = "maintenanceWindow: {cron: '0 3 * * *', timeZone: Europe/Berlin, duration: 2h}"
)

// wantWindow checks the description of a group's maintenance window; "": it has none.
func (p *pipeline) wantWindow(group, want string) {
	p.t.Helper()
	_, rest, _ := strings.Cut(p.must("group describe -n shop "+group, "1"), "Maintenance window:")
	got, _, _ := strings.Cut(rest, "\n")
	if strings.TrimSpace(got) != want {
		p.t.Errorf("the window of %s is %q, want %q", group, got, want)
	}
}

func (p *pipeline) wantRefusal(args, problem string) {
	p.t.Helper()
	if code, output := p.asctl(p.t.Context(), args, "1", func(string) {}); code == 0 || !strings.Contains(output, problem) {
		p.t.Errorf("%s: exit code %d, want %q:\n%s", args, code, problem, output)
	}
}

func TestFlagsSetChangeAndRemoveAMaintenanceWindow(t *testing.T) {
	t.Parallel()
	const update = "group update batch -n shop "
	const singleUse = "--single-use --max-instance-lifetime 1h"
	p := pipelineOf(t, windowProject)
	p.must("group create batch -n shop --max 2 --configuration web --maintenance-window @daily --maintenance-duration 2h", "1")
	p.wantWindow("batch", "@daily (UTC) for 2h0m0s")
	p.must(update+"--maintenance-time-zone Europe/Berlin", "1")
	p.wantWindow("batch", "@daily (Europe/Berlin) for 2h0m0s")
	p.wantRefusal(update+"--maintenance-time-zone Europe/Bonn", "not an IANA time zone")
	p.wantRefusal(update+singleUse, "cannot be combined with single_use")
	p.must(update+"--clear maintenance-time-zone", "1")
	p.wantWindow("batch", "@daily (UTC) for 2h0m0s")
	p.must(update+"--clear maintenance-window", "1")
	p.wantWindow("batch", "")
	p.wantRefusal(update+"--maintenance-window @daily", "is required")
	p.must(update+singleUse, "1")
	p.wantRefusal(update+"--maintenance-window @daily --maintenance-duration 2h", "cannot be combined with single_use")
}

func TestAManifestSetsAndPrunesAMaintenanceWindow(t *testing.T) {
	t.Parallel()
	p := pipelineOf(t, windowProject)
	for _, c := range []struct{ field, flags, want string }{
		{`maintenanceWindow: {cron: "0\t3 * * *", timeZone: "", duration: 120m}`, "", "0 3 * * * (UTC) for 2h0m0s"},
		{nightlyWindow, "", "0 3 * * * (Europe/Berlin) for 2h0m0s"},
		{"", "", "0 3 * * * (Europe/Berlin) for 2h0m0s"},
		{"maintenanceWindow: {cron: '@weekly', duration: 1h}", "--prune", "@weekly (UTC) for 1h0m0s"},
		{"", "--prune", ""},
	} {
		p.file = windowGroup + "  " + c.field
		p.must("apply -f - "+c.flags, "1")
		p.must("diff -f - "+c.flags, "1")
		p.wantWindow("batch", c.want)
	}
}

func TestAServicesMaintenanceWindowChangesWithoutADeploy(t *testing.T) {
	t.Parallel()
	p := pipelineOf(t, windowProject)
	before := p.must("instance list web -n shop -o name", "1")
	for _, c := range []struct{ field, want string }{{nightlyWindow, "0 3 * * * (Europe/Berlin) for 2h0m0s"}, {"", ""}} {
		p.file = strings.Replace(windowProject, "image: web", "image: web, x-as: {group: {"+c.field+"}}", 1)
		p.must("apply -f - --wait", "1")
		p.must("diff -f -", "1")
		p.wantWindow("web", c.want)
	}
	p.pass(60)
	var refresh *autoscaling.RefreshStatus
	for g := range p.Nodes[0].View().Groups("shop") {
		refresh = g.Refresh
	}
	if after := p.must("instance list web -n shop -o name", "1"); after != before || refresh != nil {
		t.Errorf("instances %q, then %q; refresh %+v", before, after, refresh)
	}
}

func TestANewServiceGetsItsMaintenanceWindow(t *testing.T) {
	t.Parallel()
	p := pipelineOf(t, windowProject)
	p.file = windowProject + "  jobs: {image: jobs, x-as: {group: {" + nightlyWindow + "}}}\n"
	p.must("apply -f - --dry-run", "1")
	p.must("apply -f -", "1")
	p.wantWindow("jobs", "0 3 * * * (Europe/Berlin) for 2h0m0s")
}
