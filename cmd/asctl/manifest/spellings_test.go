package manifest

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/encoding/protojson"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Documents that lack the last fields of their spec, and its closing brace.
const (
	aConfiguration = "kind: Configuration\nmetadata: {name: a}\nspec: {provider: p, "
	aGroup         = "kind: Group\nmetadata: {name: a}\nspec: {maxSize: 9, "
	aRule          = "kind: Rule\nmetadata: {name: a, group: g}\nspec: {"
	anAlarm        = "kind: AlarmTask\nmetadata: {name: a, group: g}\nspec: {threshold: 1, rules: [r], comparison: LESS_THAN, "
	aTask          = "kind: ScheduledTask\nmetadata: {name: a, group: g}\nspec: {rule: r, "
)

// meaning returns all that a file says, and its notes.
func meaning(t *testing.T, text string) (says, notes string) {
	t.Helper()
	documents, err := Parse("f", []byte(text), kinds)
	if err != nil {
		t.Errorf("%q: %v", text, err)
	}
	var b bytes.Buffer
	for _, d := range documents {
		fmt.Fprintln(&b, d, d.ApplyDesired, d.Paths)
		content, err := protojson.Marshal(d.Spec)
		if err != nil || json.Compact(&b, content) != nil {
			t.Fatalf("%s: %v", d, err)
		}
		b.WriteByte('\n')
		notes += strings.Join(d.Notes, "\n")
	}
	return b.String(), notes
}

// spellings are fields as people write them, the plain form of the same, and a part of the note if there is one.
var spellings = []struct{ head, typed, plain, note string }{
	{aConfiguration, "memoryMib: 512Mi, cpuMillis: 0.5", "memoryMib: 512, cpuMillis: 500", ""},
	{aConfiguration, "memoryMib: 1G, cpuMillis: 500m", "memoryMib: 954, cpuMillis: 500", "f:3:32: memoryMib: 1G is rounded up to 954 MiB"},
	{aConfiguration, "cpuMillis: 5e-1", "cpuMillis: 500", ""},
	{aConfiguration, "cpuMillis: 2k", "cpuMillis: 2000", ""},
	{aConfiguration, "memoryMib: 2Ki", "memoryMib: 2048", "2Ki is read as the number 2048"},
	{aConfiguration, "cpuMillis: 1Ki, bandwidthMbps: 1k", "cpuMillis: 1024, bandwidthMbps: 1000", "the number 1000"},
	{aConfiguration, "disks: [{sizeGib: 1.5k}]", "disks: [{sizeGib: 1500}]", "the number 1500"},
	{aConfiguration, "memoryMib: 1, memory_mib: 2", "memoryMib: 2", "memoryMib is set twice"},
	{aConfiguration, "image: !Ref x, env: !map {A: b}", "image: x, env: {A: b}", "the tag !Ref is ignored"},
	{aConfiguration, "cpuMillis: 2.0", "cpuMillis: 2000", ""},
	{aConfiguration, "cpuMillis: 2", "cpuMillis: 2m", "for 2 CPUs write 2000m"},
	{aConfiguration, "disks: [{sizeGib: 1Ti}], bandwidthMbps: 1G", "disks: [{sizeGib: 1024}], bandwidthMbps: 1000", ""},
	{aConfiguration, "env: [A=b=c, B=]", `env: {A: b=c, B: ""}`, ""},
	{aConfiguration, "env: {A: no, B: 007, C: 1.10}", `env: {A: "no", B: "007", C: "1.10"}`, ""},
	{aConfiguration, "command: &c [a, b], args: *c", "command: [a, b], args: [a, b]", ""},
	{aConfiguration, "providerConfig: {a: True, b: 1.10}", "providerConfig: {a: true, b: 1.1}", "1.10 is read as the number 1.1"},
	{anAlarm, `metric: {source: s, query: "sum(\n  x\n)\n"}`, `metric: {source: s, query: "sum(\x0a  x\x0a)\x0a"}`, ""},
	{aGroup, "placement: pack, healthCheck: {types: [provider]}", "placement: PACK, healthCheck: {types: [PROVIDER]}", ""},
	{aGroup, "terminationPolicies: [oldest-instance], zoneRebalance: on", "terminationPolicies: [OLDEST_INSTANCE], zoneRebalance: ON", ""},
	{aGroup, "paused: True, attached_last: no", "paused: true, attachedLast: false", ""},
	{aGroup, "configuration: shop", "configuration: {name: shop, version: LATEST}", ""},
	{aGroup, "configuration: shop@2", "configuration: {name: shop, version: 2}", ""},
	{aGroup, "configuration: shop@default", "configuration: {name: shop, version: DEFAULT}", ""},
	{aGroup, "zones: [a, {zone: b}], maxInstanceLifetime: 7d", "zones: [{zone: a}, {zone: b}], maxInstanceLifetime: 168h", ""},
	{
		aGroup, "balancers: [&b {provider: e, pool: a, port: 1}, {pool: b, <<: [{port: 2}, *b]}]",
		"balancers: [{provider: e, pool: a, port: 1}, {provider: e, pool: b, port: 2}]", "",
	},
	{aRule, "simple: {adjustment: 2}", "simple: {adjustment: 2, adjustmentType: CHANGE_IN_CAPACITY}", ""},
	{anAlarm, "metric: {name: cpu_utilization}", "metric: {name: cpu_utilization}", "set the source to provider"},
	{anAlarm, "metric: {name: cpu_utilization, source: push}", "metric: {name: cpu_utilization, source: push}", ""},
	{aGroup, "rollout: {checkpoints: [25%, 50 %], maxErrorPercent: 0.5%}", "rollout: {checkpoints: [25, 50], maxErrorPercent: 0.5}", ""},
	{aGroup, "maintenance: {minHealthyPercent: 90%}", "maintenance: {minHealthyPercent: 90}", ""},
	{aGroup, "healthCheck: {stormThreshold: 40%}", "healthCheck: {stormThreshold: 40}", ""},
	{aRule + "targetTracking: {metric: {source: provider, name: cpu_utilization}, ", "target: 80%}", "target: 80}", ""},
	{aRule + "targetTracking: {metric: {name: ratio}, ", "target: 80%}", "target: 80}", "80% is read as 80"},
	{aTask, "startTime: 2030-03-01 08:00:00Z", "startTime: 2030-03-01T08:00:00Z", ""},
}

func TestSpellingsMeanTheirPlainForm(t *testing.T) {
	for _, c := range spellings {
		got, notes := meaning(t, c.head+c.typed+"}")
		if want, _ := meaning(t, c.head+c.plain+"}"); got != want {
			t.Errorf("%s:\n%swant\n%s", c.typed, got, want)
		}
		if (notes == "") != (c.note == "") || !strings.Contains(notes, c.note) {
			t.Errorf("%s: notes %q, want %q", c.typed, notes, c.note)
		}
	}
}

func inUTF16(text string, order binary.AppendByteOrder) string {
	var content []byte
	for _, word := range utf16.Encode([]rune(text)) {
		content = order.AppendUint16(content, word)
	}
	return string(content)
}

func TestFilesMeanTheSameInEveryForm(t *testing.T) {
	const one, two = aConfiguration + `image: "é/😀\\/"}` + "\n", aGroup + "}\n"
	const oneJSON = `{"kind":"Configuration","metadata":{"name":"a"},"spec":{"provider":"p","image":"\u00e9\/\ud83d\ude00\\/"}}`
	const twoJSON = "{\n\t\"kind\": \"Group\",\n\t\"metadata\": {\"name\": \"a\"},\n\t\"spec\": {\"maxSize\": 9}\n}"
	const both = one + "---\n" + two
	want, _ := meaning(t, both)
	for name, text := range map[string]string{
		"UTF-16":                inUTF16("\ufeff"+both, binary.LittleEndian),
		"UTF-16 without a mark": inUTF16(both, binary.BigEndian),
		"mark and CRLF":         "\ufeff" + strings.ReplaceAll(both, "\n", "\r\n"),
		"directives":            "%YAML 1.2\n---\n" + one + "...\n%YAML 1.1\n--- # next\n" + two + "...\n",
		"only an end mark":      one + "...\n" + two,
		"apiVersion":            "apiVersion: autoscaling/v1\n" + both,
		"kind in lower case":    strings.Replace(both, "Group", "group", 1),
		"anchor at the top":     one + "---\nx-size: &s {maxSize: 9}\nkind: Group\nmetadata: {name: a}\nspec: {<<: *s}",
		"JSON on lines":         oneJSON + "\n" + twoJSON + "\n",
		"JSON without a break":  "# comment\n " + oneJSON + twoJSON,
		"JSON and YAML":         "---\n" + oneJSON + " # comment\n---\n" + two,
		"items":                 `{"items": [` + oneJSON + "," + twoJSON + "]}",
	} {
		if got, notes := meaning(t, text); got != want || notes != "" {
			t.Errorf("%s:\n%s%s", name, got, notes)
		}
	}
}

func TestMistakesNameTheirCauseAndNoType(t *testing.T) {
	internal := regexp.MustCompile(`autoscaling\.v1|google\.|protobuf|int32|float|strconv|scalar|2006-01|UNSPECIFIED|!!(str|int|bool)`)
	for text, want := range map[string]string{
		aConfiguration + "cpu: 1}":                                 "did you mean cpuMillis?",
		aConfiguration + "memory: 1}":                              "did you mean memoryMib?",
		aConfiguration + "volumes: []}":                            "expected one of externalNames, provider,",
		aConfiguration + "memoryMib: 512m}":                        "write 512Mi",
		aConfiguration + "stopTimeout: 1s, stop_timeout: 2s}":      "stopTimeout is set twice",
		aConfiguration + "disks: [{sizeGib: 512Mi}]}":              "less than 1 GiB",
		aConfiguration + "ports: ['8080:80']}":                     `ports: "8080:80" is not a whole number`,
		aConfiguration + "ports: [99999999999]}":                   "out of range",
		aConfiguration + "command: run}":                           "command: expected a list, such as [TEXT]",
		aConfiguration + "env: [A]}":                               "a list of NAME=value",
		aConfiguration + "env: [A=1, A=2]}":                        `"A" is set twice`,
		aConfiguration + "env: {A: [b]}}":                          "env: expected a single value",
		aConfiguration + "image: {{ x }}}":                         "in quotes",
		aConfiguration + "stopTimeout: 300}":                       "not a duration, such as 30s",
		aConfiguration + "providerConfig: x}":                      "expected a mapping",
		aConfiguration + "args: &a [*a]}":                          "inside its own anchor",
		aConfiguration + "env: {<<: x}}":                           "<< takes a mapping",
		aConfiguration + "image: \xe9}":                            "f:3: this line is not UTF-8",
		aConfiguration + "args: &a []}\n---\n" + aGroup + "a: *a}": "f:7:23: *a has no anchor before it in this document",
		aGroup + "healthCheck: {http: /up}}":                       "did you mean probe: {http: ...}?",
		aGroup + "healthCheck: {probe: {http: /, tcp: true}}}":     "http and tcp exclude each other",
		aGroup + "balancers: [web]}":                               "such as {provider: TEXT, pool: TEXT, ...}",
		aGroup + "zones: [~]}":                                     "got no value",
		aGroup + "configuration: shop@newest}":                     "configuration.version: must be",
		aGroup + "configuration: shop@}":                           "configuration.version: must be",
		aGroup + "configuration: '@2'}":                            "expected NAME or NAME@VERSION",
		aGroup + "placement: pak}":                                 "did you mean PACK?",
		aGroup + "paused: 2}":                                      "not true or false",
		aTask + "startTime: tomorrow}":                             "such as 2026-01-31T18:00:00Z",
		aTask + "startTime: 2030-03-01 08:00}":                     "has no time zone",
		"apiVersion: v2\n" + aGroup + "}":                          "write autoscaling/v1",
		"kind: Group\nmetadata:\u00a0{name: a}\nspec: {}\n":        "the line has a no-break space",
		`{"kind":"Group","metadata":{"name":null}}`:                "metadata.name has no value",
		`{"kind":"Group","metadata":{"labels":{"a":null}}}`:        "got no value",
		"groups: []\nnextPageToken: x":                             "only a part of a list",
		"groups: []\nrules: []":                                    `unknown field "rules"`,
		`{} {"kind":"Nope"}`:                                       "f:1:12: unknown kind",
		"{}\n{\"kind\": \n":                                        "f:2:",
		inUTF16("\ufeffkind: Group", binary.LittleEndian) + "\x00": "neither UTF-8 nor UTF-16",
	} {
		_, err := Parse("f", []byte(text), kinds)
		if err == nil || !strings.Contains(err.Error(), want) || internal.MatchString(err.Error()) {
			t.Errorf("%q:\n%v\nwant %s", text, err, want)
		}
	}
}

func TestNullsAndForeignAnnotationsHaveNotes(t *testing.T) {
	_, notes := meaning(t, "kind: Configuration\nmetadata: {name: a, annotations: {autoscaling/apply-desird: true}}\nspec: {provider: p, args: [~]}")
	if !strings.Contains(notes, "is ignored: did you mean "+ApplyDesired) || !strings.Contains(notes, `read as the text "~"`) {
		t.Errorf("notes %q", notes)
	}
}

func TestAStepRuleKeepsItsTypeOrGetsTheDefault(t *testing.T) {
	d := parseOne(t, aRule+"step: {steps: [{adjustment: 1}]}}")
	if got := d.Spec.(*pb.Rule).GetStep().AdjustmentType; got != pb.Rule_CHANGE_IN_CAPACITY {
		t.Errorf("created with %s", got)
	}
	exact := &pb.Rule{Kind: &pb.Rule_Step{Step: &pb.StepRule{AdjustmentType: pb.Rule_EXACT_CAPACITY}}}
	simple := &pb.Rule{Kind: &pb.Rule_Simple{Simple: &pb.SimpleRule{}}}
	if slices.Contains(d.Changes(exact), "step.adjustment_type") || !slices.Contains(d.Changes(simple), "step.adjustment_type") {
		t.Errorf("changes %v of a step rule, %v of a simple one", d.Changes(exact), d.Changes(simple))
	}
}

// The .txt files are what the released version reads from the manifests beside them. They never change.
func TestManifestsOfTheReleasedVersionKeepTheirMeaning(t *testing.T) {
	// That version has no continuous rules.
	newer := strings.NewReplacer(" spare max_scale_in when_blind mode from_queue]", "]")
	for _, path := range glob(t, "testdata/released/*.yaml") {
		got, _ := meaning(t, read(t, path))
		if diff := cmp.Diff(read(t, strings.TrimSuffix(path, "yaml")+"txt"), newer.Replace(got)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", path, diff)
		}
	}
}

func glob(t *testing.T, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if err != nil || len(paths) == 0 {
		t.Fatalf("nothing matches %s: %v", pattern, err)
	}
	return paths
}

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}
