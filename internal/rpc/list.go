package rpc

import (
	"cmp"
	"iter"
	"slices"
	"sort"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/fsm"
)

// ListRequest is the request of every List method.
type ListRequest interface {
	proto.Message
	GetPageSize() int32
	GetPageToken() string
	GetSkip() int32
	GetFilter() string
	GetOrderBy() string
}

// Bounds of a page. A page that would become bigger than maxPageBytes ends early.
const (
	defaultPage  = 50
	maxPage      = 1000
	maxPageBytes = 3 << 20
)

// Lister describes a list: its records R and their messages M.
type Lister[R any, M proto.Message] struct {
	Records fsm.List[R] // in the list's default order
	// Visible reports whether the caller may see a record; nil: all of them. See Visible.
	Visible func(R) bool
	// Key returns a record's place in the default order.
	Key func(R) Key
	// NumberField is the field whose values are the numbers of the keys, if there is one. The list can be read in its
	// order, too.
	NumberField protoreflect.Name
	// Message returns the fields that filter and order can use.
	Message func(R) M
	// Fields spares most messages of a long list; see Fields.
	Fields Fields[R, M]
	// Complete adds fields that only a page shows; nil adds none.
	Complete func(R, M)
}

// Key is a place in the default order of a list, by number and then by text. No two
// records of a list have the same.
type Key struct {
	Number uint64 `json:"n,omitempty"`
	Text   string `json:"t,omitempty"`
}

func (k Key) compare(other Key) int {
	return cmp.Or(cmp.Compare(k.Number, other.Number), strings.Compare(k.Text, other.Text))
}

// SortedByKey returns records as a list in the order of their keys.
func SortedByKey[R any](records iter.Seq[R], key func(R) Key) fsm.List[R] {
	var rows []row[R]
	for r := range records {
		rows = append(rows, row[R]{record: r, key: key(r)})
	}
	slices.SortFunc(rows, func(a, b row[R]) int { return a.key.compare(b.key) })
	sorted := make([]R, len(rows))
	for i, r := range rows {
		sorted[i] = r.record
	}
	return fsm.ListOf(sorted)
}

// row is a record that passed the filter.
type row[R any] struct {
	record R
	key    Key
	values []scalar // those that the order compares
}

// Page is a part of a list.
type Page[M proto.Message] struct {
	Rows  []M
	Next  string // the token of the next page; empty: this is the last one
	Total *int32 // all rows that pass the filter; nil: the token is of a node that did not count them
}

// List returns the page that a request asks for. A page begins after the last row of
// the page before, by its values and not by its number, so that a record that is
// created or deleted between two pages neither repeats nor hides another one.
//
// A page costs what it holds, with two exceptions: the first page of a filtered list
// counts the rows of all pages, and each page of a list is selected from all if the list has no
// such order.
func List[R any, M proto.Message](req ListRequest, l Lister[R, M]) (Page[M], error) {
	var none M
	q, err := parseQuery(req, none.ProtoReflect().Descriptor())
	if err != nil {
		return Page[M]{}, err
	}
	if l.Visible != nil {
		l.Records = fsm.ListOf(slices.Collect(filtered(l.Records.From(0), l.Visible)))
	}
	p := pager[R, M]{Lister: l, skip: int(req.GetSkip()), size: pageSize(req)}
	records, passed, inOrder := l.inOrder(q)
	switch {
	case q.matches == nil && inOrder:
		start := passed + p.skip
		p.total, p.skip = new(int32(l.Records.Len)), 0
		p.fill(l.rows(q, records.From(start)))
	case q.by == nil && q.after.given:
		p.scan(q, records.From(passed))
	default:
		p.selectFrom(q, l.Records.AnyOrder)
	}
	return p.response(req, q), nil
}

func filtered[R any](records iter.Seq[R], include func(R) bool) iter.Seq[R] {
	return func(yield func(R) bool) {
		for r := range records {
			if include(r) && !yield(r) {
				return
			}
		}
	}
}

// query is what a request says about the rows of a list.
type query struct {
	matches matcher             // nil: all
	by      order               // nil: the default order
	fields  []protoreflect.Name // that filter and order use
	after   position
}

func parseQuery(req ListRequest, d protoreflect.MessageDescriptor) (query, error) {
	fields := usedFields{of: d}
	matches, err := parseFilter(req.GetFilter(), &fields)
	if err != nil {
		return query{}, err
	}
	by, err := parseOrder(req.GetOrderBy(), &fields)
	if err != nil {
		return query{}, err
	}
	after, err := parsePageToken(req, len(by))
	return query{matches: matches, by: by, fields: fields.names, after: after}, err
}

// countUpTo returns the number of records up to a position in the default order.
func (l Lister[R, M]) countUpTo(p position) int {
	if !p.given {
		return 0
	}
	return sort.Search(l.Records.Len, func(i int) bool { return l.Key(l.Records.At(i)).compare(p.Key) > 0 })
}

// rows returns those records that pass the filter. The values of a row are valid until the
// next one.
func (l Lister[R, M]) rows(q query, records iter.Seq[R]) iter.Seq[row[R]] {
	return func(yield func(row[R]) bool) {
		show := l.reader(q.fields)
		values := make([]scalar, len(q.by))
		for r := range l.keyed(records) {
			if q.matches != nil || q.by != nil {
				m := show(r.record)
				if q.matches != nil && !q.matches(m) {
					continue
				}
				q.by.read(m, values)
			}
			r.values = values
			if !yield(r) {
				return
			}
		}
	}
}

// keyed returns records with their keys. It reads the keys of several records in a row:
// the processor then fetches these records from memory at the same time, which makes
// reading a long list a third faster.
func (l Lister[R, M]) keyed(records iter.Seq[R]) iter.Seq[row[R]] {
	return func(yield func(row[R]) bool) {
		var next [32]row[R]
		for some := range chunks(records, len(next)) {
			for i, r := range some {
				next[i] = row[R]{record: r, key: l.Key(r)}
			}
			for _, r := range next[:len(some)] {
				if !yield(r) {
					return
				}
			}
		}
	}
}

// chunks returns the records in slices of at most n, which are valid until the next one.
func chunks[R any](records iter.Seq[R], n int) iter.Seq[[]R] {
	return func(yield func([]R) bool) {
		some := make([]R, 0, n)
		for r := range records {
			if some = append(some, r); len(some) == n {
				if !yield(some) {
					return
				}
				some = some[:0]
			}
		}
		if len(some) > 0 {
			yield(some)
		}
	}
}

// pager collects a page.
type pager[R any, M proto.Message] struct {
	Lister[R, M]
	skip, size int

	page  []M
	bytes int
	last  row[R]
	more  bool
	total *int32 // nil: not counted
}

// selectFrom puts the first rows of the order on the page, and counts all of them.
func (p *pager[R, M]) selectFrom(q query, records iter.Seq[R]) {
	p.total = new(int32)
	next := selection[R]{by: q.by, limit: p.skip + p.size + 1}
	for r := range p.rows(q, records) {
		*p.total++
		if !q.after.given || q.after.before(q.by, r.values, r.key) {
			next.add(r)
		}
	}
	p.fill(next.sorted())
}

// scan fills a later page of a filtered list. Its total is that of the first page.
func (p *pager[R, M]) scan(q query, records iter.Seq[R]) {
	if q.after.Total > 0 {
		p.total = &q.after.Total
	}
	p.fill(p.rows(q, records))
}

// fill puts rows on the page, after those that the request skips, until it is full.
func (p *pager[R, M]) fill(rows iter.Seq[row[R]]) {
	for r := range rows {
		if p.skip > 0 {
			p.skip--
			continue
		}
		if p.more = len(p.page) == p.size; p.more {
			return
		}
		m := p.Message(r.record)
		if p.Complete != nil {
			p.Complete(r.record, m)
		}
		p.bytes += proto.Size(m)
		if p.more = p.bytes > maxPageBytes && len(p.page) > 0; p.more {
			return
		}
		p.page = append(p.page, m)
		p.last = r
	}
}

// response returns the page with the token of the next one.
func (p *pager[R, M]) response(req ListRequest, q query) Page[M] {
	page := Page[M]{Rows: p.page, Total: p.total}
	if p.more {
		last := position{Key: p.last.key, Values: p.last.values}
		if q.matches != nil && p.total != nil {
			last.Total = *p.total
		}
		page.Next = pageToken(req, last)
	}
	return page
}

func pageSize(req ListRequest) int {
	switch n := int(req.GetPageSize()); {
	case n <= 0:
		return defaultPage
	default:
		return min(n, maxPage)
	}
}
