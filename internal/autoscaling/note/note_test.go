package note

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/asctl/as/internal/autoscaling/text"
)

type kind string

func TestNotesBecomeSentences(t *testing.T) {
	until := time.Date(2027, 1, 15, 8, 2, 0, 250_000_000, time.UTC)
	for want, n := range map[string]Note{
		"":                      "",
		"no room in zone a":     Text("no room in zone a"),
		`["a", "b"] is odd`:     Text(`["a", "b"] is odd`),
		"group web is paused":   GroupPaused("web"),
		"3 missing: disk full":  Missing(3, Text("disk full")),
		"version 2":             Version(int32(2)),
		"version 2 after 1":     Version(int32(2), int32(1)),
		"the machine ended":     MachineEnded(Text("")),
		"instance i-1 is READY": InstanceIs("i-1", kind("READY")),
		`provider p: a "b" \ c`: MachineUnknown("p", errors.New(`a "b" \ c`)),
		"group web cools down until 2027-01-15T08:02:00Z: activity 7 (SCALE_OUT) ended FAILED": CoolsDown("web", until.Format(time.RFC3339Nano), CooldownBecause(7, "SCALE_OUT", "FAILED")),
		"unhealthy; then lowest id":                                         All(IsUnhealthy(), Then(LowestID())),
		"SCALE_IN PARTIAL: 1 of 3 removed, 2 did not leave":                 ActivityEnded("SCALE_IN", "PARTIAL", RemovedOf(1, 3, 2)),
		"a caller adjusted web by PERCENT -50: desired 8 → 4":               DesiredMoved(Adjusted("a caller", "web", "PERCENT", -50), 8, 4, Note("")),
		"ops set sizes: desired 8 → 10, not 13, because of max_size (busy)": DesiredAtMax(Text("ops set sizes"), 8, 10, int64(13), Text("busy")),
	} {
		if got := n.String(); got != want {
			t.Errorf("%s is %q, want %q", string(n), got, want)
		}
		if err := text.CheckLine(string(n)); err != nil {
			t.Errorf("%s cannot stand in the state: %v", string(n), err)
		}
	}
}

// Records from before notes had codes hold any text.
func TestTextThatOnlyLooksLikeDataIsShownAsItIs(t *testing.T) {
	for _, n := range []Note{`["a"`, `["GROUP_PAUSED"`, `["GROUP_PAUSED",`, `["`, `["a", "b"] is odd`, `["a"] ["b"]`} {
		if n.String() != string(n) {
			t.Errorf("%q is shown as %q", string(n), n)
		}
		if got, want := MachineEnded(n).String(), "the machine ended: "+string(n); got != want {
			t.Errorf("in another note it is shown as %q", got)
		}
	}
	if got := Note(`["FROM_A_NEWER_VERSION","web",["GROUP_PAUSED","web"]]`).String(); got != "FROM_A_NEWER_VERSION web group web is paused" {
		t.Errorf("an unknown code is shown as %q", got)
	}
}

func TestNotesAreBounded(t *testing.T) {
	long := Text(strings.Repeat(`"\`, 10_000))
	n := long
	for range 20 {
		n = UnevenBecause(n, long)
		if len(n) > text.MaxLine || !json.Valid([]byte(n)) {
			t.Fatalf("a note of %d bytes: %s", len(n), string(n))
		}
	}
}

// inWords is what String returns for a code that this version does not know, read with the
// standard library.
func inWords(t *rapid.T, value any) string {
	switch v := value.(type) {
	case string:
		return v
	case json.Number:
		return v.String()
	case []any:
		if v[0] == "TEXT" { // quotes a text that begins like a note
			v = v[1:]
		}
		all := make([]string, len(v))
		for i := range v {
			all[i] = inWords(t, v[i])
		}
		return strings.Join(all, " ")
	}
	t.Fatalf("%T in a note", value)
	return ""
}

func TestNotesAreReadAsJSON(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := Text(rapid.String().Draw(t, "text"))
		for range rapid.IntRange(1, 4).Draw(t, "depth") {
			n = newNote("UNKNOWN", []any{
				rapid.StringOf(rapid.SampledFrom([]rune(`"\[], aé…`))).Draw(t, "string"), n,
				rapid.Int32().Draw(t, "integer"), rapid.Float64().Draw(t, "float"),
			})
		}
		d := json.NewDecoder(strings.NewReader(string(n)))
		d.UseNumber()
		var parts []any
		if err := d.Decode(&parts); err != nil {
			t.Fatalf("%s: %v", string(n), err)
		}
		if want := inWords(t, parts); n.String() != want {
			t.Errorf("%s is %q, want %q", string(n), n, want)
		}
	})
}
