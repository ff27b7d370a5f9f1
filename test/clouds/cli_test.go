package clouds

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cli"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/test/tier"
)

// oddUserData has what shells, YAML, JSON and the clouds' programs each treat in a way of their own.
const oddUserData = "-x \"$(id)\" 'a' \\n file:///etc/passwd\n\t{é😀\u0085\u007f} #\n \n\n"

// commandsFile returns a copy of a built-in file, in which each old text is replaced with the new one after it.
func commandsFile(t *testing.T, name string, oldAndNew ...string) string {
	text, err := os.ReadFile("../../examples/commands/" + name + ".yaml")
	check(t, err)
	path := filepath.Join(t.TempDir(), name+".yaml")
	check(t, os.WriteFile(path, []byte(strings.NewReplacer(oldAndNew...).Replace(string(text))), 0o600))
	return path
}

func commandsSettings(file string, env map[string]string) *cli.Settings {
	s := &cli.Settings{Commands: file, Env: env}
	s.SetDefaults()
	s.RequestsPerHour = 14400
	s.Timeout = 2 * time.Minute
	return s
}

func openPlatform(t *testing.T, file string, env map[string]string) *cli.Platform {
	p, err := cli.NewPlatform(commandsSettings(file, env), providers.Dependencies{}, cloud.Gate{})
	check(t, err)
	return p
}

func openCommands(t *testing.T, file string, env map[string]string) *cloud.Provider {
	p, err := commandsSettings(file, env).Open(providers.Dependencies{})
	check(t, err)
	return p.(*cloud.Provider)
}

func specWith(image, instanceType string) func(string) providers.MachineSpec {
	return func(instance string) providers.MachineSpec {
		return providers.MachineSpec{
			Instance: instance, Group: "namespaces/default/groups/web", Zone: "default", Image: image, InstanceType: instanceType,
		}
	}
}

// scriptedCloud returns a fixture whose program is the shell script of the provider's own tests, and the directory of that.
func scriptedCloud(t *testing.T, settings string) (fixture, string) {
	testdata, err := filepath.Abs("../../internal/providers/compute/cli/testdata")
	check(t, err)
	directory := t.TempDir()
	text, err := os.ReadFile(testdata + "/commands.yaml")
	check(t, err)
	check(t, os.WriteFile(directory+"/commands.yaml", []byte(strings.Replace(string(text), "cloud.sh", testdata+"/cloud.sh", 1)), 0o600))
	check(t, os.Mkdir(directory+"/account", 0o700))
	return fixture{
		Provider:      fmt.Sprintf("{type: cli, commands: %s/commands.yaml, env: {ACCOUNT: %[1]s/account}, %s}", directory, settings),
		Configuration: "image: debian, instanceTypes: [{type: small}]",
		Machines: func() (ids []string) {
			entries, err := os.ReadDir(directory + "/account")
			check(t, err)
			for _, entry := range entries {
				ids = append(ids, entry.Name())
			}
			return ids
		},
	}, directory
}

func TestARuleOnALackingMetricIsRefusedBeforeAnythingIsRented(t *testing.T) {
	tier.Soak(t, "clouds")
	t.Parallel()
	f, _ := scriptedCloud(t, "")
	r := start(t, f)
	configuration := "kind: Configuration\nmetadata: {name: web}\nspec: {provider: cloud, " + f.Configuration + "}\n"
	const group = "kind: Group\nmetadata: {name: web}\nspec: {configuration: web, minSize: 1, maxSize: 2}\n---\n"
	const refusal = `provider "cloud" of group web does not measure cpu_utilization`
	rest := group + ruleOn("cpu_utilization", 40)
	for _, command := range []string{"apply -f - --dry-run", "diff -f -", "apply -f -"} {
		r.refuses(refusal, configuration+"---\n"+rest, command)
	}
	_, err := r.try(configuration, "apply", "-f", "-")
	check(t, err)
	r.refuses(refusal, configuration+"---\n"+rest, "apply -f - --dry-run")
	r.refuses(refusal, rest, "apply -f -")
	if groups := r.asctl("group", "list"); strings.Contains(groups, "web") || len(f.Machines()) > 0 {
		t.Errorf("the servers are %q, and the groups:\n%s", f.Machines(), groups)
	}
	_, err = r.try(strings.Replace(rest, "source: provider", "source: push", 1), "apply", "-f", "-")
	check(t, err)
	_, err = r.try(r.asctl("export", "group", "web"), "diff", "-f", "-")
	check(t, err)
}

func TestAProgramThatNeedsMostOfItsTimeoutRentsAServerAndNoticesItsLoss(t *testing.T) {
	tier.Soak(t, "clouds")
	t.Parallel()
	f, directory := scriptedCloud(t, "timeout: 60s")
	f.Timeout = 3 * timeout
	r := start(t, f)
	r.apply("web", 0, "")
	r.eventually("the account is recorded", func() (any, bool) {
		runs, _ := os.ReadFile(directory + "/runs")
		return string(runs), strings.Contains(string(runs), "store")
	})
	began := time.Now()
	for verb := range strings.FieldsSeq("store list get create change delete") {
		check(t, os.WriteFile(directory+"/"+verb+".sh", []byte("sleep 41"), 0o600))
	}
	r.apply("web", 1, "")
	lost := r.inService("web", 1)[0]
	t.Logf("in service after %s", time.Since(began))
	check(t, os.Remove(directory+"/account/"+lost))
	r.eventually("the loss is noticed", func() (any, bool) {
		var list struct{ Instances []struct{ State string } }
		err := r.leader().Get(t.Context(), "/v1/namespaces/default/groups/web/instances", &list)
		return list, err == nil && len(list.Instances) > 0 && list.Instances[len(list.Instances)-1].State != "IN_SERVICE"
	})
	t.Logf("the loss was noticed after %s", time.Since(began))
	if runs, _ := os.ReadFile(directory + "/runs"); strings.Count(string(runs), "create") > 2 {
		t.Errorf("the runs were:\n%s", runs)
	}
}
