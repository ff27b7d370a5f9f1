package sim

import (
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling/text"
)

// The journal is text that people can follow with tail -f. Each line is a record with a checksum at its end. It replaces
// earlier records of the same machine:
//
//	= instance cluster incarnation group zone spoke epoch address created runs ends ending cpu memory load id host parked *crc
//	- instance cluster spoke epoch removed *crc
//	x instance *crc
//	o id zone address created runs ends ending cpu memory load host *crc
//	g id *crc
//	v host volume id mode *crc
//
// They mean: the machine was made or changed; it was removed; it vanished; a machine without an instance was made, changed
// or released; such a machine is gone; a volume exists, and the machine, if any, mounts it.
// New fields are only added at the end. An id that is derived from the instance is
// empty. Empty fields at the end are left out. A job has "job", its exit code and its duration in place of parked.

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func appendMachine(b []byte, m *machine) []byte {
	start := len(b)
	b = append(b, '=')
	for _, s := range [...]string{m.instance, m.cluster, m.incarnation, m.group, m.zone, m.last.incarnation} {
		b = appendText(b, s)
	}
	b = strconv.AppendUint(append(b, ' '), m.last.epoch, 10)
	b = appendLife(b, m)
	own := ""
	if m.hasOwnID() {
		own = m.id
	}
	marked := m.parked || m.job.exit.Known
	if own != "" || m.host != "" || marked {
		b = appendText(b, own)
	}
	if m.host != "" || marked {
		b = appendText(b, m.host)
	}
	if m.parked {
		b = appendText(b, "parked")
	} else if marked {
		b = fmt.Appendf(b, " job %d %d", m.job.exit.Code, m.job.lasts)
	}
	return appendSum(b, start)
}

// appendOutside writes a machine without an instance.
func appendOutside(b []byte, m *machine) []byte {
	start := len(b)
	b = appendText(append(b, 'o'), m.id)
	b = appendText(b, m.zone)
	if b = appendLife(b, m); m.host != "" {
		b = appendText(b, m.host)
	}
	return appendSum(b, start)
}

func appendGone(b []byte, id string) []byte {
	start := len(b)
	return appendSum(appendText(append(b, 'g'), id), start)
}

// appendLife writes the address, the times and the usage of a machine.
func appendLife(b []byte, m *machine) []byte {
	b = append(append(b, ' '), m.address[0]...)
	for _, n := range [...]int64{m.created, m.runsAt, m.endsAt, int64(m.end)} {
		b = strconv.AppendInt(append(b, ' '), n, 10)
	}
	for _, f := range [...]float32{m.usage.cpu, m.usage.memory, m.usage.load} {
		if f == float32(int32(f)) { // the usual case, which is four times faster
			b = strconv.AppendInt(append(b, ' '), int64(f), 10)
		} else {
			b = strconv.AppendFloat(append(b, ' '), float64(f), 'g', -1, 32)
		}
	}
	return b
}

func appendGrave(b []byte, instance string, g grave) []byte {
	start := len(b)
	b = append(b, '-')
	b = appendText(b, instance)
	b = appendText(b, g.cluster)
	b = appendText(b, g.spoke)
	b = strconv.AppendUint(append(b, ' '), g.epoch, 10)
	b = strconv.AppendInt(append(b, ' '), g.dug, 10)
	return appendSum(b, start)
}

func appendVanished(b []byte, instance string) []byte {
	start := len(b)
	return appendSum(appendText(append(b, 'x'), instance), start)
}

func appendSum(b []byte, start int) []byte {
	sum := crc32.Checksum(b[start:], castagnoli)
	b = append(b, " *"...)
	b = strconv.AppendUint(b, uint64(sum), 16)
	return append(b, '\n')
}

// appendText writes one field and escapes text that would break the line.
func appendText(b []byte, s string) []byte {
	b = append(b, ' ')
	if s == "" {
		return append(b, '-')
	}
	if s != "-" && text.Plain(s) && strings.IndexByte(s, ' ') < 0 && strings.IndexByte(s, '%') < 0 {
		return append(b, s...)
	}
	if s == "-" {
		return append(b, "%2D"...)
	}
	return append(b, url.PathEscape(s)...)
}

// applyLine applies one line, without its end, to the table.
func (t *table) applyLine(line string) error {
	cut := strings.LastIndex(line, " *")
	if cut < 0 {
		return errors.New("no checksum")
	}
	t.scratch = append(t.scratch[:0], line[:cut]...)
	sum, err := strconv.ParseUint(line[cut+2:], 16, 32)
	if err != nil || crc32.Checksum(t.scratch, castagnoli) != uint32(sum) {
		return errors.New("wrong checksum")
	}
	kind, rest, _ := strings.Cut(line[:cut], " ")
	f := fields{rest: rest, table: t}
	switch kind {
	case "=":
		m := f.machine()
		if f.err != nil {
			return f.err
		}
		switch old := t.machines[m.instance]; {
		case m.id != "": // the line belongs to a large buffer
			m.id, m.instance = strings.Clone(m.id), strings.Clone(m.instance)
			t.takeIn(m.id)
		case old != nil && !old.hasOwnID():
			m.id, m.instance = old.id, old.instance
		default:
			m.derive()
		}
		t.put(m)
	case "-":
		instance, g := f.grave()
		if f.err != nil {
			return f.err
		}
		if m := t.machines[instance]; m != nil {
			t.drop(m)
		}
		t.bury(strings.Clone(instance), g)
	case "x":
		if m := t.machines[f.text()]; m != nil {
			t.drop(m)
		}
	case "o":
		m := f.outside()
		if f.err != nil {
			return f.err
		}
		m.id = strings.Clone(m.id)
		t.letOut(m)
	case "g":
		t.lose(strings.Clone(f.text()))
	case "v":
		v := volume{host: f.name(), name: f.name()}
		t.mount(v, strings.Clone(f.text()), f.text() == "rw")
	default:
		return fmt.Errorf("record of kind %q is unknown: a newer version wrote it", kind)
	}
	return nil
}

// fields reads the fields of a line in turn and keeps the first error.
type fields struct {
	rest  string
	table *table
	err   error
}

func (f *fields) machine() *machine {
	m := &machine{instance: f.text()}
	g := tag{cluster: f.name(), incarnation: f.name(), group: f.name(), zone: f.name()}
	m.last = f.table.caller(caller{f.name(), f.uint()})
	f.life(m, &g)
	if f.rest != "" {
		m.id = f.text()
	}
	if f.rest != "" {
		g.host = f.name()
	}
	if f.rest != "" {
		m.parked = f.text() == "parked"
	}
	if f.rest != "" {
		g.job.exit.Known, g.job.exit.Code, g.job.lasts = true, int32(f.int()), time.Duration(f.int())
	}
	m.tag = f.table.tag(g)
	return m
}

func (f *fields) outside() *machine {
	m := &machine{id: f.text()}
	g := tag{zone: f.name()}
	if f.life(m, &g); f.rest != "" {
		g.host = f.name()
	}
	m.tag = f.table.tag(g)
	return m
}

func (f *fields) life(m *machine, g *tag) {
	m.address = addressText(f.address())
	m.created, m.runsAt, m.endsAt, m.end = f.int(), f.int(), f.int(), ending(f.int())
	g.usage = usage{cpu: f.float(), memory: f.float(), load: f.float()}
	if f.err == nil && int(m.end) >= len(endingMessages) {
		f.err = fmt.Errorf("unknown ending %d", m.end)
	}
}

func (f *fields) grave() (string, grave) {
	return f.text(), grave{cluster: f.name(), spoke: f.name(), epoch: f.uint(), dug: f.int()}
}

func (f *fields) next() string {
	if f.err == nil && f.rest == "" {
		f.err = errors.New("a field is missing")
	}
	var field string
	field, f.rest, _ = strings.Cut(f.rest, " ")
	return field
}

func (f *fields) text() string {
	s := f.next()
	if s == "-" {
		return ""
	}
	if strings.IndexByte(s, '%') < 0 {
		return s
	}
	plain, err := url.PathUnescape(s)
	f.keep(err)
	return plain
}

// name reads a text that many records share.
func (f *fields) name() string {
	if known, ok := f.table.names[f.peek()]; ok {
		f.next()
		return known
	}
	return f.table.intern(strings.Clone(f.text()))
}

func (f *fields) peek() string {
	s, _, _ := strings.Cut(f.rest, " ")
	if s == "-" || strings.IndexByte(s, '%') >= 0 {
		return "\x00" // never a name
	}
	return s
}

func (f *fields) uint() uint64 {
	n, err := strconv.ParseUint(f.next(), 10, 64)
	f.keep(err)
	return n
}

func (f *fields) int() int64 {
	n, err := strconv.ParseInt(f.next(), 10, 64)
	f.keep(err)
	return n
}

func (f *fields) float() float32 {
	n, err := strconv.ParseFloat(f.next(), 32)
	f.keep(err)
	if math.IsNaN(n) {
		n = -1
	}
	return float32(n)
}

func (f *fields) address() netip.Addr {
	a, err := netip.ParseAddr(f.next())
	f.keep(err)
	return a
}

func (f *fields) keep(err error) {
	if f.err == nil {
		f.err = err
	}
}
