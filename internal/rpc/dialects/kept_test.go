package dialects

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestKeptMembersAreListedMergedAndRecalled(t *testing.T) {
	c, g := &Call{dialect: "aws"}, &pb.Group{DialectFields: map[string]string{"ess": "{}"}}
	sent := testRequest{testBase: testBase{new("a<b")}, Name: "web", Subnets: []string{"s"}, Disks: []testDisk{{new(int32(8)), "gp3"}}}
	c.Remember(g, sent)
	want := `{"kept":{"Disks.1.Type":"gp3","KeyName":"a<b"},"spelling":{"Disks":[{"Size":8,"Type":"gp3"}],"Subnets":["s"]}}`
	if got := g.DialectFields["aws"]; got != want {
		t.Errorf("stored %s", got)
	}
	var got testRequest
	c.Recall(g, &got)
	if sent.Name = ""; !cmp.Equal(sent, got, cmp.AllowUnexported(sent)) {
		t.Errorf("recalled %+v", got)
	}

	c.Remember(g, testRequest{testBase: testBase{new("")}, Disks: []testDisk{}})
	if got := g.DialectFields["aws"]; got != `{"spelling":{"Subnets":["s"]}}` {
		t.Errorf("after an update: %s", got)
	}
	c.SetNote(g, "note", "n")
	c.Keep(g, "Root", "r")
	if c.ForgetMembers(g); g.DialectFields["aws"] != `{"spelling":{"note":"n"}}` {
		t.Errorf("after ForgetMembers: %v", g.DialectFields)
	}
	c.Forget(g)
	if !cmp.Equal(g.DialectFields, map[string]string{"ess": "{}"}) {
		t.Errorf("after Forget: %v", g.DialectFields)
	}
}

func TestForeignDialectFieldsAreNotReturned(t *testing.T) {
	for _, text := range []string{`[]`, `null`, `{"kept":7}`, `{"kept":{"KeyName":[1]},"spelling":{"Disks":"x"}}`} {
		c, g := &Call{dialect: "aws"}, &pb.Group{DialectFields: map[string]string{"aws": text}}
		var got testRequest
		c.Recall(g, &got)
		if c.SetNote(g, "a", "b"); got.Disks != nil || got.KeyName != nil && *got.KeyName != "" || c.Note(g, "a") != "b" {
			t.Errorf("%s: %+v, %v", text, got, g)
		}
	}
}

func TestASpellingIsReturnedWhileItTranslates(t *testing.T) {
	config := Config{Aliases: map[string]string{"subnet-1": "a", "subnet-2": "b"}}
	got := Spelled([]string{"subnet-1", "subnet-2"}, []string{"b", "c"}, config.Zone, func(zone string) string { return zone })
	if !slices.Equal(got, []string{"subnet-2", "c"}) {
		t.Errorf("got %v", got)
	}
}

func TestInstanceTypesShowDrift(t *testing.T) {
	c, m := &Call{Config: Config{}.withBuiltinTypes(), dialect: "aws"}, &pb.Configuration{}
	if c.SetInstanceType(m, "m5.large"); m.CpuMillis != 2000 || m.MemoryMib != 8192 || c.InstanceType(m) != "m5.large" {
		t.Errorf("got %v", m)
	}
	m.MemoryMib = 100
	drifted := c.InstanceType(m)
	if c.SetInstanceType(m, drifted); drifted != "custom.2000-100" || m.MemoryMib != 100 {
		t.Errorf("%s gives %v", drifted, m)
	}
	if c.SetInstanceType(m, "gpu"); m.CpuMillis != 0 || m.InstanceTypes[0].Type != "gpu" {
		t.Errorf("got %v", m)
	}
}

func TestEveryNameGetsAnIDOfItsOwn(t *testing.T) {
	seen := map[string]bool{}
	for _, name := range []string{"web", "Web", "WEB", "web-", "1", "-", "", "网", "a<&>b", strings.Repeat("a", 255), "a0000000-0000-4000-8000-000000000000"} {
		id := ID(name)
		if !autoscaling.ValidID(id) || autoscaling.IsUID(id) || seen[id] || (id == name) != (name == "web") {
			t.Errorf("%q has the id %q", name, id)
		}
		seen[id] = true
	}
}

func TestT2GoesToEachProviderThatAcceptsTypes(t *testing.T) {
	config := Config{RejectsTypes: func(provider string) bool { return provider == "containers" }}
	c := &Call{Config: config.withBuiltinTypes(), dialect: "aws"}
	for provider, wantMiB := range map[string]int32{"plugin": 0, "containers": 1024} {
		m := &pb.Configuration{Provider: provider}
		c.SetInstanceType(m, "t2.micro")
		c.FitInstanceType(m)
		if hasType := len(m.InstanceTypes) > 0; m.MemoryMib != wantMiB || hasType != (wantMiB == 0) || c.InstanceType(m) != "t2.micro" {
			t.Errorf("got %v", m)
		}
	}
}
