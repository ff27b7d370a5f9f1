package configfile

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"
)

type settings struct {
	Delay     time.Duration   `json:"delay"`
	Directory string          `json:"-" yaml:"directory,path"`
	Pools     map[string]pool `json:"pools"`
	Names     []string        `json:"names"`
	Hidden    int             `json:"-"`
}

type pool struct {
	Size  int   `json:"size"`
	Check check `json:"check"`
}

type check struct {
	Rate float64 `json:"rate"`
}

func read(t *testing.T, text string) (settings, error) {
	t.Helper()
	var node yaml.Node
	if err := yaml.Unmarshal([]byte(text), &node); err != nil {
		t.Fatal(err)
	}
	r := Reader{Directory: "/etc/as"}
	var s settings
	r.Struct(r.Mapping(node.Content[0], "top"), "top", &s)
	return s, r.Err()
}

func TestStructsAreRead(t *testing.T) {
	got, err := read(t, "base: &base {rate: 0.5}\ndelay: 2s\ndirectory: var\nnames: [a, b]\npools: {web: {size: 3, check: {rate: 0.5}}, idle: }\n")
	if err == nil || !strings.Contains(err.Error(), `line 1: top: unknown key "base"; the keys are delay, directory, pools, names`) {
		t.Errorf("got %v, want the unknown key and the known ones", err)
	}
	want := settings{
		Delay: 2 * time.Second, Directory: "/etc/as/var", Names: []string{"a", "b"},
		Pools: map[string]pool{"web": {Size: 3, Check: check{Rate: 0.5}}, "idle": {}},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestAliasesAndMergesAreRead(t *testing.T) {
	got, err := read(t, "pools:\n  a: &a {size: 3}\n  b: *a\n  c: {<<: *a, check: {rate: 1}}\n")
	if err != nil {
		t.Fatal(err)
	}
	if want := map[string]pool{"a": {Size: 3}, "b": {Size: 3}, "c": {Size: 3, Check: check{Rate: 1}}}; !reflect.DeepEqual(got.Pools, want) {
		t.Errorf("got %+v, want %+v", got.Pools, want)
	}
}

func TestEveryMistakeIsNamedWithItsPlace(t *testing.T) {
	_, err := read(t, `delay: soon
pools:
  web: {size: big, check: {rate: fast}}
  db: 7
  db: {}
names: {a: b}
hidden: 1
`)
	want := `line 1: top.delay: "soon" must be a duration, such as 1m30s
line 5: mapping key "db" already defined at line 4
line 6: top.names: must be a list, such as [a, b]
line 7: top: unknown key "hidden"; the keys are delay, directory, pools, names`
	if err == nil || err.Error() != want {
		t.Errorf("got\n%v\nwant\n%s", err, want)
	}
	_, err = read(t, "pools:\n  web: {size: big, check: {rate: fast}}\n  db: 7\n")
	want = `line 2: top.pools.web.check.rate: "fast" must be a number
line 2: top.pools.web.size: "big" must be an integer
line 3: top.pools.db: must be a mapping, such as {key: value}`
	if err == nil || err.Error() != want {
		t.Errorf("got\n%v\nwant\n%s", err, want)
	}
}
