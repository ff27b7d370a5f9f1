package programs

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"
)

const manifest = `
kind: Configuration
metadata: {name: %[1]s}
spec: %[2]s
---
kind: Group
metadata: {name: %[1]s}
spec:
  minSize: %[3]d
  maxSize: %[6]d
  configuration: %[1]s
  launchTimeout: 150s
  balancers: [{provider: edge, pool: web, hostnames: [%[7]s], healthPath: /up, %[4]s}]
  %[5]s
`

// site is a group that runs a program, and its database.
type site struct {
	*cluster
	program  program
	name     string // of the group, and its host name
	settings string // a further line of the group's spec
	database *database

	hostnames string // in place of those that follow from its name
}

var sites atomic.Int32

// deploy returns when each node serves the program from all of its instances.
func (c *cluster) deploy(t *testing.T, p program, settings string) *site {
	s := c.newSite(t, p, settings)
	s.apply(t, "")
	must(t, eventually(time.Minute, s.checkAllServe))
	return s
}

// newSite returns a site that is not applied yet.
func (c *cluster) newSite(t *testing.T, p program, settings string) *site {
	need(t, p.needs)
	s := &site{
		cluster:  c,
		program:  p,
		name:     fmt.Sprintf("%s-%d", p.name, sites.Add(1)),
		settings: settings,
		database: startDatabase(t, c.gateway, p.query),
	}
	t.Cleanup(func() { s.remove(t) })
	return s
}

// apply writes the site's manifest, with further fields in its entry of balancers.
func (s *site) apply(t *testing.T, balancer string) {
	_, err := s.try(s.manifest(t, balancer), "apply", "-f", "-", "--wait")
	must(t, err)
}

// startDeploy is apply without the wait.
func (s *site) startDeploy(t *testing.T, balancer string) {
	_, err := s.try(s.manifest(t, balancer), "apply", "-f", "-")
	must(t, err)
}

func (s *site) manifest(t *testing.T, balancer string) string {
	largest := max(s.program.instances, s.program.maxInstances)
	hostnames := cmp.Or(s.hostnames, s.name+", "+s.name+".localhost")
	return fmt.Sprintf(manifest, s.name, s.configuration(t), s.program.instances, balancer, s.settings, largest, hostnames)
}

func (s *site) configuration(t *testing.T) []byte {
	app, err := filepath.Abs("testdata")
	must(t, err)
	env := map[string]string{
		"APP":                     app,
		"CPU_MS":                  strconv.FormatInt(s.program.cpu.Milliseconds(), 10),
		"DATABASE_HOST":           s.gateway,
		"DATABASE_PORT":           strconv.Itoa(s.database.port),
		"PYTHONDONTWRITEBYTECODE": "1",
	}
	maps.Copy(env, s.program.env)
	spec := map[string]any{
		"provider":    "local",
		"command":     []string{"/bin/sh", "-c", "echo pid $$; exec " + s.program.command},
		"env":         env,
		"ports":       []int{8080},
		"stopTimeout": "1s",
	}
	if s.program.cpu > 0 {
		spec["cpuMillis"] = cpuMillis
	}
	if s.program.container {
		env["APP"] = "/app"
		env["AS_ADDRESS"] = "0.0.0.0"
		spec["provider"] = "containers"
		spec["image"] = "programs"
		spec["providerConfig"] = map[string]any{"volumes": []string{"usr:/usr:ro"}}
	}
	text, err := json.Marshal(spec)
	must(t, err)
	return text
}

// checkAllServe sends requests one after another, which the instances get in turn.
func (s *site) checkAllServe() error {
	for _, n := range s.Nodes {
		var all visits
		for range 2 * s.program.instances { // so that they include a whole round
			all = append(all, s.visit(n.Balancer, patience, get("/?takes=0s")))
		}
		if len(all.instances()) != s.program.instances {
			return fmt.Errorf("%s serves %s from %v; failures: %v", n.ID, s.name, all.instances(), all.failures())
		}
	}
	return nil
}

// checkIsUp requests the path of the health check from each node.
func (s *site) checkIsUp() error {
	for _, n := range s.Nodes {
		response, err := s.send(context.Background(), n.Balancer, "/up")
		if err != nil {
			return fmt.Errorf("%s at %s: %w", s.name, n.ID, err)
		}
		response.Body.Close()
	}
	return nil
}

type instance struct {
	Name, State   string
	Configuration struct{ Version int }
	Addresses     []string
	Endpoints     []struct{ Address string }
}

func (i instance) id() string { return path.Base(i.Name) }

// address returns the published port of a container, or the port of a process.
func (i instance) address() string {
	if len(i.Endpoints) > 0 {
		return i.Endpoints[0].Address
	}
	return i.Addresses[0] + ":8080"
}

func (s *site) instances() ([]instance, error) {
	out, err := s.try("", "instance", "list", s.name, "-o", "json")
	if err != nil {
		return nil, err
	}
	var list struct{ Instances []instance }
	err = json.Unmarshal([]byte(out), &list)
	return list.Instances, err
}

// remove deletes the group, whose processes would outlive the nodes. After a failure it first logs what a user would
// look at.
func (s *site) remove(t *testing.T) {
	if t.Failed() {
		out, _ := s.try("", "explain", "group", s.name, "--verbose")
		t.Log(out)
		instances, _ := s.instances()
		for _, i := range instances {
			out, _ := s.try("", "instance", "logs", s.name+"/"+i.id(), "--tail", "5")
			t.Logf("the log of %s:\n%s", i.id(), out)
		}
	}
	_, err := s.try("", "group", "delete", s.name, "--yes", "--force", "--wait")
	must(t, err)
}
