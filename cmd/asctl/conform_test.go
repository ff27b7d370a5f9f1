package main

import (
	"strings"
	"testing"

	"github.com/asctl/as/cmd/asctl/app"
)

func TestConformSaysWhyNothingIsTested(t *testing.T) {
	for _, test := range []struct {
		address string
		code    int
		want    string
	}{
		{"unix://plugin.sock", app.ExitUsage, "an absolute path"},
		{"127.0.0.1:7600", app.ExitUsage, "needs --ca-cert"},
		{"unix:///nowhere/plugin.sock", app.ExitUnavailable, "no such file"},
	} {
		r := run(t, &fake{}, "", "provider", "conform", test.address)
		if r.code != test.code || !strings.Contains(r.err.String(), test.want) || r.out.Len() > 0 {
			t.Errorf("%s: exit code %d, output %q, errors %q; want %d and %q", test.address, r.code, &r.out, &r.err, test.code, test.want)
		}
	}
}

func TestConformRefusesWhatCannotWorkBeforeItRents(t *testing.T) {
	const lxc = "--commands ../../examples/commands/lxc.yaml "
	for flags, want := range map[string]string{
		"":                                   "either the ADDRESS",
		lxc + "unix:///plugin.sock":          "either the ADDRESS",
		"--commands none.yaml --image x":     "no such file",
		"--commands ../../examples/web.yaml": "web.yaml",
		lxc:                                  "image: a cloud machine needs one",
		lxc + "--image file:///x":            `image: "file:///x"`,
		lxc + "--image x --instance-type y":  "instance_types: the command create does not use it",
	} {
		r := run(t, &fake{}, "", append([]string{"provider", "conform"}, strings.Fields(flags)...)...)
		if r.code != app.ExitUsage || !strings.Contains(r.err.String(), want) || r.out.Len() > 0 {
			t.Errorf("%s: exit code %d, output %q, errors %q; want %q", flags, r.code, &r.out, &r.err, want)
		}
	}
}
