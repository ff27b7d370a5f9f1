package aws

import (
	"cmp"
	"context"
	"encoding/json"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// warmNote is the note of a group that holds a warmSent.
const warmNote = "warm_pool"

var warmStates = dialects.Enum[pb.WarmPool_Mode]{
	"Stopped": pb.WarmPool_STOPPED, "Running": pb.WarmPool_PAUSED, "Hibernated": pb.WarmPool_SAVED,
}

type warmReuse struct{ ReuseOnScaleIn bool }

type warmPoolConfiguration struct {
	MaxGroupPreparedCapacity *int32
	MinSize                  int32
	PoolState                string
	InstanceReusePolicy      *warmReuse
}

// warmSent is a configuration as it was put, with the size that followed from it. Natively a pool of size 0 does not exist.
type warmSent struct {
	warmPoolConfiguration
	Size int32
}

// warmPoolOf returns nil if the group has no warm pool.
func warmPoolOf(c *call, g *pb.Group) *warmPoolConfiguration {
	var sent warmSent
	pool, note := g.GetWarmPool(), c.Note(g, warmNote)
	if note == "" || json.Unmarshal([]byte(note), &sent) != nil || sent.Size != pool.GetSize() {
		if pool.GetSize() == 0 {
			return nil
		}
		sent.MinSize, sent.MaxGroupPreparedCapacity = pool.GetSize(), new(int32)
	}
	if pool.GetSize() > 0 {
		sent.PoolState = warmStates.Word(cmp.Or(pool.GetMode(), pb.WarmPool_PAUSED))
		if sent.InstanceReusePolicy != nil || pool.GetReuse() {
			sent.InstanceReusePolicy = &warmReuse{pool.GetReuse()}
		}
	}
	return &sent.warmPoolConfiguration
}

func (w warmPoolConfiguration) write(c *call, g *pb.Group) error {
	if n := w.MaxGroupPreparedCapacity; n != nil && *n == groupCleared {
		w.MaxGroupPreparedCapacity = nil
	}
	prepared := *cmp.Or(w.MaxGroupPreparedCapacity, new(g.GetMaxSize()))
	if w.MinSize < 0 || prepared < 0 {
		return dialects.Refuse("MinSize and MaxGroupPreparedCapacity", "must not be negative")
	}
	// Terraform drains a pool without naming its state.
	w.PoolState = cmp.Or(w.PoolState, cmp.Or(warmPoolOf(c, g), &w).PoolState, "Stopped")
	mode, err := warmStates.Parse("PoolState", w.PoolState)
	g.WarmPool = &pb.WarmPool{
		Size: max(w.MinSize, prepared-dialects.LastingDesired(g)), Mode: mode,
		Reuse: cmp.Or(w.InstanceReusePolicy, &warmReuse{}).ReuseOnScaleIn,
	}
	note, _ := json.Marshal(warmSent{w, g.WarmPool.Size}) // it has only numbers and texts
	c.SetNote(g, warmNote, string(note))
	return err
}

// warmFollowMaxSize resizes a pool whose size follows from the group's MaxSize.
func warmFollowMaxSize(c *call, g *pb.Group) error {
	if w := warmPoolOf(c, g); w != nil && w.MaxGroupPreparedCapacity == nil {
		return w.write(c, g)
	}
	return nil
}

func putWarmPool(ctx context.Context, c *call, in struct {
	groupRequest
	warmPoolConfiguration
}) (emptyResult, error) {
	_, err := groupEdit(ctx, c, in.groupRequest, func(g *pb.Group) error { return in.write(c, g) })
	return emptyResult{}, err
}

// warmSize returns the number of instances that are in the pool or on their way into it.
func warmSize(g *pb.Group) int32 { return g.GetCounts().GetWarmed() + g.GetCounts().GetWarming() }

func deleteWarmPool(ctx context.Context, c *call, in struct {
	groupRequest
	ForceDelete bool
}) (emptyResult, error) {
	_, err := groupEdit(ctx, c, in.groupRequest, func(g *pb.Group) error {
		switch {
		case warmPoolOf(c, g) == nil: // clients match these words
			return dialects.Errorf(autoscaling.WrongState, "No warm pool found for the group %q", in.AutoScalingGroupName)
		case !in.ForceDelete && warmSize(g) > 0:
			return dialects.Errorf(autoscaling.InUse, "the warm pool has %d instances; drain it, or send ForceDelete", warmSize(g))
		}
		g.WarmPool = nil
		c.SetNote(g, warmNote, "")
		return nil
	})
	return emptyResult{}, err
}

func describeWarmPool(ctx context.Context, c *call, in struct {
	groupRequest
	groupPaging
}) (out struct {
	WarmPoolConfiguration *warmPoolConfiguration
	Instances             []instanceSummary
	NextToken             string
}, _ error) {
	size, sizeErr := in.size(defaultRecords)
	g, err := findGroup(ctx, c, in.AutoScalingGroupName)
	if err := cmp.Or(sizeErr, err); err != nil {
		return out, err
	}
	out.WarmPoolConfiguration = warmPoolOf(c, g)
	parked := cmp.Or(out.WarmPoolConfiguration, &warmPoolConfiguration{PoolState: "Stopped"}).PoolState
	own := map[pb.Instance_State]string{pb.Instance_PARKING: "Pending:Proceed", pb.Instance_WARMED: parked}
	state := func(i *pb.Instance) string { return cmp.Or(own[i.GetState()], instanceStates[i.GetState()]) }
	page, err := dialects.List(ctx, c, dialects.Query[*pb.Instance]{
		Parent: g.GetName(), Filter: "pool = WARM", Size: size, Token: in.NextToken, Keep: func(i *pb.Instance) bool { return state(i) != "" },
	})
	if err != nil {
		return out, err
	}
	all, err := configurationsOf(ctx, c)
	if err != nil {
		return out, err
	}
	view := newGroupView(c, g)
	out.NextToken, out.Instances = page.Next, dialects.Map(page.Rows, func(i *pb.Instance) instanceSummary {
		s := view.summarize(c, all, i)
		s.LifecycleState = "Warmed:" + state(i)
		return s
	})
	return out, nil
}
