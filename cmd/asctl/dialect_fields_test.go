package main

import (
	"strings"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// madeByDialect returns a server whose configuration and group have what a dialect stores.
func madeByDialect() *fake {
	f := newFake(webTier()...)
	fields := map[string]string{"aws": `{"kept":{"KeyName":"ops","SecurityGroups":["sg-1"]},"spelling":{"ImageId":"ami-1"}}`, "ess": "[]"}
	c, g := f.resources[0].(*pb.Configuration), f.resources[1].(*pb.Group)
	c.DialectFields, c.ExternalNames, c.DefaultVersion = fields, map[string]string{"aws": "Web"}, 2
	g.DialectFields, g.ExternalNames = fields, c.ExternalNames
	return f
}

func TestManifestsLeaveWhatOtherAPIsStoreAlone(t *testing.T) {
	path := writeManifest(t)
	for _, args := range [][]string{{"diff", "-f", path, "--prune"}, {"apply", "-f", path}, {"apply", "-f", path, "--prune", "--yes"}} {
		r := run(t, madeByDialect(), "", args...)
		all := strings.ToLower(r.out.String() + r.err.String() + strings.Join(r.fake.recorded(), "\n"))
		if r.code > 1 || !strings.Contains(r.out.String(), "web") || strings.Contains(all, "dialect") || strings.Contains(all, "external") ||
			strings.Contains(all, "defaultversion") {
			t.Errorf("%v: exit code %d: %s", args, r.code, all)
		}
	}
	for _, line := range []string{"export configuration web", "export group web", "configuration get web -o yaml", "group get web -o json"} {
		printed := run(t, madeByDialect(), "", strings.Fields(line)...).out.String()
		if strings.Contains(printed, "dialectFields") == strings.HasPrefix(line, "export") {
			t.Errorf("%s: %s", line, printed)
		}
		r := run(t, madeByDialect(), printed, "apply", "-f", "-")
		if r.code != 0 || !strings.Contains(r.out.String(), "web unchanged") || strings.Contains(r.out.String(), "updated") {
			t.Errorf("%s, applied: exit code %d, output %q, stderr %q", line, r.code, r.out.String(), r.err.String())
		}
	}
	for _, field := range []string{`dialectFields: {aws: "{}"}`, "defaultVersion: 1"} {
		r := run(t, madeByDialect(), "kind: Configuration\nmetadata: {name: web}\nspec: {provider: local, "+field+"}\n", "apply", "-f", "-")
		if r.code == 0 || !strings.Contains(r.err.String(), "cannot be set in a manifest") {
			t.Errorf("%s: exit code %d, stderr %q", field, r.code, r.err.String())
		}
	}
}

func TestDescribeListsKeptMembersAsNotInEffect(t *testing.T) {
	for _, kind := range []string{"configuration", "group"} {
		got := strings.Join(strings.Fields(run(t, madeByDialect(), "", kind, "describe", "web").out.String()), " ")
		if !strings.Contains(got, `Not in effect: aws KeyName ops aws SecurityGroups ["sg-1"]`) || strings.Contains(got, "ami-1") {
			t.Errorf("%s: %s", kind, got)
		}
	}
}
