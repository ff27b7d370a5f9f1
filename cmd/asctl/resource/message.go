package resource

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/convert"
	"github.com/asctl/as/internal/sys/units"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// parseConfigurationReference reads ID[@VERSION].
func parseConfigurationReference(s string) (proto.Message, error) {
	name, version, versioned := strings.Cut(s, "@")
	r := &pb.Group_ConfigurationReference{Name: name}
	if name == "" {
		return nil, fmt.Errorf("expected ID[@VERSION], got %q", s)
	}
	if !versioned {
		return r, nil
	}
	if n, err := strconv.ParseUint(version, 10, 31); err == nil && n > 0 {
		r.Version = structpb.NewNumberValue(float64(n))
		return r, nil
	}
	word := strings.ToUpper(version)
	if word != "LATEST" && word != "DEFAULT" {
		return nil, fmt.Errorf("version %q is not a number, LATEST or DEFAULT", version)
	}
	r.Version = structpb.NewStringValue(word)
	return r, nil
}

// parseBalancer reads PROVIDER/POOL[:PORT][,OPTION=VALUE]...
func parseBalancer(s string) (proto.Message, error) {
	where, options, _ := strings.Cut(s, ",")
	provider, pool, ok := strings.Cut(where, "/")
	b := &pb.Group_Balancer{Provider: provider}
	if i := strings.LastIndexByte(pool, ':'); i >= 0 {
		port, err := ParseInt32(pool[i+1:])
		if err != nil {
			return nil, fmt.Errorf("port: %w", err)
		}
		b.Port, pool = port, pool[:i]
	}
	b.Pool = pool
	if !ok || provider == "" || pool == "" {
		return nil, fmt.Errorf("expected PROVIDER/POOL[:PORT], got %q", s)
	}
	for option := range strings.SplitSeq(options, ",") {
		key, value, _ := strings.Cut(option, "=")
		switch key {
		case "":
		case "weight":
			n, err := ParseInt32(value)
			if err != nil {
				return nil, fmt.Errorf("weight: %w", err)
			}
			b.Weight = proto.Int32(n)
		case "drain":
			var err error
			if b.DrainTimeout, err = parseDuration(value); err != nil {
				return nil, fmt.Errorf("drain: %w", err)
			}
		case "slow-start":
			var err error
			if b.SlowStart, err = parseDuration(value); err != nil {
				return nil, fmt.Errorf("slow-start: %w", err)
			}
		case "concurrency":
			c, err := autoscaling.ParseConcurrency(value)
			if err != nil {
				return nil, err
			}
			b.Concurrency = convert.ConcurrencyValue(c)
		case "queue-timeout":
			var err error
			if b.QueueTimeout, err = parseDuration(value); err != nil {
				return nil, fmt.Errorf("queue-timeout: %w", err)
			}
		case "affinity":
			b.Affinity = pb.Group_Balancer_Affinity(pb.Group_Balancer_Affinity_value[strings.ToUpper(value)])
			if b.Affinity == pb.Group_Balancer_AFFINITY_UNSPECIFIED {
				return nil, fmt.Errorf("affinity: expected version, instance or none, got %q", value)
			}
		case "request-headers":
			var err error
			if b.RequestHeaders, err = strconv.ParseBool(value); err != nil {
				return nil, fmt.Errorf("request-headers: expected true or false, got %q", value)
			}
		case "hostname":
			b.Hostnames = append(b.Hostnames, value)
		case "redirect-hostname":
			b.RedirectHostnames = append(b.RedirectHostnames, value)
		case "health-timeout":
			var err error
			if b.HealthTimeout, err = parseDuration(value); err != nil {
				return nil, fmt.Errorf("health-timeout: %w", err)
			}
		case "health-path":
			b.HealthPath = value
		default:
			return nil, fmt.Errorf("unknown option %q: expected weight, drain, slow-start, concurrency, queue-timeout, "+
				"affinity, request-headers, hostname, redirect-hostname (both once for each name), health-timeout or health-path", key)
		}
	}
	return b, nil
}

// parseAccessList reads PROVIDER/LIST.
func parseAccessList(s string) (proto.Message, error) {
	provider, list, ok := strings.Cut(s, "/")
	if !ok || provider == "" || list == "" {
		return nil, fmt.Errorf("expected PROVIDER/LIST, got %q", s)
	}
	return &pb.Group_AccessList{Provider: provider, List: list}, nil
}

// parseZone reads the name of a zone.
func parseZone(s string) (proto.Message, error) {
	if s == "" {
		return nil, errors.New("a zone must have a name")
	}
	return &pb.Group_Zone{Zone: s}, nil
}

// parseHook reads ID:TRANSITION[,timeout=DURATION][,default=RESULT][,target=ID][,metadata=TEXT]. The metadata comes
// last, since it may contain commas.
func parseHook(s string) (proto.Message, error) {
	what, options, _ := strings.Cut(s, ",")
	id, transition, ok := strings.Cut(what, ":")
	if !ok || id == "" {
		return nil, fmt.Errorf("expected ID:TRANSITION, got %q", s)
	}
	h := &pb.LifecycleHook{Name: id}
	var err error
	if h.Transition, err = ParseEnum[pb.LifecycleHook_Transition](transition); err != nil {
		return nil, err
	}
	for options != "" {
		var option string
		if strings.HasPrefix(options, "metadata=") {
			option, options = options, ""
		} else {
			option, options, _ = strings.Cut(options, ",")
		}
		key, value, _ := strings.Cut(option, "=")
		switch key {
		case "timeout":
			h.HeartbeatTimeout, err = parseDuration(value)
		case "default":
			h.DefaultResult, err = ParseEnum[pb.LifecycleHook_Result](value)
		case "target":
			h.NotificationTarget = value
		case "metadata":
			h.Metadata = value
		default:
			return nil, fmt.Errorf("unknown option %q: expected timeout, default, target or metadata", key)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", key, err)
		}
	}
	return h, nil
}

// parseInstanceType reads TYPE[=WEIGHT].
func parseInstanceType(s string) (proto.Message, error) {
	name, weight, weighted := strings.Cut(s, "=")
	t := &pb.InstanceType{Type: name}
	if name == "" {
		return nil, fmt.Errorf("expected TYPE[=WEIGHT], got %q", s)
	}
	if weighted {
		n, err := ParseInt32(weight)
		if err != nil {
			return nil, fmt.Errorf("weight: %w", err)
		}
		t.Weight = proto.Int32(n)
	}
	return t, nil
}

// parseDisk reads GIB[:TYPE].
func parseDisk(s string) (proto.Message, error) {
	size, kind, _ := strings.Cut(s, ":")
	n, _, err := units.ParseSize(size, units.GiB) // Value.Rounded reports the rounding
	if err != nil {
		return nil, err
	}
	return &pb.Disk{SizeGib: n, Type: kind}, nil
}

// parseStruct reads a JSON object.
func parseStruct(s string) (proto.Message, error) {
	object := &structpb.Struct{}
	if err := protojson.Unmarshal([]byte(s), object); err != nil {
		return nil, fmt.Errorf("expected a JSON object, got %q", s)
	}
	return object, nil
}
