package v1

import (
	"context"
	"errors"
	"io"
	"time"

	"google.golang.org/grpc"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/layers"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/sys/heap"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// pushHeartbeat is how often the caller hears from a leader that waits for the other nodes.
const pushHeartbeat = 5 * time.Second

type pushStream = grpc.BidiStreamingServer[pb.PushImageRequest, pb.PushImageResponse]

// PushImage runs on the leader.
func (s imageService) PushImage(stream pushStream) (err error) {
	first, err := stream.Recv()
	if errors.Is(err, io.EOF) {
		return autoscaling.FieldErrorf("config", "the stream has no request")
	}
	if err != nil {
		return err
	}
	image, err := s.describeImage(stream.Context(), first)
	if err != nil {
		return err
	}
	push, err := s.layers.BeginPush(image)
	if err != nil {
		return err
	}
	defer func() { push.End(err) }()
	if err := control.CheckImage(s.node.View().Reader, image); err != nil {
		return err
	}
	if first.GetValidateOnly() {
		return stream.Send(&pb.PushImageResponse{MissingLayers: push.Missing, Image: imageMessage(image, nil)})
	}
	if err := push.StoreConfig(first.GetConfig()); err != nil {
		return err
	}
	if err := stream.Send(&pb.PushImageResponse{MissingLayers: push.Missing}); err != nil {
		return err
	}
	if len(push.Missing) > 0 {
		defer heap.StartStream()()
	}
	for _, digest := range push.Missing {
		layer := &layerReceiver{api: s.api, stream: stream, parent: first.GetParent(), image: image, digest: digest}
		if err := push.StoreLayer(digest, layer); err != nil {
			return err
		}
	}
	if err := replicate(stream, push); err != nil {
		return err
	}
	recorded, err := s.recordImage(stream.Context(), push)
	if err != nil {
		return err
	}
	return stream.Send(&pb.PushImageResponse{Image: recorded})
}

func (s imageService) describeImage(ctx context.Context, first *pb.PushImageRequest) (*autoscaling.PushedImage, error) {
	if s.layers == nil {
		return nil, autoscaling.Errorf(autoscaling.DependencyMissing, "this node stores no images")
	}
	if len(first.GetData()) > 0 {
		return nil, autoscaling.FieldErrorf("data", "must wait for the first response, which names the layers to send")
	}
	v, err := s.server.View(ctx, pb.Consistency_LINEARIZABLE)
	if err != nil {
		return nil, err
	}
	n, err := control.FindNamespace(v.Reader, namespaceOf(first.GetParent()))
	if err != nil {
		return nil, err
	}
	return layers.Describe(n, first.GetRepository(), first.GetConfig())
}

// replicate waits for the other nodes, and shows the caller that the leader is alive.
func replicate(stream pushStream, push *layers.Push) error {
	done := make(chan error)
	go func() { done <- push.Replicate(stream.Context()) }()
	for { // ends with the replication
		select {
		case err := <-done:
			return err
		case <-time.After(pushHeartbeat):
			_ = stream.Send(&pb.PushImageResponse{}) // a failure ends the context
		}
	}
}

func (s imageService) recordImage(ctx context.Context, push *layers.Push) (m *pb.Image, err error) {
	request := control.RecordImageRequest{Image: *push.Image, BroughtLayers: push.BringsFiles()}
	var recorded *autoscaling.PushedImage
	rpc.CallOf(ctx).Resource = push.Image.Name().Resource()
	_, err = s.server.Audited(ctx, "", func() (any, error) {
		return nil, s.node.Do(ctx, func(tx *fsm.Tx) (err error) {
			recorded, err = s.operations.RecordImage(tx, request)
			return err
		})
	})
	if err != nil {
		return nil, err
	}
	return imageMessage(recorded, versions.ImageUses(s.node.View().Reader, recorded.Namespace)), nil
}

// layerReceiver reads the requests of one layer, as long as the image fits into its quota.
type layerReceiver struct {
	*api
	stream         pushStream
	parent, digest string
	image          *autoscaling.PushedImage

	part     []byte
	size     int64
	hasEnded bool
}

func (r *layerReceiver) Read(p []byte) (int, error) {
	for len(r.part) == 0 { // ends with the layer
		if r.hasEnded {
			return 0, io.EOF
		}
		if err := r.receive(); err != nil {
			return 0, err
		}
	}
	n := copy(p, r.part)
	r.part = r.part[n:]
	return n, nil
}

func (r *layerReceiver) receive() error {
	next, err := r.stream.Recv()
	switch {
	case errors.Is(err, io.EOF):
		return autoscaling.FieldErrorf("data", "the stream has ended before the end of layer %.19s", r.digest)
	case err != nil:
		return err
	case next.GetParent() != r.parent:
		return autoscaling.FieldErrorf("parent", "must be the same in all requests")
	case !r.node.Leader().Self:
		return rpc.NoLeader("the node no longer leads: push again")
	}
	r.part = next.GetData()
	r.hasEnded = next.GetEndsLayer()
	r.size += int64(len(r.part))
	r.image.SetSize(r.digest, r.size)
	return control.CheckImageQuota(r.node.View().Reader, r.image)
}
