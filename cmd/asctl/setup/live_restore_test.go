package setup

import (
	"strings"
	"testing"
)

func TestLiveRestoreIsAddedAndRemovedWithoutAnotherChange(t *testing.T) {
	for before, want := range map[string]string{
		`{"mtu":1400}`: `{"live-restore": true,"mtu":1400}`,
		"\n{\n  \"a\": {\"b\": \"{\"},\n  \"c\": 1e3}": "\n{\n  \"live-restore\": true,\n  \"a\": {\"b\": \"{\"},\n  \"c\": 1e3}",
		"\uFEFF{\r\n\t\"debug\": true\r\n}\r\n":        "\uFEFF{\r\n\t\"live-restore\": true,\r\n\t\"debug\": true\r\n}\r\n",
	} {
		got := withLiveRestore([]byte(before))
		if undone := withoutLiveRestore(got); string(got) != want || string(undone) != before {
			t.Errorf("%q became %q, and then %q", before, got, undone)
		}
	}
	for _, empty := range []string{"", " \r\n", "\uFEFF", "{}", "{\n}\n", "null"} {
		if got := withLiveRestore([]byte(empty)); string(got) != "{\"live-restore\": true}\n" {
			t.Errorf("%q became %q", empty, got)
		}
	}
}

func TestLiveRestoreIsRemovedFromAnEditedFile(t *testing.T) {
	for edited, want := range map[string]string{
		`{"a": 1, "live-restore" : true, "b": 2}`: `{"a": 1, "b": 2}`,
		"{\"a\": 1,\n\"live-restore\":true\n}":    "{\"a\": 1\n}",
		`{"live-restore": true}`:                  `{}`,
		`{"live-restore": false}`:                 "",
		`{"live-restore": true,}`:                 "",
		`{"a": {"live-restore": true}}`:           "",
	} {
		if got := withoutLiveRestore([]byte(edited)); string(got) != want {
			t.Errorf("%q became %q, want %q", edited, got, want)
		}
	}
}

func TestLiveRestoreIsTurnedOnOnlyWhereThatIsSafe(t *testing.T) {
	const writes, nothing = "writes", "nothing"
	on, other := []byte(`{"live-restore": true}`), []byte(`{"debug": true}`)
	for name, c := range map[string]struct {
		engineSettings
		want string
	}{
		"no file":                      {engineSettings{file: "missing"}, writes},
		"an older file":                {engineSettings{content: other}, writes},
		"the default file as a flag":   {engineSettings{flags: "dockerd --config-file " + daemonJSON}, writes},
		"on only until the restart":    {engineSettings{isOn: true, content: other, isNewer: true}, writes},
		"an interrupted run":           {engineSettings{content: on, isNewer: true, isOurs: true}, writes},
		"on by the file":               {engineSettings{isOn: true, content: on}, nothing},
		"on by a flag":                 {engineSettings{isOn: true, flags: "dockerd --live-restore"}, nothing},
		"on by a file in UTF-16":       {engineSettings{isOn: true, content: []byte("\xff\xfe{\x00")}, nothing},
		"a stopped engine that has it": {engineSettings{isIdle: true, content: on}, nothing},
		"a newer file":                 {engineSettings{content: other, isNewer: true}, "since Docker started"},
		"a file that is not read yet":  {engineSettings{content: on, isNewer: true}, "has not read"},
		"off by the file":              {engineSettings{content: []byte(`{"live-restore":false}`)}, "sets it to false"},
		"off by a flag":                {engineSettings{flags: "dockerd --live-restore=false"}, "a flag"},
		"a Swarm":                      {engineSettings{inSwarm: true}, "Swarm"},
		"a snap":                       {engineSettings{isUnmanaged: true}, "not docker.service"},
		"another file":                 {engineSettings{flags: `OPTS="--config-file=/srv/d.json"`}, "into /srv/d.json,"},
		"no response":                  {engineSettings{isSilent: true}, "docker info"},
		"a read-only file":             {engineSettings{file: "read-only", content: other}, "read-only"},
		"an array":                     {engineSettings{content: []byte(`[]`)}, "no JSON object"},
		"a file that was broken since": {engineSettings{isOn: true, content: []byte(`{`), isNewer: true}, "may not start"},
	} {
		d := c.decideLiveRestore()
		got := d.obstacle
		switch {
		case d.content != nil:
			got = writes
		case got == "":
			got = nothing
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: %s; want %s", name, got, c.want)
		}
	}
}
