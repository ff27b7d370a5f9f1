package programs

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/dockertest"
)

// pooledManifest has PostgreSQL with its default limit, which takes the pools of three instances.
const pooledManifest = `
kind: Configuration
metadata: {name: db}
spec:
  provider: containers
  image: programs
  command: [sh, -ec, 'cd /usr/lib/postgresql/*/bin; ./initdb --no-sync;
    echo host all all all trust >>$PGDATA/pg_hba.conf; exec ./postgres -h "*" -k /tmp']
  env: {PGDATA: /tmp/data}
  ports: [5432]
  providerConfig: {user: postgres, volumes: ["usr:/usr:ro"]}
---
kind: Group
metadata: {name: db}
spec: {minSize: 1, maxSize: 1, configuration: db, serviceNames: [db], maxConnections: 100}
---
kind: Configuration
metadata: {name: web}
spec:
  provider: containers
  image: programs
  command: [sh, -c, 'until /usr/lib/postgresql/*/bin/pg_isready -h db; do sleep 1; done;
    exec gunicorn --pythonpath /app --bind 0.0.0.0:8080 pooled:app']
  ports: [8080]
  providerConfig: {volumes: ["usr:/usr:ro"]}
---
kind: Group
metadata: {name: web}
spec:
  minSize: 2
  maxSize: 5
  configuration: web
  balancers: [{provider: edge, pool: web, hostnames: [pooled], healthPath: /up}]
---
kind: Rule
metadata: {name: cpu, group: web}
spec: {targetTracking: {metric: {source: provider, name: cpu_utilization}, target: 80}}
`

// poolsThatDoNotFit grows a group whose fourth instance cannot start, because the database is full. The three others
// complete 15 requests a second.
func (c *cluster) poolsThatDoNotFit(t *testing.T) {
	need(t, gunicorn.needs)
	need(t, map[string]string{"pg_ctlcluster": "postgresql", "haproxy": "haproxy", "busybox": "busybox-static"})
	must(t, dockertest.ImportRelay(t.Context(), c.engine))
	s := &site{cluster: c, name: "pooled"}
	s.asctl(t, "namespace", "create", s.name)
	defer func() {
		if t.Failed() {
			out, _ := s.try("", "instance", "logs", "-n", s.name, "web", "db", "--tail", "5")
			t.Log(out)
		}
		s.asctl(t, "group", "delete", "web", "-n", s.name, "--yes", "--force", "--wait")
	}()
	_, err := s.try(pooledManifest, "apply", "-n", s.name, "-f", "-", "--wait")
	must(t, err)
	wantFinding := func(group, text string) {
		must(t, eventually(time.Minute, func() error {
			time.Sleep(2 * time.Second)
			out, _ := s.try("", "doctor", "-n", s.name, group) // the exit code tells whether a finding is an error
			if !strings.Contains(strings.Join(strings.Fields(out), " "), text) {
				return fmt.Errorf("%q is not in:\n%s", text, out)
			}
			t.Log(out)
			return nil
		}))
	}
	wantFinding("db", "they need 180 connections, and db takes 100")

	s.crowd(patience, get("/")).arriveAt(4, 20*time.Second)
	surge := s.crowd(patience, get("/"))
	surge.arriveAt(20, time.Minute)
	wantFinding("web", "100 connections that db takes")
	all := surge.wait()
	t.Logf("%d of %d are served by %v: %v", len(all.served()), len(all), all.instances(), all.failures())
	if len(all.instances()) != 3 || len(all.served()) < len(all)/2 {
		t.Error("want three instances that serve most visitors")
	}
	calm := s.crowd(patience, get("/"))
	calm.arriveAt(4, 20*time.Second)
	wantAllServed(t, calm.wait())
}
