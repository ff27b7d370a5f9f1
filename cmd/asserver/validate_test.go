package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestValidateFailsOnWarningsOnlyIfStrict(t *testing.T) {
	const valid = "node-id: n1\ndata-dir: data\ninitial-cluster: n1=127.0.0.1:7420\nraft-addr: 127.0.0.1:7420\n"
	for name, c := range map[string]struct {
		text, variable, want string
		flags                []string
		plain, strict        int
	}{
		"clean":            {text: valid},
		"second document":  {text: valid + "---\na: b\n", want: "second document", strict: 1},
		"advertised port":  {text: valid, flags: []string{"--advertise-http-addr=127.0.0.1:74800"}, want: "65535", strict: 1},
		"backup directory": {text: valid + "backup-directory: missing/too\n", want: "warning: ", strict: 1},
		"variable":         {text: valid, variable: "ASSERVER_STRICT", want: "ASSERVER_STRICT is not a setting", strict: 1},
		"strict as a key":  {text: valid + "strict: true\n", want: "unknown key", plain: 1, strict: 1},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "node.yaml")
			if err := os.WriteFile(file, []byte(c.text), 0o600); err != nil {
				t.Fatal(err)
			}
			if c.variable != "" {
				t.Setenv(c.variable, "true")
			}
			for flag, want := range map[string]int{"--strict=false": c.plain, "--strict": c.strict} {
				var out strings.Builder
				root := command()
				root.SetOut(&out)
				root.SetErr(&out)
				root.SetArgs(append([]string{"validate", "--config", file, flag}, c.flags...))
				code := 0
				if err := root.Execute(); err != nil {
					code = exitCode(err)
					out.WriteString(err.Error())
				}
				saysValid := strings.Contains(out.String(), "is valid")
				if code != want || !strings.Contains(out.String(), c.want) || saysValid != (want == 0) {
					t.Errorf("%s: exit code %d, want %d: %s", flag, code, want, out.String())
				}
			}
		})
	}
}
