package v1

import (
	"context"
	"slices"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/layers"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type imageService struct {
	pb.UnimplementedImageServiceServer
	*api
	layers *layers.Keeper
}

// imageID reads "namespaces/{namespace}/images/{image}".
func imageID(name string) control.ImageID {
	return control.ImageID{Namespace: segment(name, 1), ID: segment(name, 3)}
}

func (s imageService) GetImage(ctx context.Context, req *pb.GetImageRequest) (*pb.Image, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	i, err := control.FindImage(v.Reader, imageID(req.GetName()))
	if err != nil {
		return nil, err
	}
	return imageMessage(i, versions.ImageUses(v.Reader, i.Namespace)), nil
}

func (s imageService) ListImages(ctx context.Context, req *pb.ListImagesRequest) (*pb.ListImagesResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	namespace, err := listedNamespace(v.Reader, req.GetParent())
	if err != nil {
		return nil, err
	}
	uses := map[string]map[string]versions.ImageUse{} // by namespace
	page, err := rpc.List(req, rpc.Lister[*autoscaling.PushedImage, *pb.Image]{
		Records: fsm.ListOf(slices.Collect(v.PushedImages(namespace))),
		Visible: rpc.Visible(ctx, func(i *autoscaling.PushedImage) string { return autoscaling.NamespaceResource(i.Namespace) }),
		Key: func(i *autoscaling.PushedImage) rpc.Key {
			return nameKey(&autoscaling.Meta{Namespace: i.Namespace, ID: i.Name().ID()})
		},
		Message: func(i *autoscaling.PushedImage) *pb.Image {
			if uses[i.Namespace] == nil {
				uses[i.Namespace] = versions.ImageUses(v.Reader, i.Namespace)
			}
			return imageMessage(i, uses[i.Namespace])
		},
	})
	return &pb.ListImagesResponse{Images: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s imageService) DeleteImage(ctx context.Context, req *pb.DeleteImageRequest) (*emptypb.Empty, error) {
	return remove(ctx, s.api, req, s.operations.DeleteImage, imageID(req.GetName()))
}

func imageMessage(i *autoscaling.PushedImage, uses map[string]versions.ImageUse) *pb.Image {
	use, isUsed := uses[i.Name().String()]
	m := &pb.Image{
		Name: i.Name().Resource(), Reference: i.Name().String(), ConfigDigest: i.Config.Digest, Architecture: i.Architecture,
		SizeBytes: i.Size(), Groups: use.Groups, CreateTime: timestamp(i.CreateTime),
	}
	if !isUsed && i.UnusedSince != 0 {
		m.ExpireTime = timestamp(i.UnusedSince.Add(autoscaling.UnusedImageLife))
	}
	return m
}
