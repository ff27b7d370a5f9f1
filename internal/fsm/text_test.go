package fsm

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/fsm/codec/codectest"
	"github.com/asctl/as/test/tier"
)

// badTexts returns the strings of a record that are not text, by reflection and
// not by plan.
func badTexts(record any) []string {
	var found []string
	var walk func(path, tag string, v reflect.Value)
	walk = func(path, tag string, v reflect.Value) {
		switch v.Kind() {
		case reflect.String:
			if line, packed := v.Interface().(autoscaling.Timeline); packed {
				walk(path, tag, reflect.ValueOf(line.Entries()))
				return
			}
			check := text.CheckLine
			switch {
			case tag == "verbatim", strings.HasSuffix(path, "[metadata]"):
				check = text.CheckVerbatim
			case tag == "file":
				check = text.CheckFile
			case tag == "lines":
				check = text.CheckLines
			}
			if err := check(v.String()); err != nil {
				found = append(found, fmt.Sprintf("%s: %v", path, err))
			}
		case reflect.Struct:
			for i := range v.NumField() {
				f := v.Type().Field(i)
				walk(path+"."+f.Name, f.Tag.Get("text"), v.Field(i))
			}
		case reflect.Pointer:
			if !v.IsNil() {
				walk(path, tag, v.Elem())
			}
		case reflect.Slice:
			if v.Type().Elem().Kind() == reflect.Uint8 {
				return // bytes
			}
			for i := range v.Len() {
				walk(fmt.Sprintf("%s[%d]", path, i), tag, v.Index(i))
			}
		case reflect.Map:
			for _, k := range v.MapKeys() {
				walk(path+" key", "", k)
				walk(path+"["+k.String()+"]", tag, v.MapIndex(k))
			}
		}
	}
	walk("", "", reflect.ValueOf(record))
	return found
}

func TestWhateverIsPutTheStateHoldsText(t *testing.T) {
	tier.Long(t)
	bad := 0
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 2))
		for k := kindCluster; k < kindCount; k++ {
			record := byNumber[k].codec.New()
			codectest.Fill(r, record, 1)
			bad += len(badTexts(decoded(k, record)))
		}
		l := newLeader(t)
		kept := 0
		l.do(func(tx *Tx) { putEachKind(tx, r) })
		for k, record := range l.m.View().st.records(kinds) {
			for _, why := range badTexts(decoded(k, record)) {
				t.Errorf("%s%s", k, why)
			}
			kept++
		}
		if kept < int(kindCount)-1 {
			t.Fatalf("the state has %d records, and there are %d kinds", kept, kindCount-1)
		}
		if follower := replay(t, l.log); !bytes.Equal(snapshotOf(t, follower), snapshotOf(t, l.m)) {
			t.Fatal("a follower has another state than the leader")
		}
	}
	if bad == 0 {
		t.Fatal("the test puts nothing that has to be repaired")
	}
}

// TestOldStatesWithBadTextAreRead reads the files of version 1, which have it, and
// finds what they delete again.
func TestOldStatesWithBadTextAreRead(t *testing.T) {
	tier.Long(t)
	written := 0
	_, changes := decodeEntry(t, golden(t, goldenPuts))
	for _, c := range changes {
		written += len(badTexts(c.record))
	}
	if written == 0 {
		t.Fatal("the golden entry has no bad text: it must not be written anew")
	}
	fromLog := NewMachine()
	applyEntry(t, fromLog, golden(t, goldenPuts))
	for name, m := range map[string]*Machine{"log": fromLog, "snapshot": restored(t, golden(t, goldenSnapshot))} {
		for k, record := range m.View().st.records(kinds) {
			for _, why := range badTexts(decoded(k, record)) {
				t.Errorf("from the %s: %s%s", name, k, why)
			}
		}
	}
}

// A record that an older leader wrote under a key that is not valid text is found under the
// repaired key.
func TestOldRecordWithABadKeyIsDeleted(t *testing.T) {
	tier.Long(t)
	const bad = "a\x00b\xff"
	m := NewMachine()
	entry, err := encodeEntry(position{}, position{1, 1}, 1, []change{{
		key: recordKey{kindRequest, key{a: "default", b: bad}}, op: opPut,
		record: &autoscaling.Request{Namespace: "default", ID: bad, Name: "x\ny"},
	}})
	if err != nil {
		t.Fatal(err)
	}
	applyEntry(t, m, entry)
	if r := m.View().Request("default", `a\x00b\xff`); r == nil || r.Name != "x y" {
		t.Fatalf("the request is %+v", r)
	}
	if entry, err = encodeEntry(position{1, 1}, position{1, 2}, 2, []change{{
		key: recordKey{kindRequest, key{a: "default", b: bad}}, op: opDelete,
	}}); err != nil {
		t.Fatal(err)
	}
	if r := m.Apply(&raft.Log{Type: raft.LogCommand, Data: entry}).(Result); r.Err != nil || r.Skipped {
		t.Fatal(r)
	}
	if r := m.View().Request("default", `a\x00b\xff`); r != nil {
		t.Errorf("it is still there: %+v", r)
	}
}

func TestTextForMachinesStaysByteForByte(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	script := "#!/bin/sh\necho \"\x1b[31mgröße\u009b\"\n"
	l.do(func(tx *Tx) {
		uid := tx.NewUID()
		tx.PutConfiguration(&autoscaling.Configuration{Meta: autoscaling.Meta{
			UID: uid, Namespace: "default", ID: "web", Labels: map[string]string{"note": script},
		}})
		tx.PutConfigurationVersion(&autoscaling.ConfigurationVersion{Configuration: uid, Version: 1, Template: autoscaling.Template{
			UserData: script, Args: []string{"-c", script}, Env: map[string]string{"SCRIPT": script}, Labels: map[string]string{"note": script},
		}})
	})
	for _, m := range []*Machine{l.m, replay(t, l.log), restored(t, snapshotOf(t, l.m))} {
		for k, record := range m.View().st.records(kinds) {
			if c, ok := record.(*autoscaling.Configuration); ok && c.Labels["note"] != script {
				t.Errorf("%s: %q", k, c.Labels)
			}
			if v, ok := record.(*autoscaling.ConfigurationVersion); ok {
				if got := v.Template; got.UserData != script || got.Args[1] != script || got.Env["SCRIPT"] != script {
					t.Errorf("%s: %+v", k, got)
				}
				if got, want := v.Template.Labels["note"], script; got != want {
					t.Errorf("the label is %q, expected %q", got, want)
				}
			}
		}
	}
}

// BenchmarkRepairTexts is what every put pays, for a record without bad text.
func BenchmarkRepairTexts(b *testing.B) {
	i := typical("0197c3a4-0000-7000-8000-000000000001", 4711)
	for b.Loop() {
		byNumber[kindInstance].codec.Repair(i)
	}
}
