package manifest

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v4"
)

// schemaCheck returns a function that validates all documents of a file, as an editor does.
func schemaCheck(t *testing.T) func(string) error {
	t.Helper()
	content, err := Schema(kinds)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := jsonschema.UnmarshalJSON(bytes.NewReader(content))
	compiler := jsonschema.NewCompiler()
	if err := errors.Join(err, compiler.AddResource("as.json", parsed)); err != nil {
		t.Fatal(err)
	}
	schema := compiler.MustCompile("as.json")
	return func(text string) error {
		for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
			var node yaml.Node
			var document any
			if err := decoder.Decode(&node); errors.Is(err, io.EOF) {
				return nil
			}
			withoutTimes(&node)
			if err := errors.Join(node.Decode(&document), schema.Validate(document)); err != nil {
				return err
			}
		}
	}
}

// withoutTimes turns times into text, which they are in YAML 1.2.
func withoutTimes(node *yaml.Node) {
	if node.Tag == "!!timestamp" {
		node.Tag = "!!str"
	}
	for _, below := range node.Content {
		withoutTimes(below)
	}
}

func TestTheSchemaAcceptsWhatTheReaderAccepts(t *testing.T) {
	check := schemaCheck(t)
	_, manual, _ := strings.Cut(read(t, "../../../docs/applications/manifests.md"), "```yaml\n")
	manual, _, _ = strings.Cut(manual, "```")
	says, notes := meaning(t, manual)
	for _, k := range kinds {
		if !strings.Contains("\n"+says, "\n"+k.Name+" ") || notes != "" {
			t.Errorf("the manual has no %s, or notes: %s", k.Name, notes)
		}
	}
	texts := []string{manual}
	for _, path := range slices.Concat(glob(t, "../../../examples/*.yaml"), glob(t, "testdata/released/[chw]*.yaml")) {
		texts = append(texts, read(t, path))
	}
	for _, c := range spellings {
		texts = append(texts, c.head+c.typed+"}", c.head+c.plain+"}")
	}
	for _, text := range texts {
		meaning(t, text)
		if err := check(text); err != nil {
			t.Errorf("%.200s: %v", text, err)
		}
	}
}

func TestTheSchemaRejectsWrongNamesAndShapes(t *testing.T) {
	check := schemaCheck(t)
	for _, text := range []string{
		aConfiguration + "memory: 1}", aConfiguration + "command: run}", aConfiguration + "stopTimeout: 300}", aConfiguration + "version: 1}",
		aGroup + "placement: pak}", aGroup + "minSize: many}", aGroup + "balancers: [{provider: a}]}",
		"kind: Nope\nmetadata: {name: a}", "kind: Rule\nmetadata: {name: a}", "kind: Group\nmetadata: {name: a}\nspec: {minSize: 1}",
	} {
		if check(text) == nil {
			t.Errorf("accepted: %s", text)
		}
	}
}
