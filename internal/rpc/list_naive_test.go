package rpc_test

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/timestamppb"
	"pgregory.net/rapid"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const target = rpctest.Namespace + "/notificationTargets/n01"

// parents has the lists to read, by their methods.
var parents = map[protoreflect.Name][]string{
	"ListActivities":            {rpctest.Web},
	"ListAlarmTasks":            {rpctest.Web},
	"ListCertificates":          {""},
	"ListConfigurationVersions": {rpctest.Namespace + "/configurations/web"},
	"ListConfigurations":        {rpctest.Namespace, "namespaces/-"},
	"ListDeadLetters":           {target},
	"ListDeliveries":            {target},
	"ListFindings":              {rpctest.Namespace, "namespaces/-"},
	"ListGroups":                {rpctest.Namespace, "namespaces/other", "namespaces/-"},
	"ListHosts":                 {"", "hosts/sim"},
	"ListImages":                {rpctest.Namespace, "namespaces/-"},
	"ListInstances":             {rpctest.Web},
	"ListJobs":                  {rpctest.Web},
	"ListLifecycleActions":      {rpctest.Web},
	"ListLifecycleHooks":        {rpctest.Web},
	"ListMetricSources":         {rpctest.Namespace, "namespaces/-"},
	"ListNamespaces":            {""},
	"ListNotificationTargets":   {rpctest.Namespace, "namespaces/-"},
	"ListNotifications":         {rpctest.Web},
	"ListOfferings":             {rpctest.Namespace + "/configurations/web"},
	"ListPools":                 {rpctest.Namespace},
	"ListReleasedMachines":      {rpctest.Namespace, "namespaces/-"},
	"ListRules":                 {rpctest.Web},
	"ListScheduledTasks":        {rpctest.Web},
	"ListSecrets":               {rpctest.Namespace},
	"ListTokens":                {""},
	"ListVolumes":               {"namespaces/-"},
}

// The pages of every list, filtered and ordered in any way, are those of a naive
// implementation, which has the messages of the whole list.
func TestPagesAreThoseOfANaiveList(t *testing.T) {
	c := rpctest.Start(t, 1, withPools, func(cfg *rpctest.Config) { cfg.V1.Engines = fakeEngines{"h0": someVolumes(), "h7": someVolumes()} })
	rpctest.SetUp(t, c.Nodes[0])
	for n := range 6 {
		request := &pb.RunJobRequest{Parent: rpctest.Web, Command: []string{fmt.Sprint("job-", n)}}
		rpctest.OK[*pb.Job](t)(pb.NewJobServiceClient(c.Nodes[0].Conn).RunJob(t.Context(), request))
	}
	putEveryKind(c)
	protoregistry.GlobalFiles.RangeFilesByPackage("autoscaling.v1", func(f protoreflect.FileDescriptor) bool {
		for s := range f.Services().Len() {
			for m := range f.Services().Get(s).Methods().Len() {
				method := f.Services().Get(s).Methods().Get(m)
				if method.Input().Fields().ByName("page_token") == nil || method.Name() == "QueryCosts" { // a report without filter or order
					continue
				}
				t.Run(string(method.Name()), func(t *testing.T) {
					if parents[method.Name()] == nil {
						t.Fatal("add a parent with records of this kind")
					}
					for _, parent := range parents[method.Name()] {
						checkPages(t, list{node: c.Nodes[0], method: method, parent: parent})
					}
					if method.Input().Fields().ByName("include_final") != nil {
						checkPages(t, list{node: c.Nodes[0], method: method, parent: parents[method.Name()][0], final: true})
					}
				})
			}
		}
		return true
	})
}

// list is a List method with its parent.
type list struct {
	node   *rpctest.Node
	method protoreflect.MethodDescriptor
	parent string
	final  bool
}

type listPage struct {
	rows  []proto.Message
	next  string
	total int
}

func (l list) page(t interface{ Fatalf(string, ...any) }, fields map[protoreflect.Name]any) listPage {
	made := func(d protoreflect.MessageDescriptor) protoreflect.Message {
		kind, err := protoregistry.GlobalTypes.FindMessageByName(d.FullName())
		if err != nil {
			t.Fatalf("%v", err)
		}
		return kind.New()
	}
	req, response := made(l.method.Input()), made(l.method.Output())
	if parent := l.method.Input().Fields().ByName("parent"); parent != nil {
		req.Set(parent, protoreflect.ValueOf(l.parent))
	}
	if l.final {
		req.Set(l.method.Input().Fields().ByName("include_final"), protoreflect.ValueOf(true))
	}
	for name, value := range fields {
		req.Set(l.method.Input().Fields().ByName(name), protoreflect.ValueOf(value))
	}
	path := fmt.Sprintf("/%s/%s", l.method.Parent().FullName(), l.method.Name())
	if err := l.node.Conn.Invoke(context.Background(), path, req.Interface(), response.Interface()); err != nil {
		t.Fatalf("%v: %v", req, err)
	}
	of := l.method.Output().Fields()
	p := listPage{next: response.Get(of.ByName("next_page_token")).String(), total: int(response.Get(of.ByName("total_size")).Int())}
	for rows, i := response.Get(of.Get(0)).List(), 0; i < rows.Len(); i++ {
		p.rows = append(p.rows, rows.Get(i).Message().Interface())
	}
	return p
}

func checkPages(t *testing.T, l list) {
	all := l.page(t, map[protoreflect.Name]any{"page_size": int32(1000)}).rows
	if len(all) < 5 {
		t.Fatalf("%d records in %s", len(all), l.parent)
	}
	rapid.Check(t, func(t *rapid.T) {
		req := map[protoreflect.Name]any{}
		want := slices.Clone(all)
		if rapid.Bool().Draw(t, "filtered") {
			want = filterAny(t, req, want)
		}
		if rapid.Bool().Draw(t, "ordered") {
			orderAny(t, req, want)
		}
		total := len(want)
		for {
			size, skip := rapid.IntRange(1, 20).Draw(t, "size"), max(rapid.IntRange(-9, 4).Draw(t, "skip"), 0)
			req["page_size"], req["skip"] = int32(size), int32(skip)
			got := l.page(t, req)
			want = want[min(skip, len(want)):]
			page := want[:min(size, len(want))]
			want = want[len(page):]
			if got.total != total || (got.next == "") != (len(want) == 0) ||
				!slices.EqualFunc(got.rows, page, func(a, b proto.Message) bool { return proto.Equal(a, b) }) {
				t.Fatalf("%v of %s: total %d, next %q, rows %v\nwant total %d, %d more, rows %v",
					req, l.parent, got.total, got.next, got.rows, total, len(want), page)
			}
			if got.next == "" {
				return
			}
			req["page_token"] = got.next
		}
	})
}

// anyField draws a field that filter and order can use. It returns a function that
// compares two messages by it, the unset field first.
func anyField(t *rapid.T, of proto.Message) (protoreflect.FieldDescriptor, func(a, b proto.Message) int) {
	var scalars []protoreflect.FieldDescriptor
	for i, fields := 0, of.ProtoReflect().Descriptor().Fields(); i < fields.Len(); i++ {
		f := fields.Get(i)
		if !f.IsList() && !f.IsMap() && (f.Message() == nil || f.Message().FullName() == "google.protobuf.Timestamp") {
			scalars = append(scalars, f)
		}
	}
	f := rapid.SampledFrom(scalars).Draw(t, "field")
	return f, func(a, b proto.Message) int {
		x, y := a.ProtoReflect(), b.ProtoReflect()
		if f.HasPresence() && (!x.Has(f) || !y.Has(f)) {
			return cmp.Compare(length(x.Has(f)), length(y.Has(f)))
		}
		switch v, w := x.Get(f), y.Get(f); f.Kind() {
		case protoreflect.BoolKind:
			return cmp.Compare(length(v.Bool()), length(w.Bool()))
		case protoreflect.MessageKind:
			return v.Message().Interface().(*timestamppb.Timestamp).AsTime().Compare(w.Message().Interface().(*timestamppb.Timestamp).AsTime())
		case protoreflect.Int32Kind, protoreflect.Int64Kind:
			return cmp.Compare(v.Int(), w.Int())
		case protoreflect.DoubleKind:
			return cmp.Compare(v.Float(), w.Float())
		}
		return strings.Compare(textOf(x, f), textOf(y, f))
	}
}

func length(set bool) int {
	if set {
		return 1
	}
	return 0
}

// textOf returns a field's value as a filter names it.
func textOf(m protoreflect.Message, f protoreflect.FieldDescriptor) string {
	switch v := m.Get(f); f.Kind() {
	case protoreflect.EnumKind:
		return string(f.Enum().Values().ByNumber(v.Enum()).Name())
	case protoreflect.MessageKind:
		return v.Message().Interface().(*timestamppb.Timestamp).AsTime().Format("2006-01-02T15:04:05.999999999Z07:00")
	default:
		return v.String()
	}
}

// filterAny filters by a comparison with the value that one of the messages has.
func filterAny(t *rapid.T, req map[protoreflect.Name]any, all []proto.Message) []proto.Message {
	f, compare := anyField(t, all[0])
	than := rapid.SampledFrom(all).Draw(t, "than")
	text := textOf(than.ProtoReflect(), f)
	if strings.ContainsAny(text, "\"\\*\x00") || f.HasPresence() && !than.ProtoReflect().Has(f) {
		return all // there is no way to write the value
	}
	op := rapid.SampledFrom([]string{"=", "!=", "<", ">="}).Draw(t, "operator")
	req["filter"] = fmt.Sprintf("%s %s %q", f.Name(), op, text)
	return slices.DeleteFunc(all, func(m proto.Message) bool {
		c := compare(m, than)
		if f.HasPresence() && !m.ProtoReflect().Has(f) {
			return op != "!="
		}
		return map[string]bool{"=": c != 0, "!=": c == 0, "<": c >= 0, ">=": c < 0}[op]
	})
}

func orderAny(t *rapid.T, req map[protoreflect.Name]any, rows []proto.Message) {
	if len(rows) == 0 {
		return
	}
	first, byFirst := anyField(t, rows[0])
	if rapid.Bool().Draw(t, "by one field") {
		req["order_by"] = fmt.Sprintf("%s desc", first.Name())
		slices.SortStableFunc(rows, func(a, b proto.Message) int { return -byFirst(a, b) })
		return
	}
	second, bySecond := anyField(t, rows[0])
	req["order_by"] = fmt.Sprintf("%s desc, %s", first.Name(), second.Name())
	slices.SortStableFunc(rows, func(a, b proto.Message) int { return cmp.Or(-byFirst(a, b), bySecond(a, b)) })
}
