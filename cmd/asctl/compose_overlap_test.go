package main

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/command"
	"github.com/asctl/as/test/tier"
)

const releaseFile = `
name: shop
services:
  migrate: {image: 'app:${TAG}', ports: ['80:80']}
  web:
    image: 'app:${TAG}'
    environment: {KEY: 'hunter-${TAG}'}
    depends_on: {migrate: {condition: service_completed_successfully}}
  worker:
    image: 'app:${TAG}'
    depends_on: {migrate: {condition: service_completed_successfully}}
`

// pipeline applies releases of one project.
type pipeline struct {
	*composeWorld
	t         *testing.T
	file      string
	variables map[string]string
	// connection is the newest one. No other can be made before outageEnd, on the cluster's clock.
	connection atomic.Pointer[net.Conn]
	outageEnd  atomic.Int64
}

func newPipeline(t *testing.T) *pipeline { return pipelineOf(t, releaseFile) }

// pipelineOf applies release 1 of the file.
func pipelineOf(t *testing.T, file string) *pipeline {
	p := &pipeline{composeWorld: newComposeWorld(t, false), t: t, file: file, variables: map[string]string{}}
	if err := p.useToken(func(name, value string) { p.variables[name] = value }, "admin", "*"); err != nil {
		t.Fatal(err)
	}
	p.must("apply -f - --wait", "1")
	return p
}

// watchedOutput lets a test act in the middle of a command.
type watchedOutput struct {
	text   strings.Builder
	onLine func(line string)
}

func (o *watchedOutput) Write(line []byte) (int, error) {
	o.onLine(string(line))
	return o.text.Write(line)
}

func (p *pipeline) asctl(ctx context.Context, args, tag string, onLine func(string)) (code int, output string) {
	p.pass(1)
	out := &watchedOutput{onLine: onLine}
	a := &app.App{
		In: strings.NewReader(p.file), Out: out, Err: out, Dir: p.t.TempDir(), Now: p.readClock,
		Env:     func(name string) string { return p.variables[name] },
		Environ: func() []string { return []string{"TAG=" + tag} },
		Dial:    p.dial,
	}
	return command.Run(ctx, a, strings.Fields(args)), out.text.String()
}

func (p *pipeline) dial(ctx context.Context, _ string) (net.Conn, error) {
	if p.Now.Load() < p.outageEnd.Load() {
		return nil, net.ErrClosed
	}
	connection, err := p.Nodes[0].Dial(ctx)
	p.connection.Store(&connection)
	return connection, err
}

func (p *pipeline) must(args, tag string) string {
	p.t.Helper()
	code, output := p.asctl(p.t.Context(), args, tag, func(string) {})
	if code != 0 {
		p.t.Fatalf("%s of release %s: exit code %d\n%s", args, tag, code, output)
	}
	return output
}

// interrupted applies release 2, and calls meanwhile when that first prints the text.
func (p *pipeline) interrupted(ctx context.Context, text string, meanwhile func()) (code int, output string) {
	hasCalled := false
	code, output = p.asctl(ctx, "apply -f - --wait", "2", func(line string) {
		if !hasCalled && strings.Contains(line, text) {
			hasCalled = true
			meanwhile()
		}
	})
	if !hasCalled {
		p.t.Fatalf("the output lacks %q:\n%s", text, output)
	}
	return code, output
}

func (p *pipeline) wantRelease(tag string) {
	p.t.Helper()
	p.pass(60)
	p.must("diff -f -", tag)
	v := p.Nodes[0].View()
	var images []string
	for g := range v.Groups("shop") {
		for i := range v.InstancesAndJobs(g.UID) {
			images = append(images, v.ConfigurationVersion(i.Configuration, i.Version).Template.Image)
		}
	}
	if !slices.Equal(images, []string{"app:" + tag, "app:" + tag}) {
		p.t.Errorf("the instances run %v, want release %s", images, tag)
	}
}

func TestTheLaterApplyWins(t *testing.T) {
	tier.Long(t)
	moments := []string{
		"warning: ", "configuration/migrate", "migrate: completed", "secret/", "configuration/web", "group/worker", "worker: ready",
	}
	for _, moment := range moments {
		for later, wantCode := range map[string]int{"1": 1, "2": 0, "3": 1} {
			t.Run(fmt.Sprint(moment, later), func(t *testing.T) {
				t.Parallel()
				p := newPipeline(t)
				code, output := p.interrupted(t.Context(), moment, func() { p.must("apply -f - --wait", later) })
				if code != wantCode || strings.Contains(output, "superseded") != (wantCode == 1) {
					t.Errorf("exit code %d, want %d:\n%s", code, wantCode, output)
				}
				p.wantRelease(later)
			})
		}
	}
}

func TestAnInterruptedFirstApplyLeavesNoNamespace(t *testing.T) {
	t.Parallel()
	p := newPipeline(t)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	_, output := p.asctl(ctx, "apply -f - -p staging --image web=wordpress:6", "1", func(line string) {
		if strings.Contains(line, "its image keeps data") { // a note of the plan, which follows the creation of the namespace
			interrupt()
		}
	})
	isLeft := strings.Contains(p.must("namespace list", "1"), "staging")
	if isLeft || !strings.Contains(output, "nothing was applied") {
		t.Errorf("the namespace is left: %t\n%s", isLeft, output)
	}
}

func TestAKilledApplyBlocksNothing(t *testing.T) {
	t.Parallel()
	p := newPipeline(t)
	ctx, kill := context.WithCancel(t.Context())
	p.interrupted(ctx, "configuration/web", kill)
	p.must("apply -f - --wait", "3")
	p.wantRelease("3")
}

func TestARefusedApplyAndADryRunSupersedeNothing(t *testing.T) {
	t.Parallel()
	p := newPipeline(t)
	code, output := p.interrupted(t.Context(), "migrate: completed", func() {
		p.must("apply -f - --dry-run", "3")
		if code, output := p.asctl(t.Context(), "apply -f - --hostname web=a.test:80 --pool none", "3", func(string) {}); code == 0 {
			t.Errorf("the apply was not refused:\n%s", output)
		}
	})
	if code != 0 {
		t.Errorf("exit code %d:\n%s", code, output)
	}
	p.wantRelease("2")
}

func TestAnApplyIsNotReadyAfterAnotherCommand(t *testing.T) {
	for _, other := range []string{"configuration update web -n shop --image app:9", "delete -f - --force --yes"} {
		t.Run(other, func(t *testing.T) {
			t.Parallel()
			p := newPipeline(t)
			code, output := p.interrupted(t.Context(), "group/worker", func() { p.must(other, "2") })
			if code != 1 || !strings.Contains(output, "superseded") {
				t.Errorf("exit code %d:\n%s", code, output)
			}
		})
	}
}

func TestAnInterruptedTakeoverSaysThatTheHostNameStaysShared(t *testing.T) {
	t.Parallel()
	const site = "{image: 'app:${TAG}', expose: [80], x-as: {hostnames: [shop.example.com]}}"
	p := pipelineOf(t, "{name: shop, services: {old: "+site+", web: {image: 'app:${TAG}'}}}")
	p.file = "{name: shop, services: {web: " + site + "}}"
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	_, output := p.interrupted(ctx, "group/web", interrupt)
	if !strings.Contains(output, "until an apply succeeds") || strings.Contains(output, "context canceled") {
		t.Errorf("the output does not say what is left:\n%s", output)
	}
}
