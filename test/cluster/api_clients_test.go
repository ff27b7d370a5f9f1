package cluster_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// goProgram completes the function on the page about the API.
const goProgram = `package main

import (
	"context"
	"fmt"
	"os"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func main() {
	tls, _ := credentials.NewClientTLSFromFile(os.Getenv("NODE_EXTRA_CA_CERTS"), "")
	g, err := getGroup(context.Background(), tls)
	fmt.Println(g.GetDesiredCapacity(), err)
}
`

func TestTheClientsOfTheManualCallANode(t *testing.T) {
	tier.Soak(t, "manual")
	contracttest.NeedProgram(t, "node", "nodejs")
	tier.NeedNamed(t, "node-programs")
	modules, _ := filepath.Abs("../programs/node/node_modules")
	if _, err := os.Stat(modules); err != nil {
		t.Skip("NOT TESTED: the npm packages are not installed (tools/install.sh node-programs)")
	}
	w, authority := startWithAccessControl(t, simProviders(0))
	w.expectDone("configuration", "create", "web", "--provider", "sim")
	w.expectDone("group", "create", "web", "--min", "0", "--max", "5", "--configuration", "web")
	token := w.token("token", "create", "--description", "client", "--grant", "operator@default")
	run := func(dir, token string, command ...string) (string, error) {
		c := exec.CommandContext(t.Context(), command[0], command[1:]...)
		c.Dir = dir
		c.Env = append(os.Environ(), "AS_TOKEN="+token, "NODE_EXTRA_CA_CERTS="+authority)
		output, err := c.CombinedOutput()
		return string(output), err
	}
	want := func(part, dir, token string, command ...string) {
		t.Helper()
		if output, err := run(dir, token, command...); err != nil || !strings.Contains(output, part) {
			t.Fatalf("%s: %v, and no %q in:\n%s", command, err, part, output)
		}
	}

	node := w.Nodes[0]
	var document json.RawMessage
	if err := node.Get(t.Context(), "/openapi/v3.json", &document); err != nil {
		t.Fatal(err)
	}
	var described struct {
		Components struct {
			SecuritySchemes map[string]struct{ Scheme string }
		}
	}
	if err := json.Unmarshal(document, &described); err != nil || described.Components.SecuritySchemes["token"].Scheme != "bearer" {
		t.Errorf("the authentication is %+v: %v", described, err)
	}
	w.file("as.json", string(document))
	w.file("package.json", `{"type": "module"}`)
	if err := os.Symlink(modules, filepath.Join(w.Dir, "node_modules")); err != nil {
		t.Fatal(err)
	}
	const page = "docs/integrate/api.md"
	generate := strings.Fields(quotedIn(t, page, "`npx (openapi-typescript .*?)`"))
	generate[0] = modules + "/.bin/" + generate[0]
	want("as.d.ts", w.Dir, "", generate...)

	addresses := strings.NewReplacer("10.0.0.11:7480", node.HTTP, "10.0.0.11:7400", node.GRPC)
	program := addresses.Replace(quotedIn(t, page, "(?s)```ts\n(.*?)```"))
	w.file("client.ts", program)
	w.file("wrong.ts", strings.Replace(program, "desiredCapacity: 4", `desiredCapacity: "four"`, 1))
	output, _ := run(w.Dir, "", modules+"/.bin/tsc", "--strict", "--noEmit", "--module", "nodenext", "--types", "node", "client.ts", "wrong.ts")
	if strings.Count(output, ": error TS") != 1 || !strings.HasPrefix(output, "wrong.ts") {
		t.Errorf("the types must refuse wrong.ts, and nothing else:\n%s", output)
	}
	want("token", w.Dir, "nonsense", "node", "client.ts")
	want("namespaces/default/groups/web/activities/", w.Dir, token, "node", "client.ts")

	source := w.file("client.go", goProgram+addresses.Replace(quotedIn(t, page, "(?s)```go\n(.*?)```")))
	want("4 <nil>", ".", token, "go", "run", source)
}
