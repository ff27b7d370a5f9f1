package fsm

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

func TestParanoidMachineNoticesAFieldBelowItsLevel(t *testing.T) {
	tier.Long(t)
	type (
		group    = autoscaling.Group
		instance = autoscaling.Instance
	)
	for field, set := range map[string]func(*group, *instance){
		"Instance.Canary":       func(_ *group, i *instance) { i.Canary = true },
		"InstanceSpec.ParkMode": func(_ *group, i *instance) { i.ParkMode = autoscaling.ParkSaved },
		"GroupSpec.Rollout":     func(g *group, _ *instance) { g.Rollout = &autoscaling.Rollout{} },
		"Meta.DialectFields":    func(g *group, _ *instance) { g.DialectFields = map[string]string{"aws": "{}"} },
		"BalancerRef.HealthPath": func(g *group, _ *instance) {
			g.Balancers = []autoscaling.BalancerRef{{Hostnames: []string{}}, {HealthPath: "/up"}}
		},
	} {
		putAt := func(level int32) (panicked any) {
			l := newLeader(t)
			l.m.Paranoid()
			uid := l.putGroup("web")
			defer func() { panicked = recover() }()
			_ = l.m.Begin(1, l.now, &l.ids).Run(func(tx *Tx) error {
				tx.RaiseStateLevel(level, "test")
				g, i := *tx.Group(uid), serving(uid, "i-1")
				set(&g, i)
				tx.PutGroup(&g)
				tx.PutInstance(i)
				return nil
			})
			return nil
		}
		if p := putAt(1); !strings.Contains(fmt.Sprint(p), field+" needs state level 2") {
			t.Errorf("%s at level 1: the panic is %v", field, p)
		}
		if p := putAt(2); p != nil {
			t.Errorf("%s at level 2: %v", field, p)
		}
	}
}

func TestALevelIsFoundWithinAFieldOfALowerOne(t *testing.T) {
	tier.Long(t)
	type inner struct {
		New int `level:"3"`
	}
	record := &struct {
		Old map[string][]*inner `level:"2"`
	}{map[string][]*inner{"a": {nil, {}, {New: 1}}}}
	if err := checkFieldLevels(record, 2); fmt.Sprint(err) != "inner.New needs state level 3" {
		t.Errorf("at level 2: %v", err)
	}
	if err := checkFieldLevels(record, 3); err != nil {
		t.Errorf("at level 3: %v", err)
	}
}

// storedKeys has the keys of each struct, such as "1 2 6@2" if key 6 has level 2. A struct is named by the kind of its
// record and the keys that lead to it, such as "group.21".
type storedKeys map[string]string

// encodedFields returns the fields of a struct by their keys, with those of embedded structs.
func encodedFields(t reflect.Type) map[string]reflect.StructField {
	fields := map[string]reflect.StructField{}
	if t == reflect.TypeFor[autoscaling.Timeline]() { // packed in memory, a list in the log
		t = reflect.TypeFor[autoscaling.TimelineEntry]()
	}
	if t = elementType(t); t.Kind() != reflect.Struct {
		return fields
	}
	for f := range t.Fields() {
		key, _, _ := strings.Cut(f.Tag.Get("cbor"), ",")
		if key == "" && f.Anonymous {
			maps.Copy(fields, encodedFields(f.Type))
			continue
		}
		if key == "-" || !f.IsExported() {
			continue
		}
		if key == "" {
			key = f.Name
		}
		if level, tagged := f.Tag.Lookup("level"); tagged {
			key += "@" + level
		}
		fields[key] = f
	}
	return fields
}

func (s storedKeys) add(path string, t reflect.Type) {
	fields := encodedFields(t)
	if len(fields) > 0 {
		s[path] = strings.Join(slices.Sorted(maps.Keys(fields)), " ")
	}
	for key, f := range fields {
		s.add(path+"."+key, f.Type)
	}
}

// problems returns what keeps a type from being stored beside the release that has these keys.
func (s storedKeys) problems(path string, t reflect.Type, nextLevel int32) (found []string) {
	fields := encodedFields(t)
	for key := range strings.FieldsSeq(s[path]) {
		f, kept := fields[key]
		if !kept {
			found = append(found, fmt.Sprintf("%s: the released key %s is gone, or has another level", path, key))
			continue
		}
		found = append(found, s.problems(path+"."+key, f.Type, nextLevel)...)
		delete(fields, key)
	}
	for _, f := range fields {
		switch {
		case f.Tag.Get("level") != fmt.Sprint(nextLevel):
			found = append(found, fmt.Sprintf(`%s: the new field %s needs the tag level:"%d"`, path, f.Name, nextLevel))
		case !strings.Contains(f.Tag.Get("cbor"), ",omitempty"):
			found = append(found, fmt.Sprintf("%s: the new field %s needs omitempty", path, f.Name))
		case nextLevel > StateLevel:
			found = append(found, fmt.Sprintf("%s: the new field %s needs StateLevel %d", path, f.Name, nextLevel))
		}
	}
	return found
}

func TestEveryKeyIsReleasedOrHasTheNextLevel(t *testing.T) {
	tier.Long(t)
	const file = "released-keys.json"
	type release struct {
		Level int32
		Keys  storedKeys
	}
	if *update {
		this := release{StateLevel, storedKeys{}}
		for _, k := range kinds {
			this.Keys.add(k.name, reflect.TypeOf(k.codec.New()))
		}
		text, _ := json.MarshalIndent(this, "", "  ")
		writeGoldenFile(t, file, append(text, '\n'))
	}
	var last release
	if err := json.Unmarshal(golden(t, file), &last); err != nil {
		t.Fatal(err)
	}
	next := last.Level + 1
	if StateLevel > next {
		t.Fatalf("%s is of level %d; CONTRIBUTING.md says what to do after a release", file, last.Level)
	}
	for _, k := range kinds {
		if last.Keys[k.name] == "" {
			if k.level != next {
				t.Errorf("the new kind %s needs level %d", k.name, next)
			}
			continue
		}
		for _, problem := range last.Keys.problems(k.name, reflect.TypeOf(k.codec.New()), next) {
			t.Error(problem)
		}
	}
}

func TestKeysThatTheReleaseCannotReadAreFound(t *testing.T) {
	tier.Long(t)
	type inner struct {
		Released int `cbor:"1,keyasint,omitempty"`
		Right    int `cbor:"2,keyasint,omitempty" level:"3"`
		Untagged int `cbor:"3,keyasint,omitempty"`
		Copied   int `cbor:"4,keyasint,omitempty" level:"2"`
		Always   int `cbor:"5,keyasint" level:"3"`
	}
	type record struct {
		List []*inner `cbor:"1,keyasint,omitempty" level:"2"`
	}
	got := storedKeys{"r": "1@2 9", "r.1@2": "1"}.problems("r", reflect.TypeFor[record](), 3)
	slices.Sort(got)
	want := []string{
		"r.1@2: the new field Always needs omitempty",
		`r.1@2: the new field Copied needs the tag level:"3"`,
		`r.1@2: the new field Untagged needs the tag level:"3"`,
		"r: the released key 9 is gone, or has another level",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
