package fsm

import (
	"fmt"
	"hash/crc64"
)

// Paranoid makes Seal panic if a record was changed after it was put. It is for tests and
// must be called before the first Begin. Each Seal checks the records of its own batch, and
// in turn some of the last watchedRecords. It includes CheckKeys.
func (m *Machine) Paranoid() {
	m.watch = &watch{}
	m.CheckKeys()
}

// CheckKeys makes a delete panic if the log cannot carry its key. It is for tests and must be called before the first Begin.
func (m *Machine) CheckKeys() { m.checksKeys = true }

const (
	watchedRecords = 16 << 10
	watchedPerSeal = 256
)

// watch has checksums of records as they were put. It belongs to the writer's goroutine.
type watch struct {
	records []watched
	newest  int // the place of the next record
	next    int // the record to be checked next
}

type watched struct {
	key    recordKey
	record any
	sum    uint64
}

var ecma = crc64.MakeTable(crc64.ECMA)

func sumOf(c *change) uint64 {
	b, err := byNumber[c.key.kind].codec.Append(nil, c.record, nil)
	if err != nil {
		panic(fmt.Sprintf("fsm: encode %s: %v", c.key.kind, err))
	}
	return crc64.Checksum(b, ecma)
}

// add remembers the checksum of a record.
func (w *watch) add(c *change) {
	r := watched{key: c.key, record: c.record, sum: sumOf(c)}
	if len(w.records) < watchedRecords {
		w.records = append(w.records, r)
		return
	}
	w.records[w.newest] = r
	w.newest = (w.newest + 1) % watchedRecords
}

// checkSome panics if one of the newest records, or of those whose turn it is, was changed.
func (w *watch) checkSome(newest int) {
	for n := range min(newest, len(w.records)) {
		w.check((w.newest - 1 - n + 2*len(w.records)) % len(w.records))
	}
	for range min(watchedPerSeal, len(w.records)) {
		w.next = (w.next + 1) % len(w.records)
		w.check(w.next)
	}
}

func (w *watch) check(at int) {
	r := &w.records[at]
	if sumOf(&change{key: r.key, record: r.record}) != r.sum {
		panic(fmt.Sprintf("fsm: %s %+v was changed after it was put", r.key.kind, r.record))
	}
}
