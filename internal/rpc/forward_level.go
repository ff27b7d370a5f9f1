package rpc

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"google.golang.org/genproto/googleapis/api/annotations"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// releasedAPI is a list of apiRelease. A test extends it after a release.
//
//go:embed released_api.json
var releasedAPI []byte

// apiRelease has the methods, fields and enum values that a release added to requests.
type apiRelease struct {
	Commit string
	Level  int32                            // the highest state level that it knows
	Added  map[protoreflect.FullName]string // names with spaces between them, by their scope
}

// releasedLevels returns the level of the first release that has each name.
var releasedLevels = sync.OnceValue(func() map[protoreflect.FullName]int32 {
	var releases []apiRelease
	if err := json.Unmarshal(releasedAPI, &releases); err != nil {
		panic("rpc: " + err.Error())
	}
	levels := map[protoreflect.FullName]int32{}
	for _, r := range releases {
		for scope, names := range r.Added {
			for name := range strings.FieldsSeq(names) {
				levels[scope.Append(protoreflect.Name(name))] = r.Level
			}
		}
	}
	return levels
})

// checkLeaderKnows refuses a request of which the leader would ignore a part because it runs an earlier release.
func (s *Server) checkLeaderKnows(r *route, leader Leader, message *Encoded) error {
	level := s.node.KnownLevel(leader.ID)
	if level >= fsm.StateLevel {
		return nil
	}
	older := olderLeader{level: level}
	unknown := string(r.descriptor.Name())
	if older.knows(r.descriptor) {
		request := r.newRequest()
		if err := message.decode(request); err != nil {
			return unreadable(err)
		}
		unknown = withinResource(r.input, older.unknownIn(request.ProtoReflect()))
	}
	if unknown == "" {
		return nil
	}
	return autoscaling.Errorf(autoscaling.WrongState,
		"%s needs a newer version than the leader %s runs: upgrade all nodes", unknown, leader.ID)
}

// refuseForLeader returns the refusal, unless the request is denied or invalid: a leader reports that first.
func (s *Server) refuseForLeader(c *Call, message *Encoded, refusal error) error {
	request := c.route.newRequest()
	if err := message.decode(request); err != nil {
		return unreadable(err)
	}
	if err := s.admit(c, request); err != nil {
		return err
	}
	return refusal
}

// olderLeader finds what an earlier release does not know. Its methods return the path of the first such part, or "".
type olderLeader struct {
	level int32
}

func (o olderLeader) knows(d protoreflect.Descriptor) bool {
	level, released := releasedLevels()[d.FullName()]
	return released && level <= o.level
}

func (o olderLeader) unknownIn(m protoreflect.Message) string {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		if !m.Has(f) || isOutputOnly(f) || mayBeIgnored(m, f) {
			continue
		}
		if unknown := o.unknownInField(m, f); unknown != "" {
			return unknown
		}
	}
	return ""
}

func (o olderLeader) unknownInField(m protoreflect.Message, f protoreflect.FieldDescriptor) (unknown string) {
	name, value := string(f.Name()), m.Get(f)
	switch masked := maskedPaths(m, f); {
	case !o.knows(f):
		return name
	case masked != nil:
		for i := 0; i < len(masked) && unknown == ""; i++ {
			unknown = within(name, o.unknownAt(value.Message(), masked[i]))
		}
	case f.IsList():
		for i := 0; i < value.List().Len() && unknown == ""; i++ {
			unknown = o.unknownInValue(fmt.Sprintf("%s[%d]", name, i), f, value.List().Get(i))
		}
	case f.IsMap():
		value.Map().Range(func(_ protoreflect.MapKey, v protoreflect.Value) bool {
			unknown = o.unknownInValue(name, f.MapValue(), v)
			return unknown == ""
		})
	default:
		return o.unknownInValue(name, f, value)
	}
	return unknown
}

func (o olderLeader) unknownInValue(name string, f protoreflect.FieldDescriptor, v protoreflect.Value) string {
	if f.Message() != nil && isOwn(f.Message()) {
		return within(name, o.unknownIn(v.Message()))
	}
	if f.Enum() != nil {
		if value := f.Enum().Values().ByNumber(v.Enum()); value != nil && !o.knows(value) {
			return name + " " + string(value.Name())
		}
	}
	return ""
}

// unknownAt checks a path of an update mask, and the value there.
func (o olderLeader) unknownAt(m protoreflect.Message, masked string) string {
	name, rest, nested := strings.Cut(masked, ".")
	f := fieldNamed(m.Descriptor(), name)
	switch {
	case isOutputOnly(f):
		return ""
	case nested && o.knows(f):
		return within(name, o.unknownAt(m.Get(f).Message(), rest))
	}
	return o.unknownInField(m, f)
}

// mayBeIgnored reports whether the field only asks a read for more, and the response shows that this is missing. So asctl
// and the console can read from an older leader.
func mayBeIgnored(m protoreflect.Message, f protoreflect.FieldDescriptor) bool {
	switch m.Interface().(type) {
	case *pb.ExplainGroupRequest:
		return true // an older leader gives no verdict
	case *pb.ListHostsRequest:
		return f.Name() == "measure_usage" // any host may lack its usage
	}
	return false
}

// maskedPaths returns the paths that an update changes of the resource in a field. nil: all that is set counts.
func maskedPaths(m protoreflect.Message, f protoreflect.FieldDescriptor) []string {
	update, ok := m.Interface().(interface{ GetUpdateMask() *fieldmaskpb.FieldMask })
	if !ok || !isResource(f) {
		return nil
	}
	mask, err := ParseMask(update.GetUpdateMask(), m.Get(f).Message().Interface())
	if err != nil || slices.Contains(mask.paths.GetPaths(), "*") {
		return nil
	}
	return mask.paths.GetPaths()
}

func within(field, inner string) string {
	if inner == "" {
		return ""
	}
	return field + "." + inner
}

// isOwn reports whether this API defines d, unlike a timestamp.
func isOwn(d protoreflect.Descriptor) bool {
	return d.ParentFile().Package() == pb.File_autoscaling_v1_group_proto.Package()
}

func isOutputOnly(f protoreflect.FieldDescriptor) bool {
	behaviours, _ := proto.GetExtension(f.Options(), annotations.E_FieldBehavior).([]annotations.FieldBehavior)
	return slices.Contains(behaviours, annotations.FieldBehavior_OUTPUT_ONLY)
}
