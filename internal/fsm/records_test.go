package fsm

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/fxamacker/cbor/v2"
	"pgregory.net/rapid"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm/codec"
	"github.com/asctl/as/internal/fsm/codec/codectest"
	"github.com/asctl/as/test/tier"
)

// The library in the mode whose bytes package codec writes.
var (
	libraryEncoder, _ = cbor.CoreDetEncOptions().EncMode()
	libraryDecoder, _ = cbor.DecOptions{UTF8: cbor.UTF8DecodeInvalid}.DecMode()
)

// unpacked returns a record as the library knows it: the same struct with a slice as its timeline and a map as its
// details. It returns records without such fields as they are.
func unpacked(record any) any {
	switch record.(type) {
	case *autoscaling.Instance, *autoscaling.Event, *groupEvent, *autoscaling.Delivery:
	default:
		return record
	}
	fields, values := flattened(reflect.ValueOf(record).Elem())
	for n := range fields {
		switch packed := values[n].Interface().(type) {
		case autoscaling.Timeline:
			var entries []autoscaling.TimelineEntry
			values[n] = reflect.ValueOf(slices.AppendSeq(entries, packed.All()))
		case autoscaling.Details:
			values[n] = reflect.ValueOf(packed.Map())
		}
		fields[n].Type = values[n].Type()
	}
	to := reflect.New(reflect.StructOf(fields))
	for n, v := range values {
		to.Elem().Field(n).Set(v)
	}
	return to.Interface()
}

// flattened returns the fields of a struct and of its parts.
func flattened(from reflect.Value) (fields []reflect.StructField, values []reflect.Value) {
	for f, v := range from.Fields() {
		if f.Tag.Get("cbor") != ",inline" {
			fields, values = append(fields, f), append(values, v)
			continue
		}
		if v.IsNil() {
			v = reflect.New(f.Type.Elem())
		}
		partFields, partValues := flattened(v.Elem())
		fields, values = append(fields, partFields...), append(values, partValues...)
	}
	return fields, values
}

// throughLibrary encodes and decodes the record with the library.
func throughLibrary(t tb, k kind, record any) any {
	t.Helper()
	encoded, err := libraryEncoder.Marshal(unpacked(record))
	if err != nil {
		t.Fatal(err)
	}
	decoded := unpacked(byNumber[k].codec.New())
	if err := libraryDecoder.Unmarshal(encoded, decoded); err != nil {
		t.Fatal(err)
	}
	return decoded
}

func TestRecordsOfEveryKindAreEncodedAsTheLibraryDoes(t *testing.T) {
	tier.Long(t)
	for k := kindCluster; k < kindCount; k++ {
		t.Run(k.String(), func(t *testing.T) {
			rapid.Check(t, func(t *rapid.T) {
				r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
				record := byNumber[k].codec.New()
				codectest.Fill(r, record, rapid.SampledFrom([]float64{0.1, 0.5, 1}).Draw(t, "chance"))
				ours, err := byNumber[k].codec.Append(nil, record, nil)
				if err != nil {
					t.Fatal(err)
				}
				theirs, err := libraryEncoder.Marshal(unpacked(record))
				if err != nil {
					t.Fatal(err)
				}
				if !bytes.Equal(ours, theirs) {
					t.Fatalf("%+v\nours   %x\ntheirs %x", record, ours, theirs)
				}
				var d codec.Decoder
				d.Reset(ours, false)
				decoded := d.RawRecord(byNumber[k].codec)
				if err := d.Close(); err != nil {
					t.Fatal(err)
				}
				if expected := throughLibrary(t, k, record); !reflect.DeepEqual(unpacked(decoded), expected) {
					t.Fatalf("ours   %+v\ntheirs %+v", decoded, expected)
				}
			})
		})
	}
}

// BenchmarkCodec compares package codec with the library on one typical instance.
func BenchmarkCodec(b *testing.B) {
	i := typical("0197c3a4-0000-7000-8000-000000000001", 4711)
	encoded, err := byNumber[kindInstance].codec.Append(nil, i, nil)
	if err != nil {
		b.Fatal(err)
	}
	b.Run("encode/plan", func(b *testing.B) {
		var to []byte
		for b.Loop() {
			to, _ = byNumber[kindInstance].codec.Append(to[:0], i, nil)
		}
	})
	b.Run("encode/library", func(b *testing.B) {
		var to bytes.Buffer
		plain := unpacked(i)
		mode, _ := cbor.CoreDetEncOptions().UserBufferEncMode()
		for b.Loop() {
			to.Reset()
			_ = mode.MarshalToBuffer(plain, &to)
		}
	})
	b.Run("decode/plan", func(b *testing.B) {
		b.ReportAllocs()
		var d codec.Decoder
		for b.Loop() {
			d.Reset(encoded, false)
			if d.Record(byNumber[kindInstance].codec); d.Err() != nil {
				b.Fatal(d.Err())
			}
		}
	})
	b.Run("decode/library", func(b *testing.B) {
		b.ReportAllocs()
		plain := reflect.TypeOf(unpacked(i)).Elem()
		for b.Loop() {
			if err := libraryDecoder.Unmarshal(encoded, reflect.New(plain).Interface()); err != nil {
				b.Fatal(err)
			}
		}
	})
}

// The estimate must not be far below the size, since it bounds an entry.
func TestSizeOfATypicalInstanceIsEstimated(t *testing.T) {
	tier.Long(t)
	i := typical("0197c3a4-0000-7000-8000-000000000001", 4711)
	encoded, err := byNumber[kindInstance].codec.Append(nil, i, nil)
	if err != nil {
		t.Fatal(err)
	}
	if size := byNumber[kindInstance].codec.Repair(i); size < len(encoded)*3/4 || size > 2*len(encoded) {
		t.Errorf("the estimate is %d and the instance has %d bytes", size, len(encoded))
	}
}

func TestTimelinesOfAnyLengthAreEncodedAsTheLibraryDoes(t *testing.T) {
	tier.Long(t)
	i := typical("g", 1)
	for n := range 260 {
		i.Timeline = i.Timeline.With(autoscaling.TimelineEntry{State: autoscaling.Standby, Time: autoscaling.Time(n)})
		if theirs, err := libraryEncoder.Marshal(unpacked(i)); err != nil || string(theirs) != string(instanceCodec.Encode(i)) {
			t.Fatalf("%d entries are encoded differently: %v", i.Timeline.Len(), err)
		}
	}
}
