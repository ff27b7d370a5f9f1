package cluster_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// TestABackupBringsBackAClusterThatLostAllData restores, under load, first a backup whose instances are all gone, and then
// one into empty nodes.
func TestABackupBringsBackAClusterThatLostAllData(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	o := nodes.Options{Dir: t.TempDir(), Size: 3, Providers: processProviders()}
	if err := o.UseCertificates(); err != nil {
		t.Fatal(err)
	}
	w := start(t, o)
	w.feed.stop() // the numbers of events start over
	w.env = append(w.env, "AS_CACERT="+filepath.Join(w.Dir, "pki", "ca.pem"))
	bootstrap := func(name string) string {
		secret := filepath.Join(w.Nodes[0].Data, "bootstrap-token")
		w.eventually("the node has a secret", func() error { _, err := os.Stat(secret); return err })
		return w.file(name, w.token("auth", "bootstrap", "--addr", w.Nodes[0].GRPC, "--secret-file", secret))
	}
	token := bootstrap("old-token")
	run := func(command string, texts ...string) {
		t.Helper()
		out, code := w.asctl(append([]string{"--token-file", token}, strings.Fields(command)...)...)
		lacks := func(s string) bool { return !strings.Contains(strings.Join(strings.Fields(out), " "), s) }
		if slices.ContainsFunc(texts, lacks) || code != 0 && len(texts) == 0 {
			t.Fatalf("asctl %s: exit code %d, want %q: %s", command, code, texts, out)
		}
	}
	serve := func(want []string) {
		t.Helper()
		w.eventually(fmt.Sprint(want, " serve"), func() error {
			got, listed := w.served(w.Nodes[0]), slices.Sorted(maps.Values(w.listed("db")))
			if !slices.Equal(got, want) || !slices.Equal(listed, want) {
				return fmt.Errorf("%v do, and %v are in the access list", got, listed)
			}
			return nil
		})
	}
	ids := func() []string { return slices.Sorted(maps.Keys(w.processes())) }
	backup := filepath.Join(w.Dir, "backup")
	run("secret set db --from-file " + w.file("password", "a long password"))
	run("apply --wait -f " + w.file("web.yaml", `
kind: Configuration
metadata: {name: web}
spec: {provider: local, command: [`+webapp()+`], ports: [8080], secretEnv: {PASSWORD: db}}
---
kind: Group
metadata: {name: web}
spec:
  minSize: 2
  maxSize: 6
  configuration: web
  maintenance: {minHealthyPercent: 100, maxHealthyPercent: 200}
  balancers: [{provider: edge, pool: web, port: 8080, drainTimeout: 2s}]
  accessLists: [{provider: files, list: db}]
`))
	serve(ids())
	traffic := w.beginTrafficToAllNodes()
	run("snapshot save " + backup)
	run("instance remove --yes --wait web " + strings.Join(ids(), " "))
	unknown := ids()
	run("snapshot restore --yes "+backup, "default/web 0 2 0 2")
	run("doctor", "RESTORED_STATE_DIFFERS", unknown[0])
	run("cluster confirm-restore --adopt --dry-run", "default/web 0 2 0 2 unknown machines serve until the group does")
	run("cluster confirm-restore --adopt")
	w.eventually("two more processes run", func() error { return errorIf(len(ids()) != 4, ids()) })
	serve(slices.DeleteFunc(ids(), func(id string) bool { return slices.Contains(unknown, id) }))
	if sent, failed := traffic.end(); failed > 0 {
		t.Errorf("%d of %d requests failed, the last: %v", failed, sent, traffic.last)
	}
	for _, id := range unknown {
		run("provider remove-machine --yes local " + id)
	}
	w.eventually("they are removed", func() error { return errorIf(len(ids()) != 2, ids()) })

	traffic = w.beginTrafficToAllNodes()
	defer traffic.end() // the balancer is down with the nodes, so requests fail
	run("snapshot save " + backup)
	run("instance remove --yes --wait web " + ids()[0])
	run("group set-desired web 3 --wait")
	running := w.processes()
	for _, n := range w.Nodes {
		n.Kill()
		if err := os.RemoveAll(n.Data); err != nil {
			t.Fatal(err)
		}
	}
	w.restart()
	oldToken := token
	token = bootstrap("new-token")
	run("snapshot restore --yes "+backup, "--take-over")
	run("cluster confirm-restore --adopt", "--take-over")
	run("doctor", "--take-over")
	run("snapshot restore --yes --take-over "+backup, "default/web 1 1 0 2 unknown machines become instances")
	token = oldToken
	w.leader().Kill()
	w.restart()
	run("cluster confirm-restore --adopt")
	serve(slices.Sorted(maps.Keys(running)))
	w.eventually("all is well", func() error {
		out, _ := w.asctl("--token-file", token, "doctor")
		return errorIf(strings.Contains(out, "web") || strings.Contains(out, "MACHINE"), out)
	})
	if now := w.processes(); !maps.EqualFunc(running, now, slices.Equal[[]int]) {
		t.Errorf("the processes are %v, and were %v", now, running)
	}
	for id, pids := range running {
		environ, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pids[0]))
		_, file, _ := strings.Cut(string(environ), "AS_TOKEN_FILE=")
		token, _, _ = strings.Cut(file, "\x00")
		run("auth whoami", "instance:"+id)
	}
	token = oldToken
	run("group set-desired web 4 --wait") // with the secret
	run("group set-desired web 2 --wait")
	w.eventually("two processes are left", func() error { return errorIf(len(ids()) != 2, ids()) })
}

func errorIf(wrong bool, seen any) error {
	if wrong {
		return fmt.Errorf("%v", seen)
	}
	return nil
}
