package dialects

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

func TestValuesAreCountedBeforeTheyTakeMemory(t *testing.T) {
	form := func(data []byte) (Members, error) {
		values, _ := ParseForm(string(data))
		members, err := FormMembers(values)
		if err != nil {
			return nil, err
		}
		return nil, Style{}.Bind(members, new(struct{ Lists [][]testDisk }))
	}
	numbered := func(n int, format string) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, format, i)
		}
		return b.String()
	}
	emptyMaps := strings.Repeat("\xa0", 16384)
	for name, c := range map[string]struct {
		read func([]byte) (Members, error)
		body string
	}{
		"CBOR":                 {CBORMembers, "\xa1\x61A\x98\x3c" + strings.Repeat("\x99\x40\x00"+emptyMaps, 60)},
		"CBOR without lengths": {CBORMembers, "\xa1\x61A\x9f" + strings.Repeat("\x9f"+emptyMaps+"\xff", 60) + "\xff"},
		"JSON":                 {JSONMembers, `{"A":[0` + strings.Repeat(",0", 500_000) + "]}"},
		"form":                 {form, numbered(9000, "%d"+strings.Repeat(".a", 15)+"=&")},
		"JSON in a form":       {form, numbered(30, "Lists.%d=[{}"+strings.Repeat(",{}", 9000)+"]&")},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := c.read([]byte(c.body))
		runtime.ReadMemStats(&after)
		if mib := (after.TotalAlloc - before.TotalAlloc) >> 20; err == nil || mib > 16 {
			t.Errorf("%s: %d MiB, %v", name, mib, err)
		}
	}
}

func TestTextsAndKeysDoNotCountAsValues(t *testing.T) {
	json := `{"A":"\"` + strings.Repeat(",{", maxValues) + `","B":[[]` + strings.Repeat(",{ }", maxValues-4) + "]}"
	if _, err := JSONMembers([]byte(json)); err != nil {
		t.Error(err)
	}
	cbor := []byte("\xbf\x61A\x79\xff\xff" + strings.Repeat("\x01", 0xffff))
	for i := range maxValues - 2 {
		cbor = fmt.Appendf(cbor, "\x65%05d\x1a\x00\x00\x00\x01", i)
	}
	if _, err := CBORMembers(append(cbor, 0xff)); err != nil {
		t.Error(err)
	}
}
