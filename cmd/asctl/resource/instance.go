package resource

import (
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Instances are the members of groups.
var Instances = &Kind{
	Noun:       "instance",
	Collection: "instances",
	Parent:     Groups,
	Message:    &pb.Instance{},
	Short:      "The members of groups",
	Example:    Example{Name: "web/i-0123456789abcdef0"},
	Columns: append([]output.Column{
		output.Col("NAME", func(i *pb.Instance) string { return ShortName(i.Name) }),
		output.Col("STATE", instanceStatus),
		output.Col("ZONE", func(i *pb.Instance) string { return i.Zone }),
		output.Col("ADDRESS", func(i *pb.Instance) string {
			if len(i.Endpoints) > 0 {
				return join(i.Endpoints, (*pb.Instance_Endpoint).GetAddress)
			}
			return strings.Join(i.Addresses, ",")
		}),
		output.Col("CONFIG", func(i *pb.Instance) string { return versionOf(i.Configuration) }),
		output.ColAt("AGE", func(i *pb.Instance, now time.Time) string { return output.Age(i.CreateTime, now) }),
	}, output.InWide(
		output.Col("HEALTH", func(i *pb.Instance) string {
			if i.Health == pb.Instance_HEALTH_UNSPECIFIED {
				return ""
			}
			return i.Health.String()
		}),
		output.Col("PROTECTED", func(i *pb.Instance) string { return YesNo(i.Protected) }),
		output.Col("PROVIDER", func(i *pb.Instance) string { return i.Provider }),
		output.ExtraCol("HOST", func(i *pb.Instance) string { return i.Host }),
		output.Col("MACHINE", func(i *pb.Instance) string { return i.MachineId }),
		output.Col("TYPE", func(i *pb.Instance) string { return i.InstanceType }),
		output.Col("WEIGHT", func(i *pb.Instance) string { return count(i.Weight) }),
		output.Col("BALANCERS", func(i *pb.Instance) string {
			return join(i.GetAttachments().GetBalancers(), func(b *pb.BalancerAttachment) string {
				return b.Provider + "/" + b.Pool + "=" + b.State.String()
			})
		}),
		output.Col("ACCESS-LISTS", func(i *pb.Instance) string {
			return join(i.GetAttachments().GetAccessLists(), func(l *pb.AccessListAttachment) string {
				return l.Provider + "/" + l.List + "=" + l.State.String()
			})
		}),
		output.Col("ACTIVITY", func(i *pb.Instance) string { return ShortName(i.Activity) }),
		output.Col("STEP", func(i *pb.Instance) string { return i.Step }),
		output.ColAt("DUE-IN", func(i *pb.Instance, now time.Time) string { return output.Until(i.Deadline, now) }),
		output.Col("REASON", func(i *pb.Instance) string { return i.StatusReason }),
		output.ColIfSet("BUSY", busyCell),
		output.ColIfSetAt("ASKED", func(i *pb.Instance, now time.Time) string { return output.Age(i.Busy.GetCheckTime(), now) }),
		output.ColIfSetAt("KILL-IN", killCell),
	)...),
	describeWithImages: describeInstance,
}

// instanceStatus returns the state, and what it does not say about the instance's role and health.
func instanceStatus(i *pb.Instance) string {
	words := []string{i.State.String()}
	if i.Canary {
		words = append(words, "CANARY")
	}
	if i.Finishing {
		words = append(words, "FINISHING")
	}
	if i.Pool == pb.Instance_WARM && i.State != pb.Instance_WARMED {
		words = append(words, "WARM")
	}
	if i.Health == pb.Instance_UNHEALTHY {
		words = append(words, i.Health.String())
	}
	return strings.Join(words, ",")
}

// ReleasedMachines are the machines of instances that were detached. "instance released" lists them.
var ReleasedMachines = &Kind{
	Noun:       "released-machine",
	Collection: "releasedMachines",
	Message:    &pb.ReleasedMachine{},
	ListLimit:  50,
	Columns: append([]output.Column{
		output.Col("MACHINE", func(m *pb.ReleasedMachine) string { return m.MachineId }),
		output.Col("PROVIDER", func(m *pb.ReleasedMachine) string { return m.Provider }),
		output.Col("ADDRESS", func(m *pb.ReleasedMachine) string { return strings.Join(m.Addresses, ",") }),
		output.Col("INSTANCE", func(m *pb.ReleasedMachine) string { return ShortName(m.Instance) }),
		output.ColAt("AGE", func(m *pb.ReleasedMachine, now time.Time) string { return output.Age(m.ReleaseTime, now) }),
	}, output.InWide(
		output.Col("ACTIVITY", func(m *pb.ReleasedMachine) string { return ShortName(m.Activity) }),
		output.Col("MISSING-SINCE", func(m *pb.ReleasedMachine) string { return output.Time(m.MissingTime) }),
	)...),
}
