package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/schema"
	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/command"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	v1 "github.com/asctl/as/internal/rpc/v1"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/tier"
)

// markedBase has the keys beside which most others are valid.
const markedBase = `
name: shop
services:
  web:
    image: app
    expose: [80]
    volumes: [{type: volume, source: data, target: /data}]
    configs: [{source: data, target: /config}]
    x-as:
      hostnames: [shop.test]
      group: {backup: {dump: [dump], restore: [load]}}
volumes: {data: {}}
configs: {data: {content: text}}
`

// markedGroups replace the base's group for the keys that have these words, and need other keys beside them.
var markedGroups = map[string]string{
	"rules":          "group: {maxSize: 2, exclusive: false}\n      rules: [{targetTracking: {metric: {name: load}, target: 70}}]",
	"scheduledTasks": "group: {exclusive: false}\n      scheduledTasks: [{cron: '0 3 * * *', job: {command: [run]}}]",
}

// stringPaths returns the path of each string that a manifest can set in a message.
func stringPaths(above string, m protoreflect.MessageDescriptor) (paths []string) {
	for n := range m.Fields().Len() {
		field := m.Fields().Get(n)
		path := above + "." + field.JSONName()
		if field.IsList() {
			path += ".[]"
		}
		switch {
		case strings.Contains(fmt.Sprint(field.Options()), "OUTPUT_ONLY"), field.Name() == "name" && strings.HasSuffix(above, "[]"):
		case field.IsMap():
			paths = append(paths, path+".*")
		case field.Kind() == protoreflect.StringKind:
			paths = append(paths, path)
		case field.Message() != nil && !strings.Contains(above+".", "."+field.JSONName()+"."): // a message may contain itself
			paths = append(paths, stringPaths(path, field.Message())...)
		}
	}
	return paths
}

// markedPaths returns all keys of Compose's schema and of x-as, except those that are the ids of resources.
func markedPaths() []string {
	const x = "services.*.x-as."
	paths := slices.Concat(
		stringPaths(x+"group", (&pb.Group{}).ProtoReflect().Descriptor()),
		stringPaths(x+"rules.[]", (&pb.Rule{}).ProtoReflect().Descriptor()),
		stringPaths(x+"scheduledTasks.[]", (&pb.ScheduledTask{}).ProtoReflect().Descriptor()),
	)
	for key := range strings.FieldsSeq("hostnames redirectHostnames healthPath once imagePullSecret hostSelector.* disposablePaths") {
		paths = append(paths, x+key)
	}
	for _, path := range schema.AttributePaths() {
		paths = append(paths, strings.Join(path.Parts(), "."))
	}
	return slices.DeleteFunc(paths, func(path string) bool { return path == "name" })
}

// withValue sets a key of a document, in which each list has one item.
func withValue(node any, path []string, value any) any {
	if len(path) == 0 {
		return value
	}
	if path[0] == "[]" {
		items, _ := node.([]any)
		return []any{withValue(append(items, nil)[0], path[1:], value)}
	}
	keys, isMapping := node.(map[string]any)
	if !isMapping {
		keys = map[string]any{}
	}
	keys[path[0]] = withValue(keys[path[0]], path[1:], value)
	return keys
}

// markedProject fails its test if an output has the value of the variable in its .env.
type markedProject struct {
	*testing.T
	world                      *composeWorld
	directory, token, variable string
}

func (p *markedProject) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p *markedProject) write(name, text string) {
	p.must(os.WriteFile(filepath.Join(p.directory, name), []byte(text), 0o600))
}

func (p *markedProject) set(path string, value any) {
	var document any
	base := markedBase
	for word, keys := range markedGroups {
		if strings.Contains(path, word) {
			base = strings.Replace(base, "group: {backup: {dump: [dump], restore: [load]}}", keys, 1)
		}
	}
	p.must(yaml.Unmarshal([]byte(base), &document))
	path = strings.NewReplacer("services.*", "services.web", "*", "data").Replace(path)
	text, err := json.Marshal(withValue(document, strings.Split(path, "."), value))
	p.must(err)
	p.write("compose.yaml", string(text))
}

func (p *markedProject) asctl(line string) (isDone bool, output string) {
	var out strings.Builder
	a := &app.App{In: strings.NewReader(""), Out: &out, Err: &out, Dir: p.directory}
	a.Env = func(name string) string { return map[string]string{"AS_TOKEN": p.token}[name] }
	if p.world != nil {
		a.Now = p.world.readClock
		a.Dial = func(ctx context.Context, _ string) (net.Conn, error) { return p.world.Nodes[0].Dial(ctx) }
	}
	code := command.Run(p.Context(), a, strings.Fields(line))
	p.wantNoMark(line, out.String())
	return code == 0, out.String()
}

func (p *markedProject) wantNoMark(source, text string) {
	for line := range strings.Lines(text) {
		if strings.Contains(line, "hunter") {
			p.Errorf("%s: %.400s", source, line)
		}
	}
}

// deploy applies the project, changes the value, and lets the cluster quote the first one. It reports whether the server has
// accepted the project.
func (p *markedProject) deploy() bool {
	p.world = newComposeWorld(p, false)
	p.must(p.world.useToken(func(_, token string) { p.token = token }, "admin", "*"))
	p.asctl("diff -f compose.yaml")
	if isDone, _ := p.asctl("apply -f compose.yaml -o json --wait"); !isDone {
		return false
	}
	if isEqual, out := p.asctl("diff -f compose.yaml"); !isEqual {
		p.Errorf("an applied project differs:\n%s", out)
	}
	p.write(".env", p.variable+"=hunter3-zebra\n")
	if isEqual, _ := p.asctl("diff -f compose.yaml"); isEqual {
		p.Error("another value is no difference")
	}
	p.asctl("apply -f compose.yaml -o yaml")
	p.write("compose.yaml", markedBase)
	p.asctl("diff -f compose.yaml")
	p.quoteInCluster()
	return true
}

func (p *markedProject) quoteInCluster() {
	p.world.frozen = true // or a decision may clear the condition
	p.world.Do(func(tx *fsm.Tx) error {
		g := *tx.GroupByID("shop", "web")
		lifecycle.RaiseCondition(tx, &g, autoscaling.ConditionRelayFailing, "FAILED", note.Text("it quotes hunter2-zebra"))
		tx.PutGroup(&g)
		return nil
	})
	node := p.world.Nodes[0]
	server, err := rpc.New(rpc.Config{Node: node})
	p.must(err)
	defer server.Close()
	alertSource := v1.Register(server, v1.Config{Operations: p.world.Operations(), Keys: p.world.keys})
	texts := map[string]string{"alerts": fmt.Sprint(alertSource(node.View(), "", node.Now()))}
	p.wantNoMark("alerts", texts["alerts"])
	count := 0
	for e := range node.View().Events(1) {
		if e.GroupID == "web" {
			count++
		}
	}
	for _, line := range []string{"doctor", "explain group web", fmt.Sprint("event watch --group web --after 1 --limit ", count)} {
		_, texts[line] = p.asctl(line + " -n shop -o json")
	}
	for _, line := range []string{"group get web -n shop --jq .conditions", "group list -A --jq .groups[].conditions"} {
		_, texts[line] = p.asctl(line)
	}
	for source, text := range texts {
		mayLackIt := strings.HasPrefix(source, "explain") // it does not quote each condition
		if !mayLackIt && !strings.Contains(text, "quotes ***") {
			p.Errorf("%s lacks the masked message:\n%.300s", source, text)
		}
	}
}

// valuesFor returns ways to write a variable in a key. Only the upper keys of Compose have a syntax of their own.
func valuesFor(path, variable string) []any {
	v := "${" + variable + "}"
	texts := []any{"shop.test/" + v, v, "/" + v}
	switch {
	case strings.HasPrefix(path, "services.") && strings.Count(path, ".") == 2:
		return append(texts, []any{v}, []any{"web:" + v}, []any{v + ":10.0.0.1"})
	case strings.Contains(path, "x-as"), strings.HasSuffix(path, "target"):
		return texts
	case strings.HasSuffix(path, "aliases"):
		return []any{[]any{v}}
	}
	return []any{v}
}

func TestAValueFromEnvIsMaskedInEachKey(t *testing.T) {
	tier.Long(t)
	paths := markedPaths()
	var deployed []string
	for _, path := range paths {
		t.Run(path, func(t *testing.T) {
			p := &markedProject{T: t, directory: t.TempDir(), variable: "DB_PASSWORD"}
			if strings.Contains(path, "scheduledTasks.[].job") { // which refuses that name
				p.variable = "PING_URL"
			}
			p.write(".env", p.variable+"=hunter2-zebra\n")
			for _, value := range valuesFor(path, p.variable) {
				p.set(path, value)
				isValid, out := p.asctl("convert -f compose.yaml")
				if strings.Contains(out, "is printed with") && p.deploy() {
					deployed = append(deployed, path)
				}
				if isValid {
					return
				}
			}
		})
	}
	t.Logf("%d keys, of which these reach the cluster: %v", len(paths), deployed)
	for _, key := range []string{"command", "working_dir", "x-as.hostnames", "x-as.healthPath", "x-as.group.backup.dump.[]"} {
		if !slices.Contains(deployed, "services.*."+key) {
			t.Errorf("the value in %s has not reached the cluster", key)
		}
	}
}
