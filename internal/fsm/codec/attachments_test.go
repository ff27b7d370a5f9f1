package codec_test

import (
	"reflect"
	"testing"
	"unsafe"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm/codec"
)

// The instances of a group are attached alike, and a snapshot has a million of them.
func TestRecordsWithEqualAttachmentsShareThem(t *testing.T) {
	attached := func(pool string) *autoscaling.Instance {
		return &autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{},
			ID:           "i-1", Balancers: []autoscaling.BalancerAttachment{{Provider: "edge", Pool: pool, Port: 80}},
			AccessLists: []autoscaling.AccessListAttachment{{Provider: "files", List: pool}},
		}
	}
	typ := codec.TypeFor[autoscaling.Instance]()
	records := []*autoscaling.Instance{attached("web"), attached("web"), attached("b\x01d"), attached("b\x01d"), attached("web")}
	var b []byte
	for _, i := range records {
		b = typ.AppendEncoded(b, i)
	}
	var d codec.Decoder
	d.Reset(b, false)
	var read []*autoscaling.Instance
	for range records {
		read = append(read, d.Record(typ).(*autoscaling.Instance))
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	for n, want := range records {
		typ.Repair(want)
		if !reflect.DeepEqual(read[n], want) {
			t.Errorf("record %d is %+v, want %+v", n, read[n], want)
		}
	}
	same := func(a, b *autoscaling.Instance) bool {
		return unsafe.SliceData(a.Balancers) == unsafe.SliceData(b.Balancers) &&
			unsafe.SliceData(a.AccessLists) == unsafe.SliceData(b.AccessLists)
	}
	if !same(read[0], read[1]) || same(read[1], read[2]) || same(read[2], read[3]) {
		t.Error("equal lists must be one, unless their texts were repaired")
	}
}
