package v1

import (
	"cmp"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type eventService struct {
	pb.UnimplementedEventServiceServer
	*api
	feed     *feed
	watchers prometheus.Gauge
}

func newEventService(a *api, reg prometheus.Registerer) eventService {
	s := eventService{api: a, feed: newFeed(a.node), watchers: prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "autoscaling_rpc_watchers", Help: "Watches of events that are open.",
	})}
	s.feed.open = a.keys.Open
	if reg != nil {
		reg.MustRegister(s.watchers)
	}
	return s
}

// WatchEvents streams from this node's applied state. The header is sent at once: it
// tells the caller that the watch has begun.
func (s eventService) WatchEvents(req *pb.WatchEventsRequest, stream grpc.ServerStreamingServer[pb.Event]) error {
	call := rpc.CallOf(stream.Context())
	view, err := s.server.AwaitAppliedView(stream.Context())
	if err != nil {
		return err
	}
	index := uint64(req.GetAfterIndex())
	if req.GetAfterIndex() < 0 {
		index = view.LastEvent()
	}
	wanted := watched{namespace: cmp.Or(req.GetNamespace(), autoscaling.DefaultNamespace), group: req.GetGroup(), sees: call.Sees}
	if err := checkKept(view, index); err != nil {
		return err
	}
	leave, err := s.feed.join(call.Source)
	if err != nil {
		return err
	}
	defer leave()
	s.watchers.Inc()
	defer s.watchers.Dec()
	header := rpc.PositionHeader(s.node.Applied())
	header.Set(rpc.HeaderEventIndex, strconv.FormatUint(index, 10))
	if err := stream.SendHeader(header); err != nil {
		return err
	}
	defer func() { stream.SetTrailer(metadata.Pairs(rpc.HeaderEventIndex, strconv.FormatUint(index, 10))) }()
	for { // ends with the caller, the node, or the events that are kept
		events, changed, err := s.feed.after(index)
		if err != nil {
			return err
		}
		for i := range events {
			if e := &events[i]; wanted.includes(e) {
				more := i+1 < len(events) && wanted.includes(&events[i+1])
				e = e.shownTo(call)
				if err := stream.SendMsg(&rpc.Encoded{Data: e.data, JSON: e.json, More: more}); err != nil {
					return err
				}
			}
			index = events[i].index
		}
		if len(events) > 0 {
			continue
		}
		select {
		case <-changed:
		case <-stream.Context().Done():
			return stream.Context().Err()
		case <-s.server.Stopping():
			return rpc.NoLeader("the node is stopping: continue to watch at another node")
		}
	}
}

// watched selects the events of a watch: those of a namespace ("-": of all) or of one of
// its groups, and, unless a group is named, those of the cluster.
type watched struct {
	namespace, group string
	sees             func(resource string) bool // whether the caller may read it
}

func (w watched) includes(e *encodedEvent) bool {
	if w.group != "" && e.group != w.group {
		return false
	}
	return (w.namespace == "-" || e.namespace == w.namespace || e.namespace == "") && w.sees(e.resource())
}
