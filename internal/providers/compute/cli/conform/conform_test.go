package conform

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cli"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// testRun is the end of a run of the suite on testdata/cloud.sh.
type testRun struct {
	last contracttest.Outcome
	err  error
	left []os.DirEntry
}

// runSuite runs each script before each run of its verb, and replaces each old text of the file with the new one after it.
func runSuite(t *testing.T, scripts map[string]string, oldAndNew ...string) (r testRun) {
	directory := t.TempDir()
	account := filepath.Join(directory, "account")
	text, _ := os.ReadFile("../testdata/commands.yaml")
	program, _ := filepath.Abs("../testdata/cloud.sh")
	settings := &cli.Settings{Commands: filepath.Join(directory, "commands.yaml"), Env: map[string]string{"ACCOUNT": account}}
	settings.SetDefaults()
	settings.RequestsPerHour = 100_000
	os.Mkdir(account, 0o700)
	os.WriteFile(settings.Commands, []byte(strings.NewReplacer(append([]string{"cloud.sh", program}, oldAndNew...)...).Replace(string(text))), 0o600)
	for verb, script := range scripts {
		os.WriteFile(filepath.Join(directory, verb+".sh"), []byte(script), 0o600)
	}
	spec := providers.MachineSpec{Group: "namespaces/default/groups/web", Zone: "default", Image: "debian", InstanceType: "small"}
	suite, err := New(settings, spec, 3)
	if err != nil {
		t.Fatal(err)
	}
	r.err = suite.Run(t.Context(), func(o contracttest.Outcome) { r.last = o })
	r.left, _ = os.ReadDir(account)
	return r
}

func TestAWrongFileFailsAndLeavesNoServer(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ old, new, want string }{
		"a good file":            {},
		"named finds nothing":    {"named: *all", `named: {args: '["list"]', result: 'arrays | []'}`, "nodes take turns"},
		"create sets no labels":  {"labels: $labels,", "labels: {},", "nodes take turns"},
		"unlabel leaves a label": {"$labels | keys[] |", `($labels | keys - ["as.attached"])[] |`, "attach: no call ends"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := runSuite(t, nil, test.old, test.new)
			if (len(r.last.Failures) > 0) != (test.want != "") || !strings.HasPrefix(r.last.Test, test.want) {
				t.Errorf("the last test was %+v", r.last)
			}
			if r.err != nil || len(r.left) > 0 {
				t.Errorf("error %v, left: %v", r.err, r.left)
			}
		})
	}
}

func TestAServerIsDeletedOrNamedWhateverTheReadsShow(t *testing.T) {
	t.Parallel()
	const deny, omit = `echo no server "$2" >&2; exit 1`, "exec echo []"
	type scripts = map[string]string
	for name, test := range map[string]struct {
		scripts
		old, new string
		words    string // of the failure or the error
		isLeft   bool
	}{
		"no read shows it":         {scripts{"get": deny, "list": omit}, "lag: 0s", "lag: 1s", "after the file's lag of 1s, get does not show", false},
		"delete denies it too":     {scripts{"get": deny, "list": omit, "delete": deny}, "lag: 0s", "lag: 1s", "a (s-", true},
		"its id is unknown":        {scripts{"list": omit}, "  result: .\n", "", "a may be left", true},
		"create makes a twin":      {scripts{"create": `[ -n "$TWIN" ] || TWIN=1 "$0" "$@" >/dev/null`}, "", "", "nodes take turns", false},
		"notFound has other words": {nil, "no server $id", "$id is missing", "does not match get.notFound", false},
		"the message has no id":    {scripts{"get": `[ -e "$2" ] || { echo no server >&2; exit 1; }`}, "", "", "message that has the id", false},
		"the result is null":       {scripts{"get": `[ -e "$2" ] || exec echo null`}, "", "", "does not set nullIsNotFound", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := runSuite(t, test.scripts, test.old, test.new)
			if said := fmt.Sprint(r.last, r.err); !strings.Contains(said, test.words) || (len(r.left) > 0) != test.isLeft {
				t.Errorf("%s; left: %v", said, r.left)
			}
		})
	}
}

func TestALagThatIsTooShortIsNamed(t *testing.T) {
	t.Parallel()
	r := runSuite(t, map[string]string{"list": "exec echo []"}, "lag: 0s", "lag: 1s", "  result: .\n", "")
	if said := fmt.Sprint(r.last); !strings.Contains(said, "the file's lag of 1s") || !strings.Contains(said, "set a longer lag") {
		t.Error(said)
	}
}

// lateView makes a verb read a copy of the account that is renewed only after so many of its runs.
func lateView(verb string, runs int) string {
	return fmt.Sprintf(`view=../view-%s; mkdir -p $view; exec 9>$view.lock; flock 9
		if diff -rq . $view >/dev/null; then :
		elif echo >>$view.age; [ "$(wc -l <$view.age)" -gt %d ]; then rm -f $view/* $view.age; cp -r . $view
		fi
		cd $view`, verb, runs)
}

func TestAGoodFilePassesOnACloudThatLags(t *testing.T) {
	tier.Soak(t, "clouds")
	for name, result := range map[string]string{"create prints the id": "  result: .\n", "create prints none": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := runSuite(t, map[string]string{"get": lateView("get", 1), "list": lateView("list", 2)}, "lag: 0s", "lag: 30s", "  result: .\n", result)
			if r.err != nil || len(r.last.Failures) > 0 || len(r.left) > 0 {
				t.Errorf("%+v", r)
			}
		})
	}
}
