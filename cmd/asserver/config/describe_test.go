package config

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v4"
)

func TestDiagnosticsHaveTheSettingsWithoutSecrets(t *testing.T) {
	t.Setenv("ASSERVER_CLUSTER_NAME", "prod")
	c, err := load(t, node+"providers: {compute: {sim: {type: sim, directory: d}}} # planted\n", "--log-level", "debug")
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"node-id: n1\n", "cluster-name: prod\n", "log-level: debug\n", "sim: {type: sim,"} {
		if !strings.Contains(c.Server.Text, want) {
			t.Errorf("%q is not in %s", want, c.Server.Text)
		}
	}
	var providers yaml.Node
	if err := yaml.Unmarshal([]byte(`
a: {password: planted, dsn: "postgres://as:planted@db/x?a=b", password-file: {file: /run/place}} # planted
b: [{Auth-Token: planted}, "host=db password=planted user=as"]
`), &providers); err != nil {
		t.Fatal(err)
	}
	c.providers = providers.Content[0]
	text, err := c.describe(pflag.NewFlagSet("asserver", pflag.ContinueOnError))
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(text, "planted") {
		t.Errorf("secrets are left: %s", text)
	}
	for _, want := range []string{"/run/place", "db/x?a=b", "host=db", "user=as"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in %s", want, text)
		}
	}
}
