package resource

import (
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func describeInstance(d *output.Description, m proto.Message, images Images) {
	i := m.(*pb.Instance)
	d.Fact("Name", i.Name)
	d.Fact("ARI", i.Ari)
	d.Fact("UID", i.Uid)
	d.Fact("State", i.State.String()+timeInState(i, d.Now))
	d.Fact("Canary", yesIf(i.Canary))
	if i.Pool == pb.Instance_WARM {
		d.Fact("Pool", i.Pool.String())
	}
	d.Fact("Step", i.Step)
	d.Fact("Deadline", due(i.Deadline, d.Now))
	d.Fact("Next", i.NextStep)
	d.Fact("Health", i.Health.String())
	d.When("Unhealthy since", i.UnhealthyTime)
	d.Fact("Reason", i.StatusReason)
	describeBusy(d, i)
	d.Fact("Zone", i.Zone)
	d.Fact("Host", i.Host)
	d.Fact("Addresses", strings.Join(i.Addresses, ", "))
	d.Fact("Endpoints", join(i.Endpoints, func(e *pb.Instance_Endpoint) string { return fmt.Sprintf("%d at %s", e.Port, e.Address) }))
	d.Fact("Configuration", versionOf(i.Configuration))
	d.Fact("Image", images.OfInstance(i))
	d.Fact("Image digest", i.ImageDigest)
	d.Fact("Instance type", i.InstanceType)
	d.Fact("Provider", i.Provider)
	d.Fact("Machine", i.MachineId)
	d.When("Machine created", i.MachineCreateTime)
	d.Fact("Origin", originOf(i))
	d.Fact("Protected", YesNo(i.Protected))
	d.Fact("Protection ends", due(i.ProtectionExpireTime, d.Now))
	d.Fact("Weight", count(i.Weight))
	d.Fact("Warm in", output.Until(i.WarmUntil, d.Now))
	d.Fact("Lifetime ends", due(i.LifetimeEndTime, d.Now))
	d.Fact("Replaces", ShortName(i.Replaces))
	d.Fact("Activity", ShortName(i.Activity))
	d.Fact("Labels", labels(i.Labels))
	d.When("Created", i.CreateTime)
	d.Table("Hooks", waits(i, d.Now))
	d.Table("Attachments", attachments(i))
	d.Table("Timeline", Timeline(i))
}

// timeInState returns how long the instance has been in its state, according to its timeline.
func timeInState(i *pb.Instance, now time.Time) string {
	for n := len(i.Timeline) - 1; n >= 0; n-- {
		if e := i.Timeline[n]; e.GetState() == i.State && e.Time != nil {
			return " (for " + output.Age(e.Time, now) + ")"
		}
	}
	return ""
}

// due returns a deadline with the time left, or the time since it passed.
func due(t *timestamppb.Timestamp, now time.Time) string {
	if t == nil {
		return ""
	}
	if left := output.Until(t, now); left != "" {
		return output.Millis(t) + " (in " + left + ")"
	}
	return output.Millis(t) + " (late by " + output.Age(t, now) + ")"
}

func originOf(i *pb.Instance) string {
	words := []string{i.Origin.String()}
	if i.Origin == pb.Instance_ATTACHED && !i.Entrusted {
		words = append(words, "not entrusted: its machine is never deleted")
	}
	if i.Entrusted {
		words = append(words, "entrusted")
	}
	if i.RunHooks {
		words = append(words, "hooks run")
	}
	return strings.Join(words, ", ")
}

func withJob(w *pb.Instance_Wait, row []string) []string {
	if w.Job == "" {
		return row
	}
	return append(row, "job "+ShortName(w.Job))
}

// waits returns a row for each hook that holds or held the instance.
func waits(i *pb.Instance, now time.Time) [][]string {
	var rows [][]string
	for _, w := range i.Waits {
		if waiting(w) {
			rows = append(rows, withJob(w, []string{
				output.Last(w.Hook), "waits for " + output.Age(w.StartTime, now), "until " + due(w.Deadline, now),
				"then " + w.DefaultResult.String(),
			}))
			continue
		}
		by := ""
		if w.EndedBy != "" {
			by = "by " + w.EndedBy
		}
		rows = append(rows, withJob(w, []string{output.Last(w.Hook), w.Result.String(), output.Millis(w.EndTime), by}))
	}
	return rows
}

func attachments(i *pb.Instance) [][]string {
	var rows [][]string
	for _, b := range i.GetAttachments().GetBalancers() {
		rows = append(rows, []string{"balancer", fmt.Sprintf("%s/%s:%d", b.Provider, b.Pool, b.Port), b.State.String()})
	}
	for _, l := range i.GetAttachments().GetAccessLists() {
		rows = append(rows, []string{"access list", l.Provider + "/" + l.List, l.State.String()})
	}
	return rows
}

// Timeline returns a row for each state that the instance entered and, indented, for each step that it completed. The
// second column is the time since the row before.
func Timeline(i *pb.Instance) [][]string {
	var rows [][]string
	for n, e := range i.Timeline {
		what := "  " + e.GetStep()
		if e.GetState() != pb.Instance_STATE_UNSPECIFIED {
			what = e.GetState().String()
		}
		after := ""
		if n > 0 {
			after = "+" + output.Took(e.Time.AsTime().Sub(i.Timeline[n-1].Time.AsTime()))
		}
		rows = append(rows, []string{output.Millis(e.Time), after, what, e.Message})
	}
	return rows
}

// HeldBy returns the hooks that hold the instance, separated by commas.
func HeldBy(i *pb.Instance) string {
	var hooks []string
	for _, w := range i.Waits {
		if waiting(w) {
			hooks = append(hooks, output.Last(w.Hook))
		}
	}
	return strings.Join(hooks, ", ")
}

func waiting(w *pb.Instance_Wait) bool {
	return w.EndTime == nil && w.Result == pb.LifecycleHook_RESULT_UNSPECIFIED
}
