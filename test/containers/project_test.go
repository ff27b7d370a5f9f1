package containers_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

const smallProject = `
name: shop
services:
  db:
    image: app
    command: [db]
    expose: [5432]
    environment: {KEY: "${KEY:?}"}
    volumes: [data:/data]
    x-as:
      group: {rollout: {checkpointDelay: 1s, bakeTime: 1s}}
  migrate:
    image: app
    command: [migrate]
    environment: {SCHEMA: "${SCHEMA:?}"}
    depends_on: [db]
  web:
    image: app
    command: [web]
    expose: [8080]
    environment: {KEY: page}
    deploy: {replicas: 2}
    depends_on:
      migrate: {condition: service_completed_successfully}
    x-as: {hostnames: [shop.example.com]}
volumes:
  data:
`

// TestAComposeProjectKeepsItsDataAndOutlivesAHost judges by the page, which shows the rows of the database.
func TestAComposeProjectKeepsItsDataAndOutlivesAHost(t *testing.T) {
	tier.Real(t, "containerd")
	providers := strings.Replace(interruptedProviders, "type: docker", "type: docker\n      host-lost-after: 10s", 1)
	p := startProject(t, providers, smallProject)
	const page = "page schema-1"

	p.setVariables("1", "alpha")
	p.want(0, "project shop is ready", "apply", "--wait")
	p.wantPage(page)
	p.want(0, "", "diff")

	t.Log("a new container of the database has the volume")
	before := p.inService("db", ".name")
	p.setVariables("1", "beta")
	p.want(0, "project shop is ready", "apply", "--wait")
	if p.inService("db", ".name") == before {
		t.Fatal("the database was not deployed")
	}
	p.wantPage(page)

	t.Log("the host without the data dies")
	survivor := p.inService("db", ".host")
	victim := map[string]string{"h1": "h2", "h2": "h1"}[survivor]
	p.wantText(p.inService("web", ".host"), victim)
	p.hosts[victim].PowerOff()
	p.eventually("both replicas run on "+survivor, func() error {
		if hosts := p.inService("web", ".host"); hosts != survivor+" "+survivor {
			return fmt.Errorf("they are on %q", hosts)
		}
		return nil
	})
	p.wantPage(page)
}

// inService returns a field of each of a service's instances in service.
func (p composeProject) inService(service, field string) string {
	query := `[.instances[]? | select(.state == "IN_SERVICE")` + field + `] | join(" ")`
	return strings.TrimSpace(p.asctl("instance", "list", service, "-n", "shop", "--jq", query))
}

// The cluster has no backup repository. The page has a word for each run of the migration on the present volume.
func TestATaskRunsAgainOnAnEmptyVolume(t *testing.T) {
	tier.Soak(t, "projects")
	p := startProject(t, interruptedProviders, smallProject)
	p.setVariables("1", "alpha")
	p.want(0, "project shop is ready", "apply", "--wait")
	renamed := strings.ReplaceAll(smallProject, "data:", "rows:")
	p.must(os.WriteFile(filepath.Join(p.dir, "compose.yaml"), []byte(renamed), 0o600))
	p.want(0, "group/migrate deployed again", "apply", "--wait")
	p.wantPage("page schema-1")
	p.want(0, "", "diff")
}
