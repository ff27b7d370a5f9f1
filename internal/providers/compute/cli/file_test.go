package cli

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
)

func TestMistakesInAFileAreNamedWithTheirLine(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ old, new, want string }{
		{"cloud.sh", "aws ec2", `line 1: program: "aws ec2" must be a name in PATH`},
		{"cloud.sh", "./cloud", "line 1: program:"},
		{`'s-\w{8}'`, `'s-('`, "line 2: id: error parsing regexp"},
		{`'s-\w{8}'`, `'\Qs'`, "line 2: id: error parsing regexp"},
		{`'["store"]'`, `["store"]`, "line 5: store.args: must be text"},
		{`'["store"]'`, `'["store"'`, "line 5: store.args: unexpected EOF"},
		{`["get", $id]`, `["get", $ID]`, "line 12: get.args: variable not defined: $ID (its variables are $id, $ENV)"},
		{"$image,", "$userData,", "line 15: create.args: variable not defined: $userData"},
		{"no server $id", "not found", "line 13: get.notFound: must contain $id"},
		{"arrays | map(select(.id)) | group_by(.id)", ".servers // []", "line 9: list.result: yields a list even for"},
		{"arrays | map(select(.id)) | group_by(.id)", "map(.)", "line 9: list.result: yields a list even for"},
		{"store:", "account:", "the key store is missing"},
		{"  result: .\n", "  results: .\n", `line 19: create: unknown key "results"`},
		{"OUT_OF_CAPACITY", "NOT_FOUND", `line 29: errors[0].class: "NOT_FOUND" must be one of`},
		{", message: sold out", "", "line 29: errors[0]: the key message is missing"},
		{"exit: 4", "exit: 0", "line 31: errors[2].exit: must be an exit code"},
		{"named: *all", "named: *all\nnamed: *all", `"named" already defined`},
		{"errors:", "---\nerrors:", "second document"},
		{"lag: 0s", "lag: 45", "line 34: lag: must be a duration from 0s to 10m"},
		{"lag: 0s", "lag: -1s", "line 34: lag: must be a duration"},
		{"lag: 0s", "lag: 1h", "line 34: lag: must be a duration"},
		{"get:\n", "get:\n  nullIsNotFound: 3\n", "line 12: get.nullIsNotFound: must be true or false"},
		{"lag: 0s", "#" + strings.Repeat("-", maxFileSize), "larger than 256 KiB"},
		{`["store"]`, strings.Repeat("[", 101) + strings.Repeat("]", 101), "line 5: store.args: has more than 100 levels of brackets"},
		{"  input:", "\tinput:", "line 18 is indented with a tab"},
	} {
		err := errors.Join(newCloud(t, test.old, test.new).settings.Validate(1)...)
		if !strings.Contains(fmt.Sprint(err), test.want) || !strings.Contains(err.Error(), "commands.yaml") {
			t.Errorf("%s: %v, want %s", test.new, err, test.want)
		}
	}
}

func TestAFileTakesOnlyTheFieldsThatItUses(t *testing.T) {
	t.Parallel()
	const others = `$zone // "", $network // "", $config.key // "", ($config | del(.key) | keys[] | error("unknown key"))`
	p := newCloud(t, others, "$memoryMib // 1", "input: $userData", "").open()
	if got := p.UsedFields(); !slices.Equal(got, []string{"image", "ports", "instance_types", "memory_mib"}) {
		t.Errorf("it uses %q", got)
	}
	check(t, p.ValidateSpec(specOf("i-1")))
	for field, change := range map[string]func(*providers.MachineSpec){
		"zone:":            func(s *providers.MachineSpec) { s.Zone = "north" },
		"network:":         func(s *providers.MachineSpec) { s.Network = "private" },
		"provider_config:": func(s *providers.MachineSpec) { s.Config = []byte(`{"key": "x"}`) },
		"instance_types:":  func(s *providers.MachineSpec) { s.InstanceType = "" },
	} {
		spec := specOf("i-1")
		change(&spec)
		contracttest.WantError(t, p.ValidateSpec(spec), providers.InvalidConfiguration, field)
	}
}

func TestTheBuiltInFilesAreValid(t *testing.T) {
	t.Parallel()
	files, _ := filepath.Glob("../../../../examples/commands/*.yaml")
	if len(files) == 0 {
		t.Fatal("there are none")
	}
	for _, file := range files {
		if _, err := readFile(file, nil); err != nil {
			t.Errorf("%s: %v", file, err)
		}
	}
}

func TestTheLagIsTwoMinutesUnlessTheFileSetsIt(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]time.Duration{"": 2 * time.Minute, "lag: 0": 0, "lag: 45s": 45 * time.Second} {
		if got := newCloud(t, "lag: 0s", line).platform().Lag(); got != want {
			t.Errorf("%q: %s, want %s", line, got, want)
		}
	}
}
